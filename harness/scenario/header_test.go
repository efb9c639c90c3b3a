package scenario

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slotdiff/slotdiff/harness/scenario/contract"
)

func TestHeaderIsOptional(t *testing.T) {
	const steps, key = "node   a\n----\n", "recorded: redis 8.6.3\n"
	for _, tc := range []struct{ before, after, title, reason string }{
		{"", key + "\n", "", contract.ReasonGeneral},
		{"# About.\n", "# About.\n\n" + key + "\n", "", contract.ReasonGeneral},
		{"# About.\n\n# set-up\n\n", "# About.\n\n" + key + "\n# set-up\n\n", "set-up", contract.ReasonGeneral},
		{"deadline: 1m\n\n", key + "deadline: 1m\n\n", "", contract.ReasonGeneral},
		{"recorded: redis 7.0.1\nsource: x\n\n", key + "source: x\n\n", "", contract.ReasonGeneral},
		{"scenario: FR-P2C-007-E003\n\n", "scenario: FR-P2C-007-E003\n" + key + "\n", "", "cluster.redirect_reply_contract_violation"},
	} {
		c := mustParse(t, tc.before+steps)
		again, err := c.Reparse()
		if err != nil || c.Reason() != tc.reason || c.Sections[0].Title != tc.title || again.Sections[0].Title != tc.title {
			t.Errorf("%q: reason %s, title %q, formatted:\n%s%v", tc.before, c.Reason(), c.Sections[0].Title, Format(c), err)
		}
		if got, err := SetRecorded("x.case", []byte(tc.before+steps), "redis 8.6.3"); string(got) != tc.after+steps {
			t.Errorf("%q: SetRecorded gives %q, %v", tc.before, got, err)
		}
	}
}

func TestHashAsArgument(t *testing.T) {
	hash := "#" + strings.Repeat("3c", 32)
	for line, want := range map[string]struct {
		words     string
		ambiguous bool
	}{
		"SORT l GET #":                 {"SORT l GET #", false},
		"sort l get # get w_*  # both": {"sort l get # get w_*", false},
		"ACL SETUSER u " + hash + " x": {"ACL SETUSER u " + hash + " x", false},
		"SET k #":                      {"SET k #", false},
		"GET foo    # slot 12182":      {"GET foo", false},
		"GET foo # slot #12182":        {"GET foo", true},
		"SET color #fff":               {"SET color", true},
	} {
		src := []byte("node a\n----\n\na " + line + "\n----\n")
		c := mustParse(t, string(src))
		if diff := cmp.Diff(Words(strings.Fields(want.words)...), c.Sections[0].Steps[1].Words); diff != "" {
			t.Errorf("%s: %s", line, diff)
		}
		if got := AmbiguousComments("x.case", src); (len(got) > 0) != want.ambiguous {
			t.Errorf("%s: warnings: %v", line, got)
		}
	}
}
