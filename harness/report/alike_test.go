package report

import (
	"regexp"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/oracle"
)

// One fault that shows in many commands takes one line, and the commands are named.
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
	contains(t, strings.Join(strings.Fields(got), " "),
		"routing 2 a value, not -MOVED: GET, SET, DEL redirect/a, line 53 routing 2 -MOVED, not -ASK: GET, MGET redirect/c, line 53",
		"data 1 GET: nil, not bulk redirect/e, line 53 data 1 HGET: nil, not bulk", "missing 2 missing options: HGET, SET",
		"5 new differences, in 8 of 8 cases",
	)
	contains(t, string(must(Markdown(s))), "- `SET: +OK, not -MOVED` (", "- `DEL: integer, not -MOVED` (")
}

// The causes of one step share a block on the terminal. On the page each row shows its own field.
func TestCausesOfOneStep(t *testing.T) {
	s := sample()
	s.Cases, s.Causes = s.Cases[1:2], nil
	s.Cases[0].Causes = nil
	for _, part := range []string{"slot", "port"} {
		key := "divergence any redirect: " + part
		s.Cases[0].Causes = append(s.Cases[0].Causes, key)
		s.Causes = append(s.Causes, evidence.CauseEntry{
			Cause: key, Kind: "divergence", Title: "GET: wrong, not " + part, Count: 1, Case: s.Cases[0].Case, Line: 53,
		})
	}
	if got := printed(t, Text, Options{}, s); strings.Count(got, "\nCHANGED ") != 1 {
		t.Errorf("want one block:\n%s", got)
	}
	page := regexp.MustCompile(`<[^>]*>`).ReplaceAllString(string(must(HTML(upgraded(s)))), "")
	contains(t, page, "routing GETexpected slot got wrong", "routing GETexpected port got wrong")
}

// A fact of the snapshot that is the effect of a command is named in its entry, and hides no line of that command's answer.
func TestChangeInACommandAndTheSnapshot(t *testing.T) {
	const shards, fact = "divergence CLUSTER SHARDS: array of another value", "divergence snapshot: shard"
	s := &evidence.Summary{Live: true, Oracle: new(oracle.Identity), Target: new(oracle.Identity)}
	s.Causes = []evidence.CauseEntry{{Cause: shards}, {Cause: fact}}
	s.Cases = []evidence.CaseEntry{{
		Differences: []verdict.Cause{{Key: shards, Title: "more shards", Line: 2}, {Key: fact, Title: "other members", Origin: 2}},
		Phases: []evidence.Phase{{
			Passed: []evidence.Brief{{Line: 1, Text: "node a", Input: "aa :0@0 myself,master - 0 0 1 connected"}},
			Bad:    []evidence.StepEntry{{Line: 2, Text: "a CLUSTER SHARDS", Target: &evidence.AnswerEntry{Lines: []string{"two words"}}}},
		}},
	}}
	contains(t, string(must(Markdown(s))), "1 change,", "+ two words", "- `other members`")
	contains(t, string(must(HTML(upgraded(s)))), "<li>as an effect, other members")
	contains(t, findings(s)[0].summary(), "more shards; also snapshot")
}
