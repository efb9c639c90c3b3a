package planted

import (
	"strings"
	"testing"
)

func choose(t *testing.T, numbers ...int) {
	t.Cleanup(func() { Chosen, others = 0, nil })
	Chosen, others = parse(strings.TrimPrefix(Choose(numbers...)[0], Env+"="))
}

func TestAmong(t *testing.T) {
	for _, c := range []struct {
		chosen []int
		want   int
	}{{nil, 0}, {[]int{3}, 3}, {[]int{3, 9}, 3}, {[]int{1, 9, 4}, 4}, {[]int{4, 4}, 4}, {[]int{1, 9}, 0}} {
		choose(t, c.chosen...)
		if got := Among(3, 4); got != c.want {
			t.Errorf("with %v, Among(3, 4) = %d, want %d", c.chosen, got, c.want)
		}
	}
}

func TestTwoFaultsOfOneFunctionPanic(t *testing.T) {
	choose(t, 3, 4)
	defer func() {
		if recover() == nil {
			t.Error("Among ignores one of two selected faults")
		}
	}()
	Among(3, 4)
}
