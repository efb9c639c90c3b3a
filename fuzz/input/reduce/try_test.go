package reduce_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/slotdiff/slotdiff/fuzz/input/reduce"
	"github.com/slotdiff/slotdiff/harness/scenario"
)

// longCase returns a case with n commands, and a failure that needs those with the given numbers.
func longCase(t *testing.T, n int, needed ...int) (c *scenario.Case, fails func(*scenario.Case) bool) {
	t.Helper()
	steps := "\nnode a\n----\n"
	for i := range n {
		steps += fmt.Sprintf("\na GET <%d>\n----\n", i)
	}
	return parse(t, steps), func(c *scenario.Case) bool {
		text := body(c)
		for _, i := range needed {
			if !strings.Contains(text, fmt.Sprintf("<%d>", i)) {
				return false
			}
		}
		return true
	}
}

// inRounds reduces a case in rounds. In each round, the reduction goes on until it is blocked, and then pick says which of the runs end. A run that
// is canceled ends at once, with the wrong answer.
func inRounds(t *testing.T, c *scenario.Case, fails func(*scenario.Case) bool, opts reduce.Options, pick func() bool) (small string, rounds int) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		running, ends, done := make(chan struct{}, opts.Parallel+opts.Ahead), make(chan struct{}), make(chan *scenario.Case, 1)
		go func() {
			best, _ := reduce.Case(t.Context(), c, opts, func(ctx context.Context, c *scenario.Case) bool {
				select {
				case running <- struct{}{}:
					defer func() { <-running }()
				default:
					t.Errorf("more than %d cases run at once", cap(running))
				}
				select {
				case <-ends:
					return fails(c)
				case <-ctx.Done():
					return !fails(c)
				}
			})
			done <- best
		}()
		for synctest.Wait(); len(done) == 0; synctest.Wait() {
			rounds++
			for range len(running) {
				if pick() {
					select {
					case ends <- struct{}{}:
					default: // the run has been canceled
					}
				}
			}
		}
		if small = body(<-done); len(running) > 0 {
			t.Errorf("%d cases still run after the reduction", len(running))
		}
	})
	return small, rounds
}

func all() bool { return true }

// Neither the guesses nor the order in which runs end change the result, even if several cases are minimal.
func TestRunningAheadGivesTheSame(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	for range 10 {
		c, first := longCase(t, 24, r.Perm(24)[:2]...)
		_, second := longCase(t, 0, r.Perm(24)[:2]...)
		either := func(c *scenario.Case) bool { return first(c) || second(c) }
		want, _ := inRounds(t, c, either, reduce.Options{Parallel: 4}, all)
		got, _ := inRounds(t, c, either, reduce.Options{Parallel: 4, Ahead: 1 + r.IntN(20)}, func() bool { return r.IntN(3) == 0 })
		if got != want {
			t.Errorf("got\n%s\nwant\n%s", got, want)
		}
	}
}

func TestRunningAheadTakesFewerRounds(t *testing.T) {
	c, fails := longCase(t, 100, 0, 98, 99)
	_, plain := inRounds(t, c, fails, reduce.Options{Parallel: 4}, all)
	_, ahead := inRounds(t, c, fails, reduce.Options{Parallel: 4, Ahead: 28}, all)
	if ahead > plain/2 {
		t.Errorf("%d rounds with runs ahead, and %d without", ahead, plain)
	}
}
