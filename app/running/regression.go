package running

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/app/fuzzing"
	"github.com/slotdiff/slotdiff/app/replay"
	"github.com/slotdiff/slotdiff/app/setup/reporting"
	"github.com/slotdiff/slotdiff/app/setup/servers"
	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/campaign/bugs"
	"github.com/slotdiff/slotdiff/fuzz/swarm"
	"github.com/slotdiff/slotdiff/fuzz/triage/tracker"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/gate"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// RegressionTests are the regression tests of one run. The zero value has none, and cannot accept any, because it lacks Find.
type RegressionTests struct {
	// Find is [replay.FindSaved] with the user's flags.
	Find func(file string) (*replay.Saved, error)
	// RunFuzzer runs a file in its fuzzer, on the user's servers and with the flags in more, and leaves no output. If alone is set, a file that needs no
	// reference runs without one. collect, if not nil, gets the summary while the campaign's files still exist.
	RunFuzzer func(s *replay.Saved, alone bool, collect func(*campaign.Summary) error, more ...string) error

	list []*replay.Saved
	// unreadable joins the errors of the bugs' records that cannot be read.
	unreadable error
}

// Names returns the name of each test.
func (r *RegressionTests) Names() (names []string) {
	for _, s := range r.list {
		names = append(names, r.nameOf(s))
	}
	return names
}

// Take adds the arguments that name tests to r, and returns the others, which are patterns of cases. The folder of a bug or a finding stands for its
// reproducer, and a collection of bugs stands for the reproducers of its fixed bugs. Only the first shard keeps the tests.
func (r *RegressionTests) Take(ctx context.Context, args []string, shard campaign.Shard, named servers.Flags, out string) (patterns []string, _ error) {
	for _, arg := range args {
		files, err := r.filesOf(arg, out)
		if err != nil {
			return nil, err
		}
		for _, file := range files {
			if kind := tracker.KindOfFile(file); kind != tracker.Trace && kind != tracker.Schedule && !replay.IsOfBug(file) {
				patterns = append(patterns, file)
				continue
			}
			s, err := r.Find(file)
			if s == nil && err == nil {
				s = &replay.Saved{File: file}
				s.Bug, err = bugs.ReadFile(file)
			}
			if err != nil {
				return nil, err
			}
			taken := slices.ContainsFunc(r.list, func(old *replay.Saved) bool { return old.File == s.File }) // a duplicate also comes with its bug
			if shard.Index == 0 && !taken {
				r.list = append(r.list, s)
			}
		}
	}
	needsServers := func(s *replay.Saved) bool { return s.Fuzzer != "schedule" }
	if patterns == nil && r.list != nil && !slices.ContainsFunc(r.list, needsServers) {
		return nil, named.PrepareSimulator(ctx, r.list[0].File)
	}
	return patterns, nil
}

func (r *RegressionTests) filesOf(arg, out string) ([]string, error) {
	files, err := bugs.Tests(arg)
	switch {
	case files != nil:
		r.unreadable = errors.Join(r.unreadable, err)
		return files, nil
	case err != nil:
		return nil, err
	}
	file, err := replay.FileOf(arg, out)
	return []string{file}, err
}

// mixesServers matches the header of a case that needs a live reference.
var mixesServers = lazyre.New(`(?m)^mixes:`)

// NeedNoReference reports whether there are tests, and the run's own reference would add nothing to them.
func (r *RegressionTests) NeedNoReference() bool {
	return r.list != nil && !slices.ContainsFunc(r.list, func(s *replay.Saved) bool { return mixesServers.Match(s.Bug.Text) })
}

// Run runs the tests.
func (r *RegressionTests) Run(ctx context.Context, suite *gate.Suite) (all []swarm.Part, problems error) {
	for _, s := range r.list {
		run := r.runFile
		if replay.IsOfBug(s.File) {
			run = r.runBug
		}
		parts, err := run(ctx, suite, s)
		all, problems = append(all, parts...), errors.Join(problems, err)
	}
	return all, errors.Join(problems, r.unreadable)
}

// runBug replays a stored bug as a test. The test fails if the target has the bug, whatever the reference does.
func (r *RegressionTests) runBug(ctx context.Context, suite *gate.Suite, s *replay.Saved) (_ []swarm.Part, err error) {
	began := time.Now()
	s.First = func(ctx context.Context, target *bugs.Target) (done bool, _ error) {
		if err := target.Validate(ctx, s.Bug); err != nil {
			return true, err
		}
		s.Replayed = target.Replay(ctx, s.Bug, 0)
		return true, ctx.Err()
	}
	if s.Fuzzer == "" {
		_, err = s.First(ctx, fuzzing.CaseTarget(suite))
	} else {
		err = r.RunFuzzer(s, true, nil)
	}
	if s.Replayed == nil || ctx.Err() != nil {
		return nil, err
	}
	var p swarm.Part
	if p.Result, p.Page = s.Replayed.AsTest(r.nameOf(s), suite.Baseline, began); p.Page != nil {
		p.Input = s.Bug.Kind.File()
		p.Files = map[string][]byte{p.Input: s.Bug.Text}
	}
	return []swarm.Part{p}, err
}

// runFile runs a trace or a schedule as a campaign, in which any failure counts. Unless two builds are compared, the reference excuses nothing.
func (r *RegressionTests) runFile(_ context.Context, suite *gate.Suite, s *replay.Saved) (parts []swarm.Part, err error) {
	began := time.Now()
	collect := func(sum *campaign.Summary) (err error) {
		parts, err = swarm.Parts(r.nameOf(s)+"/", sum, began)
		if len(parts) > 1 && sum.ExitCode != outcome.ExitOK { // drop the result "episodes", which would look like a passed test
			parts = parts[1:]
		}
		return err
	}
	more := []string{"--fail-fast"}
	if s.Bug.Kind == tracker.Trace {
		more = append(more, "--execs", strconv.Itoa(s.Bug.Attempts))
	}
	err = r.RunFuzzer(s, suite.ReferenceKind() != refkind.OtherBuild, collect, more...)
	return parts, err
}

// nameOf returns the start of the names of a test's results. A bug's ID spells out what triggers the bug, so a run with public output numbers the bugs
// instead.
func (r *RegressionTests) nameOf(s *replay.Saved) string {
	if s.Bug.ID != "" && evidence.HidesShipped(reporting.HasJobSummary()) {
		return fmt.Sprintf("saved/bug-%d", slices.Index(r.list, s)+1)
	}
	return "saved/" + strings.Trim(replay.SafeName(cmp.Or(s.Bug.ID, s.File)), "_")
}
