package lru

import (
	"slices"
	"testing"
)

func TestCache(t *testing.T) {
	var removed []int
	c := New[string](2, func(v int) { removed = append(removed, v) })
	c.Add("a", 1)
	c.Add("b", 2)
	c.Get("a")
	c.Add("c", 3)
	c.Add("a", 4)
	if _, ok := c.Get("b"); ok || !slices.Equal(removed, []int{2, 1}) || !slices.Equal(c.Values(), []int{3, 4}) {
		t.Errorf("it has removed %v and holds %v", removed, c.Values())
	}
}
