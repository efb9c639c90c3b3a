package lever

import (
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/internal/longtest"
)

func TestCompare(t *testing.T) {
	d, err := Compare(t.Context(), 1, 200_000)
	if err != nil {
		t.Fatal(err)
	}
	if d.Remembered < d.Compared/10 || d.Served == d.Compared {
		t.Errorf("the histories prove little: %+v", d)
	}
	again, err := Compare(t.Context(), 1, 200_000)
	if err != nil || *again != *d {
		t.Errorf("the same seed gives %+v and %+v, %v", d, again, err)
	}
}

func TestMeasure(t *testing.T) {
	speeds, err := Measure(t.Context(), 10)
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range speeds {
		t.Logf("%+v", s)
		if s.Off <= 0 || s.On <= 0 || s.Low > s.Ratio || s.Ratio > s.High {
			t.Errorf("%+v", s)
		}
	}
}

func TestProfileNodes(t *testing.T) {
	longtest.Slow(t)
	// Samples come with CPU time, of which a busy machine gives little. A few of them may all miss the routing code.
	enough := func(p *Profile) bool { return p != nil && (p.Samples >= 500 || p.Samples >= 30 && p.Routing > 0) }
	var nodes map[Variant]*Profile
	for span := time.Second; span < time.Minute && (!enough(nodes[With]) || !enough(nodes[Without])); span *= 2 {
		var err error
		if nodes, err = ProfileNodes(t.Context(), span); err != nil {
			t.Fatal(err)
		}
	}
	for v, p := range nodes {
		t.Logf("%s %+v", v, p)
		if p.Samples == 0 || p.Routing <= 0 || p.NSPer <= 0 || len(p.Functions) != shown {
			t.Errorf("%s: %+v", v, p)
		}
	}
}
