package contract

import (
	"bytes"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/internal/setuptest"
)

func TestTablesAreComplete(t *testing.T) {
	if n := len(Anchors()); n != 30 {
		t.Errorf("%d anchors", n)
	}
	for i, a := range Anchors() {
		if want := fmt.Sprintf("A%02d", i+1); a.ID != want || a.Contract == "" || len(a.Sources) == 0 {
			t.Errorf("anchor %d: %+v", i, a)
		}
	}
	if n := len(Rows()); n != 12 {
		t.Errorf("%d rows", n)
	}
	for i, r := range Rows() {
		id := fmt.Sprintf("B%02d", i+1)
		if r.ID != id || r.Unit != fmt.Sprintf("U%03d", i+1) || r.Scenario != fmt.Sprintf("E%03d", i+1) || !r.Class.Valid() {
			t.Errorf("row %d: %+v", i, r)
		}
		s, ok := ScenarioByID(r.Scenario)
		if !ok || s.Row != r.ID || s.Reason != r.Reason {
			t.Errorf("scenario of %s does not agree with its row: %+v", r.ID, s)
		}
	}
	code := regexp.MustCompile(`^cluster\.[a-z_]+$`)
	seen := map[string]bool{}
	for i, u := range Units() {
		if u.ID != rows[i].Unit || u.Property == "" {
			t.Errorf("unit %d: %+v", i, u)
		}
	}
	for i, s := range Scenarios() {
		if want := fmt.Sprintf("E%03d", i+1); s.ID != want || s.Title == "" || len(s.Anchors) == 0 {
			t.Errorf("scenario %d: %+v", i, s)
		}
		if !code.MatchString(s.Reason) || seen[s.Reason] {
			t.Errorf("%s: bad or doubled reason code %q", s.ID, s.Reason)
		}
		seen[s.Reason] = true
		if (i >= 12) != (s.Row == "") {
			t.Errorf("%s: row %q", s.ID, s.Row)
		}
		for _, a := range s.Anchors {
			if _, ok := AnchorByID(a); !ok {
				t.Errorf("%s names unknown anchor %s", s.ID, a)
			}
		}
	}
	if !slices.Contains(Reasons(), ReasonBudgetExhausted) || len(Reasons()) != len(Scenarios())+1 {
		t.Errorf("reasons: %v", Reasons())
	}
}

// Every anchor with a behavior belongs to some scenario, so that cases can be filed under it.
func TestEveryAnchorHasAScenario(t *testing.T) {
	for _, a := range Anchors() {
		has := slices.ContainsFunc(Scenarios(), func(s Scenario) bool { return slices.Contains(s.Anchors, a.ID) })
		if has == slices.Contains(untestable, a.ID) {
			t.Errorf("%s: in a scenario: %v", a.ID, has)
		}
	}
}

func TestIDs(t *testing.T) {
	for in, short := range map[string]string{"FR-P2C-007-E003": "E003", "E003": "E003", "": ""} {
		if Short(in) != short {
			t.Errorf("Short(%q) = %q", in, Short(in))
		}
	}
	if Full("E003") != "FR-P2C-007-E003" || Full("FR-P2C-007-E003") != "FR-P2C-007-E003" || Full("") != "" {
		t.Error("Full")
	}
	if r, ok := RowByID("FR-P2C-007-B09"); !ok || r.Class != Adversarial {
		t.Errorf("row by full id: %+v", r)
	}
	if _, ok := AnchorByID("A31"); ok {
		t.Error("A31 exists")
	}
}

func TestCoverage(t *testing.T) {
	m := Coverage([]Tags{
		{Name: "z/two", Scenario: "FR-P2C-007-E003", Row: "B03", Anchors: []string{"A03", "A04"}, Class: Edge},
		{Name: "a/one", Scenario: "E003", Row: "FR-P2C-007-B03", Anchors: []string{"A03"}, Class: Normal},
		{Name: "s/slots", Scenario: "E013", Anchors: []string{"A06"}, Class: Normal},
	})
	if m.Summary.Rows != (Share{1, 12}) || m.Summary.Scenarios != (Share{2, len(scenarios)}) || m.Summary.Anchors != (Share{3, 29}) {
		t.Errorf("summary %+v", m.Summary)
	}
	row := m.Rows[2]
	if !slices.Equal(row.Cases, []string{"a/one", "z/two"}) || row.ByClass[Edge] != 1 || row.ByClass[Normal] != 1 {
		t.Errorf("B03: %+v", row)
	}
	missing := m.Uncovered()
	if slices.Contains(missing, "A30") || slices.Contains(missing, "A06") || !slices.Contains(missing, "B01") || len(missing) != 11+len(scenarios)-2+26 {
		t.Errorf("uncovered (%d): %v", len(missing), missing)
	}

	if m.Summary.Units != (Share{12, 12}) || m.Units[2].ID != "U003" || len(m.Units[2].Cases) != 2 {
		t.Errorf("unit tests: %+v", m.Summary.Units)
	}
	m.Calibrate([]Fault{{"E003", true}, {"E003", false}, {"E013", true}})
	if got := *m.Rows[2].Mistakes; got != (Share{1, 2}) {
		t.Errorf("faults of B03: %+v", got)
	}
	if got := *m.Anchors[5].Mistakes; got != (Share{1, 1}) {
		t.Errorf("faults of A06: %+v", got)
	}

	var text, again bytes.Buffer
	if err := m.WriteText(&text, true); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"3 cases", "row        cases", "(1 of 12 covered)", "a/one\n", "NOT COVERED", "no behavior to check", "1 of 2 faults caught", "(12 of 12 covered)"} {
		if !strings.Contains(text.String(), want) {
			t.Errorf("text lacks %q:\n%s", want, text.String())
		}
	}
	if err := m.WriteJSON(&again); err != nil {
		t.Fatal(err)
	}
	var back Matrix
	setuptest.Decode(t, again.Bytes(), &back)
	if back.Cases != 3 || len(back.Anchors) != 30 || back.Anchors[29].Testable {
		t.Errorf("JSON: %d cases, %d anchors", back.Cases, len(back.Anchors))
	}
}
