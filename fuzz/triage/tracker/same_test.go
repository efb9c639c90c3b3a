package tracker

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
)

func inRow(row string, b *Bug) *Bug {
	b.Row = row
	return b
}

func TestSame(t *testing.T) {
	const stack, wrong = "crash in f", "invariant replicas differ in the value of a list"
	bug := func(s failure.Signature, inherited Answer, steps int, trigger ...string) *Bug {
		text := fmt.Append(nil, s, steps, trigger)
		return &Bug{Signature: s, Inherited: inherited, Kind: Trace, Text: text, Steps: steps, Trigger: trigger}
	}
	for name, row := range map[string]struct {
		known, found *Bug
		same         bool
	}{
		"a known stack":                      {bug(stack, No, 1, "GET"), bug(stack, No, 1, "TTL"), true},
		"a new stack":                        {bug(stack, No, 1, "GET"), bug("crash in g", No, 1, "GET"), false},
		"an old stack, only on the target":   {bug(stack, Yes, 1, "GET"), bug(stack, No, 1, "GET"), false},
		"the stack of a regression, on both": {bug(stack, No, 1, "GET"), bug(stack, Yes, 1, "TTL"), false},
		"no frames":                          {bug("crash signal 11", No, 1, "GET"), bug("crash signal 11", No, 1, "TTL"), false},
		"another type of key":                {bug(wrong, No, 1, "DEL"), bug("invariant replicas differ in the value of a set", No, 2, "DEL"), true},
		"another symptom":                    {bug(wrong, No, 1, "DEL"), bug("invariant replicas differ in the expiry time of a list", No, 2, "DEL"), false},
		"another command":                    {bug(wrong, No, 1, "DEL"), bug(wrong, No, 2, "UNLINK"), false},
		"another subcommand":                 {bug(wrong, No, 1, "XGROUP SETID"), bug(wrong, No, 2, "XGROUP CREATE MKSTREAM"), false},
		"another directive":                  {bug(wrong, No, 1, "rdbcompression"), bug(wrong, No, 2, "rdbchecksum"), false},
		"the same row":                       {inRow("a", bug(wrong, No, 1, "AUTH")), inRow("a", bug("invariant replies are missing", No, 2, "HELLO")), true},
		"the same row, with another stack":   {inRow("a", bug(stack, No, 1, "GET")), inRow("a", bug("crash in g", No, 1, "GET")), true},
		"another row":                        {inRow("a", bug(wrong, No, 1, "DEL")), inRow("b", bug(wrong, No, 2, "DEL")), false},
		"another row, with the same stack":   {inRow("a", bug(stack, No, 1, "GET")), inRow("b", bug(stack, No, 2, "GET")), false},
		"a row for only one":                 {bug(stack, No, 1, "GET"), inRow("b", bug(stack, No, 2, "TTL")), true},
		"another check":                      {bug(wrong, No, 1, "DEL"), bug("invariant replies are missing", No, 1, "DEL"), false},
		"a needless option":                  {bug(wrong, No, 1, "SET GET"), bug(wrong, No, 1, "SET"), true},
		"another option":                     {bug(wrong, No, 1, "SET GET"), bug(wrong, No, 1, "SET NX"), true},
		"more preparation":                   {bug(wrong, No, 1, "DEL"), bug(wrong, No, 2, "MULTI", "DEL"), true},
		"only one is reduced":                {bug(wrong, No, 0), bug(wrong, No, 99), false},
		"missed while neither is reduced":    {bug(wrong, No, 98), bug(wrong, No, 99), true},
	} {
		if Same(row.known, row.found) != row.same {
			t.Errorf("%s: want %v", name, row.same)
		}
	}
}

func TestSchedulesThatWereStoredUnderFormerNames(t *testing.T) {
	for former, tc := range map[string]struct {
		now    *record.Violation
		effect string
	}{
		"placement: a node keeps a key of a slot that it does not own": {record.Violated(record.Placement, record.MisplacedKey, ""), "broken check"},
		"votes: a master votes twice in one epoch":                     {record.Violated(record.Votes, "a master votes twice in one epoch", ""), "broken check"},
		"hang: a node stops answering":                                 {record.Violated(record.Hang, record.NoAnswer, ""), "hang"},
	} {
		cause := string(tc.now.Check.Kind(false)) + " cluster "
		found := &Bug{Cause: cause + tc.now.Name(), Signature: tc.now.Signature(), Kind: Schedule, Text: []byte("another")}
		known := &Bug{Kind: Schedule}
		err := known.parseRecord("", []byte("bug 2\ncause: "+cause+former+"\nsignature: "+former))
		if err != nil || known.Signature != found.Signature || !Same(known, found) || !known.IsShownBy(found) || effects[found.effect()] != tc.effect {
			t.Errorf("%s is read as %q, %q, a %s: %v", former, known.Cause, known.Signature, effects[known.effect()], err)
		}
	}
}

func TestEveryVariantHasALineInTheNews(t *testing.T) {
	dir := t.TempDir()
	campaign(t, dir, "1", replayer{}, inRow("a", crashOn("GET")))
	c := load(t, dir, "2")
	c.Review(t.Context(), replayer{"GET"})
	c.File(inRow("a", crashOn("TTL")))
	if n := c.News(); n.Headline() != "0 new, 0 fixed, 1 open" || !slices.Equal(n.Joined, []string{"new variant of a: TTL"}) {
		t.Errorf("%s, %q", n.Headline(), n.Joined)
	}
}

// wrongData is a server on which a trace with one of some words breaks a check. A reduction leaves only that word.
type wrongData struct{ replayer }

func wrongAfter(steps ...string) *Bug {
	b := crashOn(steps...)
	b.Signature = "invariant replicas differ"
	return b
}

func (x wrongData) Show(ctx context.Context, b *Bug, attempt int) ([]*Bug, bool) {
	failures, _ := x.replayer.Show(ctx, b, attempt)
	for i, f := range failures {
		failures[i] = wrongAfter(f.Trigger...)
	}
	return failures, true
}

func (x wrongData) Shrink(ctx context.Context, b *Bug) *Bug {
	failures, _ := x.Show(ctx, b, 0)
	failures[0].Reduced = true
	return failures[0]
}

func TestLongBugIsAnnouncedAtOnceAndReducedLater(t *testing.T) {
	for guilty, want := range map[string]string{"TTL": "0 new, 0 fixed, 2 open", "GET": "0 new, 0 fixed, 1 open"} {
		dir, long := t.TempDir(), wrongAfter(append(strings.Fields(strings.Repeat("PING ", 20)), guilty)...)
		long.Trigger = nil
		if got := campaign(t, dir, "1", replayer{}, long, wrongAfter("GET")); got != "2 new, 0 fixed, 0 open" {
			t.Errorf("the first night: %s", got)
		}
		c, target := load(t, dir, "2"), wrongData{replayer{"GET", "TTL"}}
		c.Review(t.Context(), target)
		c.Reduce(t.Context(), target, time.Hour)
		if got := c.News().Headline(); got != want || len(Folders(dir)) != 2 || c.Reported() != nil {
			t.Errorf("%s is guilty: %s in %v", guilty, got, Folders(dir))
		}
		if kept := load(t, dir, "3").Unfixed(Trace); len(kept) != 2 {
			t.Errorf("%s is guilty: %d reproducers are left", guilty, len(kept))
		}
	}
}
