package report

import (
	"testing"
	"time"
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
