package commands

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/tests/excusetest"
	"github.com/slotdiff/slotdiff/tests/ratetest"
)

// scene is a stream of a few windows with one command each. site is the window that has the target's fault, and silent the one that neither
// build answers. They count from 1, and zero means none.
type scene struct {
	site, silent int
	// oldCrash is the window at which the reference crashes. The target does too, unless the crash is fixed.
	oldCrash int
	fixed    bool
	// once limits the fault to the first time that a server gets the command.
	once bool
	// stop is the window at which the time ends.
	stop int
	// lack, if not empty, excuses that the target has no scripts. The stream is then longer, and every script is the site.
	lack outcome.Outcome
	// only is [Options].Only. If it is set, the stream is longer, and every SET is the site.
	only []string
}

const (
	sceneSeed    = 1
	sceneWindows = 3
	// windowsWithScripts is long enough for a stream to have a script, unless the target lacks those.
	windowsWithScripts = 60
)

var scenes = map[string]scene{
	"plain":          {site: 3},
	"before-silence": {site: 1, silent: 2},
	"at-silence":     {site: 2, silent: 2},
	"after-silence":  {site: 3, silent: 2},

	"before-old-crash": {site: 1, oldCrash: 2},
	"after-old-crash":  {site: 3, oldCrash: 2},
	"before-fixed":     {site: 1, oldCrash: 2, fixed: true},
	"after-fixed":      {site: 3, oldCrash: 2, fixed: true},
	"once":             {site: 3, once: true},
	"before-stop":      {site: 1, stop: 2},
	"accepted-lack":    {lack: outcome.AcceptedLack},
	"both-lack":        {lack: outcome.ReferenceLacks},
	"unnamed":          {only: []string{"get"}},
}

func TestExcuses(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	excusetest.Cross(t, excusetest.Commands, scenes, runScene)
}

// sceneStream returns the command of each window, by its number.
func sceneStream(t *testing.T) map[int]string {
	t.Helper()
	gen, lines := inMemoryEngine(t, ratetest.Sides{}).newEpisode(sceneSeed).gen, map[int]string{}
	for n := 1; n <= sceneWindows; n++ {
		w := &cmdgen.Window{}
		gen.Next(w)
		lines[n] = strings.Join(cmdgen.Strings(w.Argv(0)), " ")
	}
	return lines
}

// build returns the scripts of a build's servers. They call stop to end the time.
func (s scene) build(stream map[int]string, fault excusetest.Fault, hasOldCrash bool, stop func()) func() ratetest.Script {
	var replies atomic.Int64
	var struck atomic.Bool
	script := func(line string) string {
		if line == stream[s.stop] {
			stop()
		}
		fault, isSite := fault, line == stream[s.site] || s.lack != "" && strings.HasPrefix(line, "EVAL")
		isSite = isSite || s.only != nil && strings.HasPrefix(line, "SET ")
		if isSite && s.once && struck.Swap(true) {
			fault = ""
		}
		switch {
		case hasOldCrash && line == stream[s.oldCrash]:
			return ratetest.Crash + "old"
		case isSite && fault == excusetest.Error:
			return excusetest.ErrorReply
		case isSite && fault == excusetest.Crash:
			return ratetest.Crash + "new"
		case isSite && fault == excusetest.Hang:
			return ratetest.Hang
		case isSite && fault == excusetest.LostReply, line == stream[s.silent] && (!isSite || fault == ""):
			return ratetest.Silence
		case isSite:
			return fmt.Sprint(":", fault.Number(5, replies.Add(1)))
		}
		return ""
	}
	return func() ratetest.Script { return script }
}

// ofSceneSeed sends the stream of a scene in every episode.
type ofSceneSeed struct {
	campaign.Engine
	// stop ends the time of the running episode. It is nil before the first.
	stop context.CancelFunc
}

func (e *ofSceneSeed) Episode(ctx context.Context, _ uint64) (campaign.Stats, []triage.Candidate, error) {
	ctx, e.stop = context.WithCancel(ctx)
	defer e.stop()
	return excusetest.OutOfTime(e.Engine.Episode(ctx, sceneSeed))
}

func runScene(t *testing.T, s scene, kind refkind.Kind, fault excusetest.Fault) (r excusetest.Result) {
	t.Helper()
	stream := sceneStream(t)
	var seeded ofSceneSeed
	reference, target := s.build(stream, "", true, func() {}), s.build(stream, fault, !s.fixed, func() { seeded.stop() })
	ratetest.OnScriptedServers(t, reference, target, func(ctx context.Context, t *testing.T, sides ratetest.Sides) {
		e := inMemoryEngine(t, sides)
		e.opts.Commands = sceneWindows
		opts := campaign.Options{Seed: 1, Execs: 1, Dir: t.TempDir(), Serial: true, Target: oracle.Identity{How: oracle.Bundled}}
		opts.Triage = triage.Options{Oracle: sides.Reference, Target: sides.Target, ReferenceKind: kind, Parallel: 1}
		if s.lack != "" {
			env := campaign.Env{ReferenceKind: opts.Triage.ReferenceKind}
			opts.Lacks = excusetest.Lacking(t, &env, kind, feature.Scripts, s.lack)
			e.target.Lacks, e.opts.Commands = env.Server.Lacks|e.bed.server.Lacks, windowsWithScripts
		}
		if s.only != nil {
			e.target.Lacks, e.opts.Only, e.opts.Commands = e.bed.server.Lacks, s.only, windowsWithScripts
		}
		seeded.Engine = e
		sum, err := campaign.Run(ctx, &seeded, opts)
		if err != nil {
			t.Fatal(err)
		}
		var report strings.Builder
		sum.WriteText(&report)
		r = excusetest.Result{Counts: sum.Outcomes, ExitCode: sum.ExitCode, Report: report.String()}
	})
	return r
}
