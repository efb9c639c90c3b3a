//go:build slow

package lawtest

import (
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/app/setup/vocabulary"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/matrix"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/tests/faulty"
)

// Each kind of sheet for two builds shows a change that only it can see, and is silent about the row next to it.
func TestSheetsForTwoBuilds(t *testing.T) {
	t.Parallel()
	p := open(t, faulty.Server{}, faulty.Server{Swaps: map[string]string{
		"DEL": "UNLINK", "GETBIT": "BITPOS", "CLIENT UNBLOCK": "crash", "CLUSTER FORGET": "CLIENT SETNAME", "ZSCAN": "SSCAN", "ACL USERS": "ACL CAT",
		"PFCOUNT": "EXISTS",
	}})
	sheets, err := vocabulary.Sheets(t.Context(), [2]oracle.Driver{p.Oracle, p.Target}, 0)
	if err != nil {
		t.Fatal(err)
	}
	for _, tt := range []struct{ sheet, changed, same string }{
		{"sizes", "DEL", "MSET"},                      // the reply is the same, and what the replica receives is not
		{"topology", "GETBIT", "SET"},                 // both are redirected, and counted under other names
		{"paused", "PFCOUNT", "PFADD"},                // only one of them waits
		{"cursors", "ZSCAN", "SCAN"},                  // the order of the elements is random
		{"reports_other", "ACL USERS", "ACL GENPASS"}, // the types are the same, and the other row is noise
		{"alone_client_unblock", "CLIENT UNBLOCK", ""},
		{"admin_cluster_forget", "CLUSTER FORGET", ""},
		{"flushing_cluster_forget", "CLUSTER FORGET", ""},
		{"transfer", "GETBIT", "GET"},
	} {
		t.Run(tt.sheet, func(t *testing.T) {
			longtest.Rotate(t)
			t.Parallel()
			list, err := scenario.Select(sheets, []string{vocabulary.LivePrefix + tt.sheet})
			if err != nil {
				t.Fatal(err)
			}
			c := list[0].Clone()
			for i := range c.Sections {
				c.Sections[i].Steps = slices.DeleteFunc(c.Sections[i].Steps, func(st scenario.Step) bool {
					if !matrix.IsRow(&st) {
						return false
					}
					r, err := matrix.RowOf(&st)
					return err == nil && r.Name != tt.changed && r.Name != tt.same
				})
			}
			r := p.run(t, c)
			innocent := slices.ContainsFunc(r.blamed, func(step string) bool { return !strings.Contains(step, " row "+tt.changed+"\n") })
			if r.exit() != outcome.ExitDifferent || r.blamed == nil || innocent {
				t.Errorf("want only %s to be blamed: %s", tt.changed, r)
			}
		})
	}
}
