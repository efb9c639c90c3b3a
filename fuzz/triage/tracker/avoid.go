package tracker

import (
	"cmp"

	"github.com/slotdiff/slotdiff/fuzz/input/avoid"
	"github.com/slotdiff/slotdiff/fuzz/input/subject"
)

// Avoidance returns the list that steers a fuzzer in all its turns. It is nil if c is.
func (c *Collection) Avoidance(fuzzer string) *avoid.List {
	if c == nil {
		return nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.avoidance == nil {
		c.avoidance = map[string]*avoid.List{}
	}
	c.avoidance[fuzzer] = cmp.Or(c.avoidance[fuzzer], new(avoid.List))
	return c.avoidance[fuzzer]
}

// Avoided returns what an episode of a fuzzer of cases leaves out: the last input in the trigger of each stored bug that the target still
// has, unless the fuzzer cannot do without it. c may be nil.
func (c *Collection) Avoided(fuzzer string, seed uint64) (inputs []string) {
	if c == nil {
		return nil
	}
	for _, b := range c.snapshot(func(e *entry) bool { return e.Fuzzer == fuzzer && e.wasStored() && e.present == Yes }) {
		if len(b.Trigger) > 0 {
			inputs = append(inputs, b.Trigger[len(b.Trigger)-1])
		}
	}
	return c.Avoidance(fuzzer).DrawAll(seed, subject.Avoidable(inputs))
}
