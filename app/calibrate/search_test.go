//go:build slow

package calibrate

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"

	"github.com/slotdiff/slotdiff/app/calibrate/faults"
	"github.com/slotdiff/slotdiff/harness/gate"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/faketest"
	"github.com/slotdiff/slotdiff/tests/casetest"
)

// wrongOnce starts a wrong server the first time, and right ones afterwards.
type wrongOnce struct {
	oracle.Driver
	wrong   oracle.Driver
	started atomic.Bool
}

func (d *wrongOnce) Start(ctx context.Context, spec oracle.NodeSpec) (oracle.Node, error) {
	if !d.started.Swap(true) {
		return d.wrong.Start(ctx, spec)
	}
	return d.Driver.Start(ctx, spec)
}

// A fault counts as caught only by a case that fails with it again, and passes without it.
func TestSearch(t *testing.T) {
	const value = "$1\r\nx\r\n"
	var cases []*scenario.Case
	for _, key := range []string{"a", "b", "c"} {
		cases = append(cases, casetest.Parse(t, key+scenario.Ext, fmt.Sprintf("%s\nnode n\n----\nok\n\nn GET %s\n----\n$-1\n", casetest.RedirectHeader, key)))
	}
	wrongAt := func(commands ...string) oracle.Driver {
		answers := map[string]string{"GET A": "$-1\r\n", "GET B": "$-1\r\n", "GET C": "$-1\r\n"}
		for _, command := range commands {
			answers[command] = value
		}
		return faketest.New(answers)
	}
	for name, tc := range map[string]struct {
		clean, faulty oracle.Driver
		want          string
	}{
		"caught":                              {wrongAt(), wrongAt("GET C"), "c"},
		"missed":                              {wrongAt(), wrongAt(), ""},
		"the case fails without the fault":    {wrongAt("GET A"), wrongAt("GET A"), ""},
		"such a case does not end the search": {wrongAt("GET A"), wrongAt("GET A", "GET B"), "b"},
		"the failure does not come again":     {wrongAt(), &wrongOnce{Driver: wrongAt(), wrong: wrongAt("GET A", "GET B", "GET C")}, ""},
	} {
		rules, err := gate.New(gate.Options{})
		if err != nil {
			t.Fatal(err)
		}
		e := &engine{Cases: cases, gates: map[string]*gate.Gate{verdict.Strict: rules}, clean: tc.clean}
		var o faults.Outcome
		err = e.searchAll(t.Context(), &o, &faults.Fault{Scenario: "E003"}, subject{Driver: tc.faulty, realTime: true})
		if err != nil || o.Case != tc.want || tc.want == "" && o.Played < len(cases) {
			t.Errorf("%s: caught by %q after %d cases: %v", name, o.Case, o.Played, err)
		}
	}
}
