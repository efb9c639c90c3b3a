package gate

import (
	"testing"

	"github.com/slotdiff/slotdiff/harness/verdict"
)

func TestNotRetried(t *testing.T) {
	failed := func(key string, again *verdict.Retries) *verdict.Result {
		return &verdict.Result{Verdict: verdict.Fail, Cause: key, Causes: []verdict.Cause{{Key: key}}, Again: again}
	}
	g := &Gate{opts: Options{Retries: 1}}
	got := g.notRetried([]*verdict.Result{failed("x", &verdict.Retries{Plays: 1, Came: 1}), failed("x", nil), failed("x", nil), failed("y", nil)})
	if want := "not retried: 2 cases whose cause was confirmed in another case, 1 case for lack of time"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
