package rounds

import (
	"context"
	"errors"
	"fmt"
	"testing"
)

func TestSidesTakeTurnsUnlessOrdered(t *testing.T) {
	calls := 0
	count := func(int, int) (int, error) { calls++; return calls, nil }
	got, err := Run(t.Context(), 2, Pair[int]{Measure: count}, Pair[int]{Measure: count, Ordered: true})
	if want := "[[[1 2] [6 5]] [[3 4] [7 8]]]"; err != nil || fmt.Sprint(got) != want {
		t.Errorf("got %v, %v, want %s", got, err, want)
	}
}

func TestRunEndsEarly(t *testing.T) {
	broken := errors.New("broken")
	if _, err := Run(t.Context(), 2, Pair[int]{Measure: func(int, int) (int, error) { return 0, broken }}); !errors.Is(err, broken) {
		t.Errorf("after an error: %v", err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	if _, err := Run(ctx, 2, Pair[int]{Measure: func(int, int) (int, error) { cancel(); return 0, nil }}); !errors.Is(err, context.Canceled) {
		t.Errorf("after the context has ended: %v", err)
	}
}

func TestMedianAndInterval(t *testing.T) {
	var list []int
	for i := range 100 {
		list = append(list, i*37%100)
	}
	same := func(n int) int { return n }
	if low, high := Interval(list, same); low != 40 || high != 59 || Median(list, same) != 50 {
		t.Errorf("%d, from %d to %d", Median(list, same), low, high)
	}
}
