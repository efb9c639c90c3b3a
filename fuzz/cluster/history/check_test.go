package history

import (
	"strings"
	"testing"
	"time"
)

// op is an acknowledged operation that has the second at to itself.
func op(at int, kind Kind, n int64, values ...string) Op {
	call := time.Duration(at) * time.Second
	return Op{Kind: kind, Key: "k", N: n, Values: values, Call: call, Return: call + time.Millisecond, Outcome: OK}
}

func with(o Op, outcome Outcome) Op {
	o.Outcome = outcome
	return o
}

func confirmed(o Op) Op {
	o.Confirmed = true
	return o
}

func TestCheck(t *testing.T) {
	a, b := op(1, Push, 1, "a"), op(2, Push, 2, "b")
	for name, c := range map[string]struct {
		level       Level
		ops         []Op
		final, want string
	}{
		"clean":                 {Linearizable, []Op{a, b, op(3, Range, 0, "a", "b")}, "a b", ""},
		"unknown, applied":      {Linearizable, []Op{with(a, Unknown), b}, "a b", ""},
		"unknown, not applied":  {Linearizable, []Op{a, with(b, Unknown)}, "a", ""},
		"lost in a failover":    {KeepsPrefix, []Op{confirmed(a), b}, "a", ""},
		"lost":                  {Linearizable, []Op{a, b}, "a", "is lost without"},
		"confirmed and lost":    {KeepsConfirmed, []Op{a, confirmed(b)}, "a", "had confirmed"},
		"lost before confirmed": {KeepsPrefix, []Op{a, confirmed(b)}, "b", "had confirmed"},
		"stale read":            {Linearizable, []Op{a, b, op(3, Range, 0, "a")}, "a b", "no single order"},
		"popped twice":          {Linearizable, []Op{a, op(2, Pop, 0, "a"), op(3, Pop, 0, "a")}, "", "no single order"},
		"invented":              {Intact, []Op{a}, "a x", "nobody wrote"},
		"twice":                 {Intact, []Op{a}, "a a", "applied twice"},
		"refused":               {Intact, []Op{with(a, Refused)}, "a", "was refused"},
		"reordered":             {Intact, []Op{a, b}, "b a", "out of order"},
		"torn":                  {Intact, []Op{op(1, Multi, 2, "a", "b")}, "a", "in part"},
		"counter":               {Linearizable, []Op{op(1, Incr, 1), with(op(2, Incr, 0), Unknown), op(3, Get, 2)}, "2", ""},
		"counter too high":      {Intact, []Op{op(1, Incr, 1)}, "2", "higher than"},
		"read too high":         {Intact, []Op{op(1, Incr, 1), op(2, Get, 2)}, "1", "higher than"},
		"counter falls":         {Linearizable, []Op{op(1, Incr, 1), op(2, Incr, 1)}, "1", "is lost without"},
		"message invented":      {Intact, []Op{op(1, Receive, 0, "m")}, "", "nobody published"},
	} {
		h := History{Ops: c.ops, Keys: []Key{{Name: "k", Level: c.level, Final: strings.Fields(c.final)}}}
		if c.ops[0].Kind == Receive {
			h.Keys = nil
		}
		got := h.Check().Violations
		if (c.want == "") != (len(got) == 0) || len(got) > 0 && !strings.Contains(got[0].Cause, c.want) {
			t.Errorf("%s: got %v, want %q", name, got, c.want)
		}
	}
}

func TestMessageTwice(t *testing.T) {
	h := History{Ops: []Op{op(1, Publish, 0, "m"), op(2, Receive, 0, "m"), op(3, Receive, 0, "m")}}
	if got := h.Check().Violations; len(got) != 1 || !strings.Contains(got[0].Cause, "twice") {
		t.Errorf("got %v", got)
	}
}

func TestReusedAddressesExcuseOnlyARepeatedMessage(t *testing.T) {
	h := History{AddressesReused: true, Ops: []Op{op(1, Publish, 0, "m"), op(2, Receive, 0, "m"), op(3, Receive, 0, "m")}}
	if got := h.Check().Violations; got != nil {
		t.Errorf("a repeated message: got %v", got)
	}
	h.Ops = append(h.Ops, op(4, Receive, 0, "other"))
	if got := h.Check().Violations; len(got) != 1 || !strings.Contains(got[0].Cause, "nobody published") {
		t.Errorf("a message that nobody has published: got %v", got)
	}
}

// An isolated master is blamed only for the time in which it was seen to run.
func TestIsolation(t *testing.T) {
	for gap, want := range map[time.Duration]int{250 * time.Millisecond: 1, 5 * time.Second: 0} {
		h := History{NodeTimeout: time.Second, Isolations: []Isolation{{To: time.Hour}}}
		for at := gap; at <= 10*time.Second; at += gap {
			h.Ops = append(h.Ops, Op{Kind: Incr, Call: at, Return: at, Outcome: OK})
		}
		if got := h.Check().Violations; len(got) != want {
			t.Errorf("a write every %v: got %v", gap, got)
		}
	}
}

func TestPauses(t *testing.T) {
	for name, c := range map[string]struct {
		seconds, answered int
		suspended, fails  bool
	}{
		"as long as Redis": {seconds: 10},
		"longer":           {seconds: 14, fails: true},
		"two pauses":       {seconds: 20, answered: 10},
		"suspended":        {seconds: 14, suspended: true},
	} {
		h := History{Suspended: map[int]bool{0: c.suspended}}
		for at := 1; at <= c.seconds; at++ {
			o := op(at, Incr, 0)
			if at != c.answered {
				o.Outcome, o.TimedOut, o.Return = Unknown, true, o.Call+1500*time.Millisecond
			}
			h.Ops = append(h.Ops, o, o) // clients wait side by side
		}
		if got := h.Check().Violations; (len(got) > 0) != c.fails {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

func TestConfirmationDuringALag(t *testing.T) {
	for at, want := range map[int]int{1: 0, 3: 1, 5: 0} {
		h := History{Ops: []Op{confirmed(op(at, Incr, 1))}, Lags: []Isolation{{Span: Span{2 * time.Second, 4 * time.Second}}}}
		if got := h.Check().Violations; len(got) != want {
			t.Errorf("at %d s: got %v", at, got)
		}
	}
}
