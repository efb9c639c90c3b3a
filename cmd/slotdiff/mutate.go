package main

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/harness/calibrate"
	"github.com/slotdiff/slotdiff/harness/calibrate/planted"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/suite"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/oracle/bundled"
)

// mutation plays cases on nodes of which one small thing was changed by a rule.
type mutation struct {
	*calibration
	shard  campaign.Shard
	record string // file that keeps what became of them
	limit  int    // most cases to run per mutant; negative: no limit

	mu      sync.Mutex                 // for what becomes of mutants
	noticed map[string]map[string]bool // by function: cases that noticed a mutant of it
}

// run tries the mutants that the patterns mean, and returns what is known of each of them, from earlier runs too.
func (m *mutation) run(ctx context.Context, patterns []string) (_ []calibrate.Trial, err error) {
	overlay, all, err := calibrate.Mutate(".", calibrate.Mutated)
	if err == nil {
		err = overlay.Tape()
	}
	if err != nil {
		return nil, err
	}
	chosen, err := calibrate.SelectMutants(all, patterns)
	if err != nil {
		return nil, err
	}
	record, err := calibrate.OpenTrials(m.record, digestOf(m.cases))
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, record.Close()) }()
	if err := m.keepIn(filepath.Join(filepath.Dir(m.record), "mutants")); err != nil {
		return nil, err
	}
	end, err := m.open(ctx, overlay)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, end()) }()
	numbers := ofShard(chosen, m.shard)
	out := make([]*calibrate.Trial, len(numbers))
	var open []int // of numbers
	for i, number := range numbers {
		mutant := &all[number-1]
		if _, ok := calibrate.WithoutEffect(mutant); ok {
			out[i] = &calibrate.Trial{Mutant: *mutant, Verdict: calibrate.NoEffect}
		} else if t, known := record.Get(mutant); known && t.Verdict != calibrate.Undecided {
			out[i] = &t
			m.tell(&t)
		} else {
			open = append(open, i)
		}
	}
	if len(open) > 0 {
		err = m.reach(ctx, len(all)+1)
	}
	if err == nil {
		err = m.tryAll(ctx, open, func(i int) error {
			t, err := m.try(ctx, &all[numbers[i]-1], numbers[i])
			if err != nil {
				return err
			}
			m.mu.Lock()
			defer m.mu.Unlock()
			out[i] = &t
			m.tell(&t)
			return record.Put(t)
		})
	}
	var tried []calibrate.Trial
	for _, t := range out {
		if t != nil {
			tried = append(tried, *t)
		}
	}
	return tried, err
}

// tryAll tries mutants, several at a time: most of the time goes by with waiting for what they do not do.
func (m *mutation) tryAll(ctx context.Context, list []int, try func(int) error) error {
	next := make(chan int)
	broken := make(chan error, max(3*runtime.NumCPU(), m.mutantsWithinLimit()))
	var wg sync.WaitGroup
	for range cap(broken) {
		wg.Go(func() {
			for i := range next {
				if err := try(i); err != nil {
					broken <- err
					break
				}
			}
			for range next { // what a broken one leaves is not tried
			}
		})
	}
	for _, i := range list {
		if ctx.Err() != nil {
			break
		}
		next <- i
	}
	close(next)
	wg.Wait()
	close(broken)
	return cmp.Or(ctx.Err(), <-broken)
}

// mutantsWithinLimit is how many mutants fit into --parallel if each runs as many cases as --limit allows; 0 without a limit.
func (m *mutation) mutantsWithinLimit() int {
	if m.limit <= 0 {
		return 0
	}
	return min(m.parallel/m.limit, 16*runtime.NumCPU())
}

// tell prints what no case noticed, and remembers which case noticed the others.
func (m *mutation) tell(t *calibrate.Trial) {
	place := t.File + " " + t.Func
	switch {
	case t.Case != "" && m.noticed[place] == nil:
		m.noticed[place] = map[string]bool{t.Case: true}
	case t.Case != "":
		m.noticed[place][t.Case] = true
	case t.Verdict != calibrate.Killed && (t.Verdict != calibrate.Undecided || t.Played > 0):
		fmt.Fprintf(m.out, "%-9s %s\n", t.Verdict, &t.Mutant)
	}
}

// try asks the cases that reach a mutant, the shortest first.
func (m *mutation) try(ctx context.Context, mutant *calibrate.Mutant, number int) (t calibrate.Trial, err error) {
	t = calibrate.Trial{Mutant: *mutant, Verdict: calibrate.Unreached}
	var cases []*scenario.Case
	for _, i := range slices.Backward(suite.LongestFirst(m.cases)) {
		if k := m.cases[i]; m.reached[k.Name()].sites[mutant.Site] != 0 {
			cases = append(cases, k)
		}
	}
	if len(cases) == 0 {
		return t, nil
	}
	m.mu.Lock()
	seen := m.noticed[mutant.File+" "+mutant.Func]
	cases = append(only(cases, seen, true), only(cases, seen, false)...)
	m.mu.Unlock()
	t.Verdict = calibrate.Survived
	left := m.limit
	if left < 0 {
		left = len(cases)
	}
	for batch, err := range m.candidates(ctx, mutant, number, cases) {
		if err != nil {
			return t, err
		}
		n := min(len(batch), left)
		left -= n
		if err := m.tryCases(ctx, &t, number, batch[:n]); err != nil || t.Verdict == calibrate.Killed {
			return t, err
		}
		if n < len(batch) {
			t.Verdict = calibrate.Undecided
			break
		}
	}
	return t, nil
}

// tryCases runs cases on a mutant until one fails, and adds the result to t.
func (m *mutation) tryCases(ctx context.Context, t *calibrate.Trial, number int, cases []*scenario.Case) (err error) {
	if len(cases) == 0 {
		return nil
	}
	node, err := bundled.OpenProgram(ctx, m.exe, planted.Choose(number), nil)
	if err != nil {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		t.Verdict, t.Title = calibrate.Killed, err.Error() // it does not even start
		return nil
	}
	defer func() { err = errors.Join(err, node.Close()) }()
	var o calibrate.Outcome
	if err := m.ask(ctx, &o, subject{Driver: node}, cases); err != nil {
		return err
	}
	t.Played += o.Played
	if o.Detected() {
		t.Verdict, t.Case, t.Title = calibrate.Killed, o.Case, o.Title
	}
	return nil
}

// only returns the cases that are in a set, or those that are not.
func only(cases []*scenario.Case, set map[string]bool, in bool) (out []*scenario.Case) {
	for _, k := range cases {
		if set[k.Name()] == in {
			out = append(out, k)
		}
	}
	return out
}

// digestOf is a digest of cases, whatever their order.
func digestOf(cases []*scenario.Case) string {
	var texts []string
	for _, k := range cases {
		texts = append(texts, k.Name()+"\n"+string(scenario.Format(k)))
	}
	slices.Sort(texts)
	sum := sha256.Sum256([]byte(strings.Join(texts, "\n")))
	return hex.EncodeToString(sum[:6])
}

// report runs and prints what became of each mutant, or lists them.
func (m *mutation) report(cmd *cobra.Command, patterns []string, asJSON, list bool) error {
	if list {
		_, all, err := calibrate.Mutate(".", calibrate.Mutated)
		if err != nil {
			return err
		}
		chosen, err := calibrate.SelectMutants(all, patterns)
		for _, number := range ofShard(chosen, m.shard) {
			fmt.Fprintln(cmd.OutOrStdout(), &all[number-1])
		}
		return err
	}
	trials, err := m.run(cmd.Context(), patterns)
	if asJSON {
		enc := json.NewEncoder(cmd.OutOrStdout())
		enc.SetIndent("", "  ")
		err = errors.Join(err, enc.Encode(trials))
	} else if len(trials) > 0 {
		fmt.Fprintln(m.out)
		err = errors.Join(err, calibrate.WriteTrials(m.out, trials))
	}
	if err == nil && len(trials) == 0 {
		return errors.New("calibrate: no mutant was tried")
	}
	missed := func(t calibrate.Trial) bool {
		return t.Verdict == calibrate.Survived || t.Verdict == calibrate.Unreached
	}
	if err == nil && slices.ContainsFunc(trials, missed) {
		return &exitError{code: verdict.ExitDivergence}
	}
	return err
}

// candidates yields, in batches, the cases that might kill a mutant. Cases in which it changes a reply to a client are yielded as
// soon as they are found, so most mutants are killed after a few tapes. Cases in which it changes nothing are left out.
func (m *mutation) candidates(ctx context.Context, mutant *calibrate.Mutant, number int, cases []*scenario.Case) iter.Seq2[[]*scenario.Case, error] {
	return func(yield func([]*scenario.Case, error) bool) {
		if !mutant.InCore() {
			yield(cases, nil)
			return
		}
		var by [replyDiffers + 1][]*scenario.Case
		for rest, size := cases, 4; len(rest) > 0; size = min(2*size, 64) {
			folders := make([]string, min(size, len(rest)))
			for i := range folders {
				folders[i] = m.reached[rest[i].Name()].tapes
			}
			differ, err := m.player.ask(ctx, number, folders)
			if err != nil {
				yield(nil, err)
				return
			}
			if differ == nil { // the mutant hangs or ends the process
				by[replyDiffers], rest = rest, nil
			}
			for i, d := range differ {
				by[d] = append(by[d], rest[i])
			}
			if !yield(by[replyDiffers], nil) {
				return
			}
			by[replyDiffers], rest = nil, rest[len(differ):]
			if m.limit >= 0 && len(by[actionDiffers])+len(by[timesDiffer]) > 32*m.limit {
				break // far more than may run; a better candidate is not worth the search
			}
		}
		rest := append(by[actionDiffers], by[timesDiffer]...)
		likely := map[string]bool{}
		for _, k := range rest {
			likely[k.Name()] = seesMoreThanReplies(k)
		}
		yield(append(only(rest, likely, true), only(rest, likely, false)...), nil)
	}
}

// seesMoreThanReplies reports whether a case waits for packets or pushes, or reads nodes.conf.
func seesMoreThanReplies(k *scenario.Case) bool {
	for _, st := range k.Steps() {
		if text := st.Text(); strings.Contains(text, " recv ") || strings.HasSuffix(text, " conf") {
			return true
		}
	}
	return false
}
