package inquiry

import (
	"context"
	"testing"

	"github.com/slotdiff/slotdiff/internal/harness/failure"
	"github.com/slotdiff/slotdiff/internal/harness/judge"
	"github.com/slotdiff/slotdiff/internal/harness/outcome"
	"github.com/slotdiff/slotdiff/oracle"
)

func TestRulings(t *testing.T) {
	var lives failure.Signature
	crash := func(key string) failure.Signature { return failure.Exit(&oracle.ExitError{Cause: key}) }
	here, there := crash("in f"), crash("in g")
	for _, tc := range []struct {
		what string
		// The other side fails as its list says, and then as the last entry.
		other       []failure.Signature
		comesAgain  bool
		elsewhere   bool
		ofReference bool
		want        outcome.Outcome
		asked       int
	}{
		{what: "both crash", other: []failure.Signature{crash("in f")}, comesAgain: true, want: outcome.InheritedUnsafe, asked: 1},
		{what: "only the target", other: []failure.Signature{lives}, comesAgain: true, asked: 3},
		{what: "each in its own place", other: []failure.Signature{there}, comesAgain: true, asked: 3},
		{what: "the same crash on another input", other: []failure.Signature{lives}, comesAgain: true, elsewhere: true, asked: 3},
		{what: "once, and never on the reference", other: []failure.Signature{lives}, asked: 21},
		{what: "a rare crash of both", other: []failure.Signature{lives, lives, lives, lives, here}, want: outcome.InheritedUnsafe, asked: 6},
		{what: "a place that moves", other: []failure.Signature{there}, want: outcome.InheritedUnsafe, asked: 3},
		{what: "now a crash and now a hang", other: []failure.Signature{failure.Hang}, want: outcome.InheritedUnsafe, asked: 3},
		{what: "or garbage", other: []failure.Signature{failure.Invariant("PING: resp: offset N")}, want: outcome.InheritedUnsafe, asked: 3},
		{what: "a broken invariant is no crash", other: []failure.Signature{failure.Invariant("x")}, asked: 21},
		{what: "a race that no input causes", other: []failure.Signature{lives}, elsewhere: true, want: outcome.InheritedUnsafe, asked: 21},
		{what: "only the reference", other: []failure.Signature{lives}, comesAgain: true, ofReference: true, want: outcome.Fixed, asked: 3},
	} {
		asked := 0
		q := Inquiry{Seen: here, Elsewhere: func(failure.Signature) bool { return tc.elsewhere }, Other: func(context.Context) failure.Signature {
			asked++
			return tc.other[min(asked, len(tc.other))-1]
		}}
		_, got := q.Confirm(t.Context(), judge.Trial{
			Class: judge.Fatal, OfReference: tc.ofReference, Runs: 3, Seen: judge.Run{Hit: true},
			Rerun: func(context.Context) judge.Run { return judge.Run{Hit: tc.comesAgain} },
		})
		if got != tc.want || asked != tc.asked {
			t.Errorf("%s: %q after %d runs, want %q after %d", tc.what, got, asked, tc.want, tc.asked)
		}
	}
}

func TestNoTimeToAsk(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	q := Inquiry{Seen: failure.Hang, Other: func(context.Context) failure.Signature {
		cancel()
		return ""
	}}
	if _, got := q.Confirm(ctx, judge.Trial{Class: judge.Fatal, Runs: 3}); got != outcome.Unasked {
		t.Errorf("the ruling is %q", got)
	}
}
