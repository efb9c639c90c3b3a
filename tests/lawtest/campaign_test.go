//go:build slow

package lawtest

import (
	"strings"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/commands"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/tests/casetest"
	"github.com/slotdiff/slotdiff/tests/faulty"
)

func (p pair) triage() *triage.Triage {
	return triage.New(triage.Options{Oracle: p.Oracle, Target: p.Target, ReferenceKind: refkind.OtherBuild, ReduceBudget: time.Nanosecond})
}

// What fuzz commands sees of two builds, its saved case shows too.
func TestFindingsOfFuzzCommands(t *testing.T) {
	longtest.Rotate(t)
	t.Parallel()
	lost := faulty.Server{Swaps: map[string]string{"CONFIG SET hash-max-listpack-entries": "CONFIG SET nosuch"}}
	for name, row := range map[string]struct {
		reference, target faulty.Server
		step              string
		only              []string
	}{
		"only in a pipeline": {faulty.Server{}, faulty.Server{Piped: "STRLEN"}, " window\n", []string{"append", "strlen"}},
		"lost directive":     {faulty.Server{}, lost, "CONFIG SET hash-max-listpack-entries", nil},
		"gained directive":   {lost, faulty.Server{}, "CONFIG SET hash-max-listpack-entries", nil},
	} {
		t.Run(name, func(t *testing.T) {
			if name == "gained directive" {
				longtest.Skip(t)
			}
			t.Parallel()
			p := open(t, row.reference, row.target)
			e := commands.New(commands.Options{Oracle: p.Oracle, Target: p.Target, ReferenceKind: refkind.OtherBuild, Commands: 1500, Only: row.only})
			_, found, err := setuptest.CloseAtEnd(t, e).Episode(t.Context(), 1)
			if err != nil || len(found) == 0 {
				t.Fatalf("%d candidates, %v", len(found), err)
			}
			g, err := p.triage().Add(t.Context(), found[0])
			if text := string(scenario.Format(found[0].Case)); err != nil || g.Outcome() != outcome.Different || !strings.Contains(text, row.step) {
				t.Errorf("%+v, %v, from\n%s", g, err, text)
			}
		})
	}
}

// A crash is new only if its case shows it again. Otherwise the campaign is inconclusive.
func TestCrashWithoutAReplay(t *testing.T) {
	longtest.Rotate(t)
	t.Parallel()
	p := open(t, faulty.Server{}, faulty.Server{})
	for input, want := range map[string]outcome.Outcome{"crash:B:0": outcome.Different, "harmless": outcome.Unconfirmed} {
		c := casetest.Parse(t, "x.case", "node a\n----\nok\n\na ECHO "+input+"\n----\n")
		g, err := p.triage().Add(t.Context(), triage.Candidate{Case: c, Kind: causekey.TargetCrash, Note: "target: crash"})
		if err != nil || g.Outcome() != want {
			t.Errorf("%s: want %s, got %+v, %v", input, want, g, err)
		}
	}
}

// A step that is left out of a window is not sent, so the later ones still get their own replies.
func TestWindowWithoutAStep(t *testing.T) {
	t.Parallel()
	text := "node a\n----\nok\n\na window\n----\nok\n\na ECHO crash:AB:0\n----\n\na ECHO wrong:B:1\n----\n"
	if r := open(t, faulty.Server{}, faulty.Server{}).run(t, casetest.Parse(t, "x.case", text)); !r.blames("wrong:B") || !r.Has(outcome.Inherited) {
		t.Error(r)
	}
}
