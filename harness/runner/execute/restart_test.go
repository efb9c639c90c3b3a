package execute

import (
	"context"
	"errors"
	"net/netip"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/oracle"
)

// A failed start is not cached. The next case that ends in this state tries again, and so does one that was waiting.
func TestProven(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var p Proofs
		refused := errors.New("refused")
		var mu sync.Mutex
		starts, results := 0, []error{refused, refused, nil}
		start := func() error {
			mu.Lock()
			defer mu.Unlock()
			starts++
			return results[starts-1]
		}
		errs := make(chan error, 5)
		for range cap(errs) {
			go func() { errs <- p.prove(t.Context(), nil, "state", start) }()
		}
		synctest.Wait()
		failed := 0
		for range cap(errs) {
			if err := <-errs; err != nil {
				failed++
			}
		}
		if starts != 3 || failed != 2 {
			t.Errorf("%d starts, %d failed; want 3, the last of them good for all others", starts, failed)
		}
		if err := p.prove(t.Context(), nil, "another", func() error { return refused }); !errors.Is(err, refused) {
			t.Errorf("another state: %v", err)
		}
	})
}

func TestOnlyALateStartIsExcused(t *testing.T) {
	for cause, isLate := range map[error]bool{context.DeadlineExceeded: true, oracle.ErrSilent: false} {
		failed, starts := &oracle.StartError{Addr: netip.MustParseAddrPort("127.0.0.1:1"), Cause: cause}, 0
		_, _ = StartAgain(t.Context(), func() (oracle.Node, error) { starts++; return nil, failed }, nil)
		if isRetried := starts > 1; isRetried != isLate {
			t.Errorf("%v: %d starts from a saved file", cause, starts)
		}
		_, err := new(side).failedStart(t.Context(), nil, "a", failed)
		if f, ok := errors.AsType[*faultError](err); !ok || f.Kind != verdict.FaultHang || f.Timing != isLate {
			t.Errorf("%v: the start of a case's node gives %#v", cause, err)
		}
	}
}

func TestShapeIgnoresOnlyNamesAndNumbers(t *testing.T) {
	want := shapeOf([]string{"$a.id myself,slave $p.id 1", "$p.id master - 2"})
	for text, same := range map[string]bool{
		"$a.id master - 7|$b.id myself,slave $a.id 30":     true,
		"$a.id myself,slave $a.id 1|$p.id master - 2":      false,
		"$a.id myself,slave $q.id 1|$p.id master - 2":      false,
		"$a.id myself,slave $p.id 1|$p.id master,fail - 2": false,
	} {
		if got := shapeOf(strings.Split(text, "|")); (got == want) != same {
			t.Errorf("%s has the shape %q, and the first file %q", text, got, want)
		}
	}
}
