package calibrate

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/bits"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"text/tabwriter"
	"time"

	"github.com/kballard/go-shellquote"

	registry "github.com/slotdiff/slotdiff/app/calibrate/faults"
	"github.com/slotdiff/slotdiff/app/calibrate/planted"
	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/parallel"
	"github.com/slotdiff/slotdiff/oracle/rundir"
)

// Fuzzing says how the fuzzers are measured. They run as a program, so that an earlier release can be measured in the same way.
type Fuzzing struct {
	// Program is a slotdiff executable. Empty means this one.
	Program string
	Oracle  string
	Fuzzers []string
	// Duration is the time for a fault, which the fuzzers share equally.
	Duration time.Duration
	// Episodes ends each campaign after so many. Zero means no limit, as it does for Duration.
	Episodes int
	Seed     uint64
	// Dir keeps the campaigns. If it is empty, they are removed.
	Dir string
}

// Yield is what the fuzzers have found.
type Yield struct {
	Faults int      `json:"faults"`
	Turns  []Turn   `json:"fuzzers"`
	Missed []string `json:"missed"`
}

// Turn is the result of one fuzzer. Each fuzzer looks for every fault.
type Turn struct {
	Fuzzer string `json:"fuzzer"`
	// Alone has all faults that this fuzzer finds. Found has its faults that the earlier fuzzers miss, and Only its faults that all other fuzzers miss.
	Alone []string `json:"alone"`
	Found []string `json:"found"`
	Only  []string `json:"only"`
	// CPUSeconds is the mean processor time of its campaigns, with their servers.
	CPUSeconds float64 `json:"cpu_seconds"`
	Campaigns  int     `json:"campaigns"`
	// Findings counts the confirmed findings that were replayed, and Replayed counts those that reproduced at the first attempt.
	Findings int `json:"findings"`
	Replayed int `json:"replayed"`
	// Untraced has the causes of findings that no single fault explains.
	Untraced []string `json:"untraced,omitempty"`
}

// WriteText prints the faults found against processor time.
func (y *Yield) WriteText(w io.Writer) error {
	tw := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(tw, "fuzzer\tCPU time so far\tfaults so far\tfindings that replay\tuntraced\tfaults alone\tthat no other finds")
	cpu, found := 0.0, 0
	for _, t := range y.Turns {
		cpu, found = cpu+t.CPUSeconds, found+len(t.Found)
		fmt.Fprintf(tw, "%s\t%.0f s\t%d of %d\t%d of %d\t%d\t%d\t%d\n", t.Fuzzer, cpu, found, y.Faults, t.Replayed, t.Findings,
			len(t.Untraced), len(t.Alone), len(t.Only))
	}
	if len(y.Missed) > 0 {
		fmt.Fprintln(tw, "missed:", strings.Join(y.Missed, ", "))
	}
	return tw.Flush()
}

// finding is a confirmed finding against the target.
type finding struct{ cause, dir string }

// fuzzer runs campaigns and replays on a node in which some faults, given by number, are switched on.
type fuzzer interface {
	fuzz(ctx context.Context, engine string, on []int) (found []finding, cpu time.Duration, err error)
	fails(ctx context.Context, f finding, on []int) (bool, error)
}

// Fuzz injects faults into the bundled node, and counts those that the fuzzers find. The faults of [registry.Yardstick] are switched on together, and
// share their campaigns. Any other fault gets campaigns of its own. The result is not nil if the node was built.
func Fuzz(ctx context.Context, o Fuzzing, faults []registry.Fault, progress io.Writer) (_ *Yield, err error) {
	if o.Program, err = executable(o.Program); err != nil {
		return nil, err
	}
	overlay, err := registry.Combine(".", faults)
	if err != nil {
		return nil, err
	}
	dir, _, err := rundir.OpenOnDisk()
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, dir.Close()) }()
	if o.Dir, err = filepath.Abs(cmp.Or(o.Dir, dir.Path())); err != nil {
		return nil, err
	}
	node, err := overlay.Build(ctx, dir.Path())
	if err != nil {
		return nil, err
	}
	s := &fuzzSearch{fuzzer: &fuzzProgram{Fuzzing: o, node: node}, progress: progress}
	groups := [][]int{nil}
	for i, f := range faults {
		s.names = append(s.names, f.Name)
		if slices.ContainsFunc(registry.Yardstick(), func(y registry.Fault) bool { return y.Name == f.Name }) {
			groups[0] = append(groups[0], i+1)
		} else {
			groups = append(groups, []int{i + 1})
		}
	}
	return s.run(ctx, o.Fuzzers, groups)
}

// executable returns the absolute path of a program, or of this one if name is empty.
func executable(name string) (string, error) {
	if name == "" {
		return os.Executable()
	}
	path, err := exec.LookPath(name)
	if err != nil {
		return "", fmt.Errorf("--program: %w", err)
	}
	return filepath.Abs(path)
}

// fuzzSearch traces the findings of campaigns to the faults that cause them.
type fuzzSearch struct {
	fuzzer
	names    []string // the name of the fault with the number n is at index n-1
	progress io.Writer
}

func (s *fuzzSearch) run(ctx context.Context, engines []string, groups [][]int) (y *Yield, err error) {
	y = &Yield{Faults: len(s.names)}
	for _, engine := range engines {
		y.Turns = append(y.Turns, Turn{Fuzzer: engine})
		for _, group := range groups {
			if err = s.exhaust(ctx, &y.Turns[len(y.Turns)-1], group); err != nil {
				y.compare()
				return y, err
			}
		}
	}
	finders := y.compare()
	for _, name := range s.names {
		if finders[name] == 0 {
			y.Missed = append(y.Missed, name)
		}
	}
	return y, nil
}

// compare sets Found and Only of each turn, and returns how many fuzzers find each fault.
func (y *Yield) compare() (finders map[string]int) {
	finders = map[string]int{}
	for i := range y.Turns {
		t := &y.Turns[i]
		for _, name := range t.Alone {
			if finders[name]++; finders[name] == 1 {
				t.Found = append(t.Found, name)
			}
		}
	}
	for i := range y.Turns {
		t := &y.Turns[i]
		t.Only = slices.DeleteFunc(slices.Clone(t.Found), func(name string) bool { return finders[name] > 1 })
	}
	return finders
}

// exhaust runs a campaign with all the faults in left switched on. One fault can hide another or use up the time, so it repeats the campaign without the
// faults that were found, until a campaign finds no more. The seed stays the same, so no fault gets more inputs than it would alone.
func (s *fuzzSearch) exhaust(ctx context.Context, t *Turn, left []int) error {
	for len(left) > 0 {
		on := left
		fmt.Fprintf(s.progress, "fuzz %s, faults: %d\n", t.Fuzzer, len(on))
		found, cpu, err := s.fuzz(ctx, t.Fuzzer, on)
		if err != nil {
			return err
		}
		t.Campaigns++
		t.CPUSeconds += (cpu.Seconds() - t.CPUSeconds) / float64(t.Campaigns)
		for some := range slices.Chunk(found, tracedAtOnce) {
			for _, tr := range parallel.Repeat(ctx, len(some), len(some), func(i int) traced { return s.trace(ctx, some[i], on, left) }) {
				if tr.err != nil {
					return tr.err
				}
				t.Findings++
				if tr.replays {
					t.Replayed++
				}
				if tr.untraced {
					t.Untraced = append(t.Untraced, tr.cause)
				}
				if i := slices.Index(left, tr.fault); i >= 0 {
					left, t.Alone = slices.Concat(left[:i], left[i+1:]), append(t.Alone, s.names[tr.fault-1])
					fmt.Fprintf(s.progress, "  found %s: %s\n", s.names[tr.fault-1], tr.cause)
				}
			}
		}
		if len(left) == len(on) || ctx.Err() != nil {
			break
		}
	}
	return ctx.Err()
}

// tracedAtOnce is how many findings are traced in parallel.
const tracedAtOnce = 4

// traced is what the replays of a finding have shown.
type traced struct {
	cause string
	// fault is the number of the one fault with which the finding reproduces, provided that it does not reproduce without faults. Otherwise it is 0.
	fault             int
	replays, untraced bool
	err               error
}

// trace finds out which of the faults in left causes a finding. on has the faults that were switched on in its campaign. The replays of one round run in
// parallel, because each may take half a minute.
func (s *fuzzSearch) trace(ctx context.Context, f finding, on, left []int) (tr traced) {
	fails := func(sets ...[]int) []bool {
		failed, errs := make([]bool, len(sets)), make([]error, len(sets))
		parallel.Repeat(ctx, len(sets), len(sets), func(i int) bool {
			failed[i], errs[i] = s.fails(ctx, f, sets[i])
			return true
		})
		tr.err = cmp.Or(tr.err, errors.Join(errs...))
		return failed
	}
	// Number the faults in left from 1, and put into set n those whose number has bit n set. If just one fault causes the finding, the sets that fail give
	// the bits of its number: if sets 0 and 2 fail, it is the fifth fault.
	sets := make([][]int, bits.Len(uint(len(left))))
	for n := range sets {
		for i, fault := range left {
			if (i+1)>>n&1 == 1 {
				sets[n] = append(sets[n], fault)
			}
		}
	}
	failed, position := fails(slices.Concat(sets, [][]int{on})...), 0
	for n := range sets {
		if failed[n] {
			position |= 1 << n
		}
	}
	tr.cause, tr.replays = f.cause, failed[len(sets)]
	if !tr.replays || position == 0 && len(left) < len(on) { // its fault may already have been found
		return tr
	}
	if position > 0 && position <= len(left) {
		switch failed := fails(left[position-1:position], nil); {
		case failed[1]:
			tr.untraced = true
			return tr
		case failed[0]:
			tr.fault = left[position-1]
			return tr
		}
	}
	for len(left) > 1 { // several faults cause the finding, or it needs several at once: bisect
		if half := len(left) / 2; fails(left[:half])[0] {
			left = left[:half]
		} else {
			left = left[half:]
		}
	}
	if tr.untraced = !slices.Equal(fails(left, nil), []bool{true, false}); !tr.untraced {
		tr.fault = left[0]
	}
	return tr
}

// fuzzProgram is a fuzzer that runs slotdiff. node is the executable that contains the faults.
type fuzzProgram struct {
	Fuzzing
	node    string
	replays atomic.Int64 // counts the replays, to give each its own folder
}

// run runs slotdiff with the faults in on switched on. An exit code that is not a verdict is an error. The faults are chosen through the environment, so
// the target is given as cmd:, the only driver that passes the environment on.
func (p *fuzzProgram) run(ctx context.Context, on []int, args ...string) (*os.ProcessState, error) {
	cmd := exec.CommandContext(ctx, p.Program, append(args, "--oracle", p.Oracle, "--target", "cmd:"+shellquote.Join(p.node))...)
	cmd.Dir = filepath.Dir(p.node) // in this checkout, an earlier release would read cases that it does not understand
	cmd.Env = append(os.Environ(), planted.Choose(on...)...)
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) } // so that it stops its servers
	out, err := cmd.CombinedOutput()
	if code := cmd.ProcessState.ExitCode(); code < outcome.ExitOK || code > outcome.ExitInconclusive {
		return nil, fmt.Errorf("%s: %w\n%s", cmd, err, out)
	}
	return cmd.ProcessState, ctx.Err()
}

func (p *fuzzProgram) fuzz(ctx context.Context, engine string, on []int) (found []finding, cpu time.Duration, err error) {
	limit := p.Duration / time.Duration(len(p.Fuzzers))
	state, err := p.run(ctx, on, "fuzz", engine, "--seed", strconv.FormatUint(p.Seed, 10), "--max-time", limit.String(),
		"--execs", strconv.Itoa(p.Episodes), "--max-reduce-time", "2s", "--out", p.Dir)
	if err != nil {
		return nil, 0, err
	}
	text, err := os.ReadFile(filepath.Join(p.Dir, "latest", "summary.json"))
	if err != nil {
		return nil, 0, err
	}
	var sum campaign.Summary
	if err := json.Unmarshal(text, &sum); err != nil {
		return nil, 0, fmt.Errorf("the summary of fuzz %s: %w", engine, err)
	}
	for _, g := range sum.Findings {
		if g.Verdict() == verdict.Fail {
			found = append(found, finding{g.Cause, g.Dir})
		}
	}
	return found, state.UserTime() + state.SystemTime(), nil
}

func (p *fuzzProgram) fails(ctx context.Context, f finding, on []int) (bool, error) {
	state, err := p.run(ctx, on, "replay", f.dir, "--out", filepath.Join(p.Dir, "replays", strconv.FormatInt(p.replays.Add(1), 10)))
	return err == nil && state.ExitCode() == outcome.ExitDifferent, err
}
