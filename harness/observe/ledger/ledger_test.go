package ledger

import (
	"strings"
	"testing"
)

const two = `{"seq":1,"unsafe":["name"],"action":"A1","classes":["MetadataSanitization"]}
{"seq":2,"unsafe":["epoch-overflow"],"action":"A1","classes":["ResourceClamp"]}
`

const said = "1:M * hardened mode, decision 1: A1 for [name]\n1:M * hardened mode, decision 2: A1 for [epoch-overflow]\n"

// Any missing record is detected. A ledger that spans a restart of the node is complete.
func TestCheckComplete(t *testing.T) {
	lines := strings.SplitAfter(strings.TrimSuffix(two, "\n"), "\n")
	for _, tc := range []struct{ text, log, want string }{
		{two, said, ""},
		{two, "", ""}, // the log may have fewer decisions
		{"", "", ""},
		{two + two, said + said, ""},
		{lines[1], said, "no record of decision 1"},
		{lines[0], said, "no record of decision 2, which the log has"},
		{lines[0] + two, said + said, "which the log has"},
		{"", said, "no record of decision 1"},
	} {
		records, err := Parse([]byte(tc.text))
		if err != nil {
			t.Fatal(err)
		}
		err = CheckComplete(records, tc.log)
		if err == nil && tc.want != "" || err != nil && (tc.want == "" || !strings.Contains(err.Error(), tc.want)) {
			t.Errorf("%q beside %q: %v, want %q", tc.text, tc.log, err, tc.want)
		}
	}
	if _, err := Parse([]byte(two + "{")); err == nil || !strings.Contains(err.Error(), "hardened.jsonl:3: ") {
		t.Errorf("a torn line: %v", err)
	}
}

// Only an allowlisted defense justifies a difference.
func TestDefends(t *testing.T) {
	for _, tc := range []struct {
		r    Record
		want bool
	}{
		{Record{Action: "A1", Classes: []string{"ResourceClamp"}}, true},
		{Record{Action: "A1", Classes: []string{"ResourceClamp", "Guesswork"}}, false},
		{Record{Action: "A1"}, false},
		{Record{Action: "A2", Classes: []string{"ResourceClamp"}}, false},
	} {
		if got := tc.r.Defends(); got != tc.want {
			t.Errorf("%+v: %v", tc.r, got)
		}
	}
}
