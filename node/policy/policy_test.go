package policy

import (
	"encoding/json"
	"fmt"
	"testing"

	fuzz "github.com/google/gofuzz"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/wire/bus"
)

func suspect(late bool, unsafe ...cluster.Unsafe) *cluster.Suspect {
	s := &cluster.Suspect{Now: 1000, Link: 2, Type: bus.TypePing, Late: late}
	for _, u := range unsafe {
		s.Unsafe |= 1 << u
	}
	return s
}

// ledger collects records.
type ledger []*Record

func (l *ledger) add(r *Record) { *l = append(*l, r) }

// every is every rule of the core.
func every() (all []cluster.Unsafe) {
	for u := cluster.UnsafeNone + 1; u.Known(); u++ {
		all = append(all, u)
	}
	return all
}

// Strict mode follows Redis where Redis survives, fails closed otherwise, and records nothing.
func TestStrict(t *testing.T) {
	var l ledger
	p := New(Config{Record: l.add})
	for _, u := range every() {
		want := cluster.Refuse
		if u.Survived() {
			want = cluster.Allow
		}
		if got := p.Decide(suspect(false, u)); got != want {
			t.Errorf("%s: %s, want %s", u, got, want)
		}
	}
	if got := p.Decide(suspect(false, cluster.UnsafeEpochOverflow, cluster.UnsafeName)); got != cluster.Refuse {
		t.Errorf("one that Redis survives beside one that it does not: %s", got)
	}
	if len(l) != 0 || p.Off() != "" || p.Hardened() {
		t.Errorf("%d records, off: %q", len(l), p.Off())
	}
}

// Every rule of the core has evidence. One that indicates S1 has an allowlisted class and is defended against; the others fail closed.
func TestEveryRule(t *testing.T) {
	for _, u := range every() {
		rule, known := rules[u]
		if !known {
			t.Errorf("%s is evidence of nothing", u)
			continue
		}
		var l ledger
		p := New(Config{Hardened: true, Record: l.add})
		got := p.Decide(suspect(false, u))
		if len(l) != 1 || l[0].Seq != 1 || l[0].Unsafe[0] == "" || l[0].Packet != "PING" {
			t.Fatalf("%s: records %+v", u, l)
		}
		r := l[0]
		if rule.class != None {
			if got != cluster.Defend || r.Action != "A1" || len(r.Classes) != 1 || r.Classes[0] != rule.class.String() || r.BudgetLeft != DefaultBudget-1 || p.Off() != "" {
				t.Errorf("%s: %s, %+v", u, got, r)
			}
		} else if got != cluster.Refuse || r.Action != "A2" || r.Classes != nil || r.ReasonCode != ReasonNotAllowlisted || p.Hardened() {
			t.Errorf("%s: %s, %+v", u, got, r)
		}
	}
}

// An exhausted budget is recorded once, and its class then behaves as in strict mode. The other classes are unaffected.
func TestBudget(t *testing.T) {
	var l ledger
	p := New(Config{Hardened: true, Budget: 3, Record: l.add})
	for i := range 6 {
		for _, u := range []cluster.Unsafe{cluster.UnsafeName, cluster.UnsafeEpochOverflow} {
			want := cluster.Defend
			if i >= 3 {
				want = New(Config{}).Decide(suspect(false, u))
			}
			if got := p.Decide(suspect(false, u)); got != want {
				t.Errorf("%s for the %dth time: %s, want %s", u, i+1, got, want)
			}
		}
	}
	if got := p.Decide(suspect(false, cluster.UnsafeLayout)); got != cluster.Defend {
		t.Errorf("a class that was not used: %s", got)
	}
	said := 0
	for _, r := range l {
		if r.ReasonCode == ReasonBudgetExhausted {
			said++
		}
	}
	if len(l) != 3+3+2+1 || said != 2 || !p.Hardened() {
		t.Errorf("%d records, %d of them say that a budget is used up", len(l), said)
	}
}

// For any inputs, the defenses end when they must and never return, the last record says why, and the ledger is finite.
func TestFallback(t *testing.T) {
	f := fuzz.NewWithSeed(3)
	all := every()
	byWindows, byBelief := 0, 0
	for range 300 {
		var l ledger
		const budget, window = 20, 5
		p := New(Config{Hardened: true, Budget: budget, Window: window, Record: l.add})
		breached, missed, defended, ended := 0, 0, 0, ""
		for range 200 {
			var pick [2]uint8
			var late uint8
			f.Fuzz(&pick)
			f.Fuzz(&late)
			u := all[int(pick[0])%len(all)]
			if pick[1] > 4 && rules[u].class == None {
				continue
			}
			was := p.Hardened()
			isLate := late < 30 && was
			got := p.Decide(suspect(isLate, u))
			if !was {
				if want := strict(suspect(false, u)); got != want || p.Hardened() {
					t.Fatalf("after the fallback %s is answered with %s", u, got)
				}
				continue
			}
			if isLate {
				missed++
			}
			if got == cluster.Defend {
				defended++
			}
			belief := rules[u].class == None
			if defended == window {
				if breached++; missed == 0 {
					breached = 0
				}
				defended, missed = 0, 0
			}
			if ends := belief || breached == 2; ends == p.Hardened() {
				t.Fatalf("%s: hardened %v, %d windows breached", u, p.Hardened(), breached)
			} else if ends && belief {
				byBelief++
			} else if ends {
				byWindows++
			}
			if !p.Hardened() {
				ended = p.Off()
			}
		}
		if ended != "" && l[len(l)-1].Fallback != ended || p.Off() != ended {
			t.Fatalf("the last record says %q, not %q", l[len(l)-1].Fallback, ended)
		}
		if most := 3*budget + 3 + 1; len(l) > most {
			t.Fatalf("%d records", len(l))
		}
		for i, r := range l {
			var back Record
			if err := json.Unmarshal(r.AppendLine(nil), &back); err != nil || back.Seq != uint64(i+1) || fmt.Sprint(back.Posterior) != fmt.Sprint(r.Posterior) {
				t.Fatalf("record %d: %s, %v", i+1, r.AppendLine(nil), err)
			}
		}
	}
	if byWindows < 10 || byBelief < 10 {
		t.Errorf("%d times by windows, %d times by belief", byWindows, byBelief)
	}
}
