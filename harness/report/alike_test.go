package report

import (
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/evidence"
)

// One fault that shows in many commands takes one block, and the commands are named.
func TestOneFault(t *testing.T) {
	s := sample()
	fail := s.Cases[1]
	s.Cases, s.Causes = nil, nil
	add := func(name string, causes ...string) {
		c := fail
		c.Case, c.Causes = name, causes
		s.Cases = append(s.Cases, c)
		for _, key := range causes {
			s.Causes = append(s.Causes, evidence.CauseEntry{
				Cause: key, Kind: "divergence", Title: strings.TrimPrefix(key, "divergence "), Count: 1, Case: name, Line: 53,
			})
		}
	}
	add("redirect/a", "divergence GET: bulk, not -MOVED", "divergence SET: +OK, not -MOVED")
	add("redirect/b", "divergence DEL: integer, not -MOVED")
	add("redirect/c", "divergence GET: -MOVED, not -ASK")
	add("redirect/d", "divergence MGET: -MOVED, not -ASK")
	add("redirect/e", "divergence GET: nil, not bulk")
	add("redirect/f", "divergence HGET: nil, not bulk")
	add("redirect/g", "divergence HGET: -ERR syntax error, not bulk")
	add("redirect/h", "divergence SET: -ERR syntax error, not +OK")
	got := printed(t, Text, Options{}, s)
	_, end, _ := strings.Cut(got, "\n\n")
	contains(t, end,
		"FAIL GET: bulk, not -MOVED\n  also    SET, DEL\n  at      cases/redirect/a.case:53, the first of 2 cases\n",
		"FAIL GET: -MOVED, not -ASK\n  also    MGET\n  at      cases/redirect/c.case:53, the first of 2 cases\n",
		"6 new differences, in 8 of 8 cases\n",
	)
	if n := strings.Count(end, "\nFAIL ") + strings.Count(end[:5], "FAIL "); n != 6 {
		t.Errorf("%d blocks, want 6:\n%s", n, end)
	}
	contains(t, string(must(Markdown(s))), "The same in SET, DEL.")
}
