package triage

import (
	"time"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
)

// waits records how long each waiting step took, by its text. During reduction many waits are never satisfied, and shorter timeouts save
// time.
type waits map[string]time.Duration

// A step's timeout is waitFactor times what it took, and at least minWait.
const (
	minWait    = 1500 * time.Millisecond
	waitFactor = 3
)

func waitsOf(res *verdict.Result) waits {
	w := waits{}
	for i := range res.Steps {
		st := &res.Steps[i]
		for _, a := range []*verdict.Answer{st.Oracle, st.Target} {
			if a != nil && a.Fault == nil {
				w[st.Text] = max(w[st.Text], a.Duration)
			}
		}
	}
	return w
}

// limit shortens the within= of steps that were seen to need less.
func (w waits) limit(c *scenario.Case) *scenario.Case {
	out := c.Clone()
	for _, st := range out.Steps() {
		took, seen := w[st.Text()]
		value, ok := st.Option("within")
		if !seen || !ok {
			continue
		}
		text, _ := value.Literal()
		within, err := time.ParseDuration(text)
		if short := max(minWait, waitFactor*took).Round(time.Millisecond); err == nil && short < within {
			st.SetOption("within", short.String())
		}
	}
	return out
}
