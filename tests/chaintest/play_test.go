//go:build slow

package chaintest

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/tests/faulty"
)

// marker is a word that only the cases of this test send.
const marker = "boom"

const caseText = `recorded: redis 8.6.3

node a
----
ok

a CLUSTER ADDSLOTSRANGE 0 16383
----
+OK

a ECHO WORD
----
"WORD"

a DBSIZE
----
:0
`

// The folders of a chain, below its own.
const (
	outDir  = "out"
	bugsDir = "bugs"
)

// laterNights is how many nights end a chain with --bugs.
const laterNights = 3

// A campaign that only time can end gets campaignPaces times the pace, and at least minCampaign.
const (
	campaignPaces = 3
	minCampaign   = time.Second
)

// user carries out one chain in a folder, and keeps its steps.
type user struct {
	chain
	programs
	t                 *testing.T
	dir               string
	target, reference faulty.Server
	// servers are the flags that name both sides.
	servers []string
	// pace is how long a run of one case takes on this machine now. Time limits are multiples of it, so that they leave room for about the
	// same work under any load.
	pace  time.Duration
	steps []*step
	// sightings are the lines of the target's witness.
	sightings []*sighting
	// ofReference are the lines of the reference's witness.
	ofReference []faulty.Sighting
}

func play(t *testing.T, c chain, p programs) *user {
	u := &user{chain: c, programs: p, t: t, dir: t.TempDir()}
	for name, word := range map[string]string{"a": "calm", "b": marker, "c": marker, "d": marker} {
		setuptest.Write(t, u.path("cases", name+".case"), strings.ReplaceAll(caseText, "WORD", word))
	}
	u.install(faulty.Fault{})
	if c.Engine.needsTime || c.Stop.By == byTime {
		u.pace = u.run([]string{"run", "cases/a.case", "--target", u.target.Spec(u.mock), "--oracle", "recorded", "--out", "pace"}, stop{}).took
	}
	if c.Earlier {
		u.job(0, false)
	}
	for _, s := range u.steps {
		s.isEarlier = true
	}
	u.install(c.Fault)
	stopLoad := u.addLoad()
	u.job(1, true)
	stopLoad()
	if c.OtherSettings {
		u.install(faulty.Fault{})
		u.servers = append(u.servers, "--without", "functions")
		u.job(1, false)
	}
	if !c.Bugs {
		u.merge()
		return u
	}
	for night := range laterNights {
		if u.hasOverdueStep() || len(u.sightings) > 0 && !u.endsGreen() {
			break // no later night can break a law
		}
		u.run(u.arguments(2+night, 0), stop{})
	}
	return u
}

// loadTime is how long the busy loops of a chain spin at most. They also slow down all other chains.
const loadTime = 15 * time.Second

// addLoad starts the chain's busy loops, which spin until stop is called.
func (u *user) addLoad() (stop func()) {
	ctx, cancel := context.WithTimeout(u.t.Context(), loadTime)
	var loops sync.WaitGroup
	for range u.Loops {
		loop := exec.CommandContext(ctx, "sh", "-c", `while kill -0 "$PPID"; do :; done`)
		check(u.t, loop.Start())
		loops.Go(func() { _ = loop.Wait() }) // it ends by being killed
	}
	return func() {
		cancel()
		loops.Wait()
	}
}

func (u *user) path(names ...string) string { return filepath.Join(u.dir, filepath.Join(names...)) }

// install gives the servers a fault. Their command lines stay the same, as after a new build.
func (u *user) install(fault faulty.Fault) {
	u.target = faulty.Server{Dir: u.path("target"), Kind: faulty.Witnessed, Fault: fault}
	u.reference = faulty.Server{Dir: u.path("reference"), Kind: faulty.Witnessed}
	if u.Shared {
		u.reference.Fault = fault
	}
	check(u.t, os.MkdirAll(u.target.Dir, 0o755))
	check(u.t, os.MkdirAll(u.reference.Dir, 0o755))
	u.servers = []string{"--target", u.target.Spec(u.mock)}
	switch {
	case u.Reference == build:
		u.servers = append(u.servers, "--oracle", u.reference.Spec(u.mock), "--new")
	case u.Reference == trusted:
		u.servers = append(u.servers, "--oracle", u.reference.Spec(u.mock))
	case !u.Engine.has("garbage"): // it opens no reference, and refuses --oracle without --new
		u.servers = append(u.servers, "--oracle", string(u.Reference))
	}
}

// arguments returns the command of one shard on one night. Shard 0 is the whole job.
func (u *user) arguments(night, shard int) []string {
	args := slices.Concat(strings.Fields(u.Engine.Command), u.servers, []string{"--out", outDir, "--parallel", strconv.Itoa(u.Parallel)})
	seed := u.Seed
	if u.Bugs {
		seed += uint64(night)
		args = append(args, "--bugs", u.bugsOf(shard))
	}
	args = append(args, "--seed", fmt.Sprint(seed))
	if !u.Engine.isRun() {
		args = append(args, "--execs", strconv.Itoa(u.Shards), "--max-reduce-time", "200ms")
	}
	if u.Engine.needsTime {
		args = append(args, "--max-time", max(minCampaign, campaignPaces*u.pace).Round(time.Millisecond).String())
	}
	if shard > 0 && u.Shards > 1 {
		args = append(args, "--shard", fmt.Sprint(shard, "/", u.Shards))
	}
	return args
}

// bugsOf returns the folder of bugs that a shard works on.
func (u *user) bugsOf(shard int) string {
	if shard == 0 || u.Shards == 1 {
		return bugsDir
	}
	return fmt.Sprint(bugsDir, "-", shard)
}

// job runs every shard. With --bugs, each works on a copy of the bugs, and the copies are merged.
func (u *user) job(night int, isTroubled bool) {
	var copies []string
	for shard := 1; shard <= u.Shards; shard++ {
		if own := u.bugsOf(shard); u.Bugs && own != bugsDir {
			check(u.t, os.MkdirAll(u.path(bugsDir), 0o755))
			check(u.t, os.RemoveAll(u.path(own)))
			check(u.t, os.CopyFS(u.path(own), os.DirFS(u.path(bugsDir))))
			copies = append(copies, own)
		}
		args := u.arguments(night, shard)
		if !isTroubled || shard != u.Victim && !u.Stop.waitsForFailure() {
			u.run(args, stop{})
			continue
		}
		s := u.run(args, u.Stop)
		if u.Stop.waitsForFailure() && len(u.sightings) == 0 && shard < u.Shards {
			continue
		}
		isTroubled = false
		u.damage(s, u.bugsOf(shard))
		u.react(s, args)
	}
	if copies != nil {
		u.run(append([]string{"merge", "--bugs", bugsDir}, copies...), stop{})
	}
}

var toFinish = regexp.MustCompile(`(?m)repeat the command with (--rest-of|--resume) (\S+)$`)

// react does what the user does about a step, if that has not finished.
func (u *user) react(s *step, args []string) {
	advice := toFinish.FindStringSubmatch(s.output)
	isUnfinished := advice != nil || s.code == exitIncomplete || s.code == noExit
	if !isUnfinished || u.Reaction == goesOn {
		return
	}
	var more []string
	switch {
	case u.Reaction == repeatsJob:
	case advice != nil:
		more = advice[1:]
	case s.dir != "" && u.Engine.isRun(): // a killed process gives no advice, so the user takes the manual's
		more = []string{"--rest-of", s.dir}
	case s.dir != "":
		more = []string{"--resume", s.dir}
	}
	if more != nil && u.run(slices.Concat(args, more), stop{}).code != exitIncomplete {
		return
	}
	s.isRepeated = true
	u.run(args, stop{})
}

// merge ends a chain without --bugs.
func (u *user) merge() {
	args := []string{"merge", "--out", "merged"}
	if u.Reference == build {
		args = append(args, "--new")
	}
	isHidden := func(dir string) bool { return strings.HasPrefix(filepath.Base(dir), ".") } // as from out/*
	if dirs := slices.DeleteFunc(u.results(), isHidden); u.ListsDirs && len(dirs) > 0 {
		u.run(append(args, dirs...), stop{})
	} else {
		u.run(append(args, outDir), stop{})
	}
}

// results returns the directories of all runs and campaigns so far.
func (u *user) results() (dirs []string) {
	entries, _ := os.ReadDir(u.path(outDir)) // there may be none yet
	for _, e := range entries {
		if e.IsDir() {
			dirs = append(dirs, filepath.Join(outDir, e.Name()))
		}
	}
	return dirs
}
