package excusetest

import (
	"fmt"
	"sync"
	"testing"

	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
)

// Once wraps the function run of [Cross], so that each combination of test set-up, kind of reference and fault runs only once, even if several
// rows share it. Set-ups that print alike count as one.
func Once[Scene any](run func(*testing.T, Scene, refkind.Kind, Fault) Result) func(*testing.T, Scene, refkind.Kind, Fault) Result {
	type cell struct {
		sync.Mutex
		result *Result
	}
	var cells sync.Map
	return func(t *testing.T, s Scene, kind refkind.Kind, fault Fault) Result {
		t.Helper()
		entry, _ := cells.LoadOrStore(fmt.Sprintf("%+v %s %s", s, kind, fault), new(cell))
		c := entry.(*cell)
		c.Lock()
		defer c.Unlock()
		if c.result == nil {
			c.result = new(run(t, s, kind, fault))
		}
		return *c.result
	}
}
