package report

import (
	"fmt"
	"io"
	"regexp"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict"
)

// Once it is given, the estimate is about right, however slowly the run began.
func TestTimeLeft(t *testing.T) {
	const total = 1500
	for name, doneAfter := range map[string]func(seconds int) int{
		"steady":           func(s int) int { return 15 * s },
		"late first case":  func(s int) int { return 15 * max(0, s-20) },
		"slow first cases": func(s int) int { return min(s, 60) + 15*max(0, s-60) },
	} {
		end := 0
		for doneAfter(end) < total {
			end++
		}
		var p pace
		for s := range end {
			elapsed, done := time.Duration(s)*time.Second, doneAfter(s)
			p.note(elapsed, done)
			got, ok := p.left(elapsed, done, total)
			want := time.Duration(end-s) * time.Second
			if ok != (done >= total/10) || ok && (got-want).Abs() > want/10+time.Second {
				t.Errorf("%s: after %v and %d cases: %v left (%t), want %v", name, elapsed, done, got, ok, want)
			}
		}
	}
}

func TestNoTimeLeftIsGivenWhileTheLastCaseIsSlow(t *testing.T) {
	const total, done = 100, 99
	var p pace
	for n := range done + 1 {
		p.note(time.Duration(n)*time.Second, n)
	}
	if _, ok := p.left(101*time.Second, done, total); !ok {
		t.Error("two seconds after a case has ended, there is no estimate")
	}
	if left, ok := p.left(2*time.Minute, done, total); ok {
		t.Errorf("no case has ended for 21s, but the estimate is %v", left)
	}
}

// Each case costs more than the one before. By the number of cases, the estimate would hardly fall for most of the run.
func TestTimeLeftWhenTheCheapCasesComeFirst(t *testing.T) {
	const cases, unit = 200, 20 * time.Millisecond
	now := time.Unix(1, 0)
	out := newTerminal(io.Discard, Options{Now: func() time.Time { return now }})
	out.begun, out.total = now, cases
	end := now
	for cost := 1; cost <= cases; cost++ {
		Expect(out, fmt.Sprint(cost), verdict.Strict, cost)
		end = end.Add(time.Duration(cost) * unit)
	}
	estimates, shown := 0, regexp.MustCompile(`(\S+) left`)
	for cost := 1; cost <= cases; cost++ {
		now = now.Add(time.Duration(cost) * unit)
		out.Done(evidence.CaseEntry{Case: fmt.Sprint(cost), Mode: verdict.Strict, Verdict: verdict.Pass})
		m := shown.FindStringSubmatch(out.progress())
		if m == nil {
			continue
		}
		estimates++
		if got, err := time.ParseDuration(m[1]); err != nil || (got-end.Sub(now)).Abs() > time.Second {
			t.Errorf("after %d cases: %s left, want %v", cost, m[1], end.Sub(now))
		}
	}
	if estimates < cases/2 {
		t.Errorf("only %d estimates", estimates)
	}
}
