package execute

import (
	"sync"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/oracle"
)

// pacedNode records changes of its clock speed.
type pacedNode struct {
	oracle.Node
	mu    sync.Mutex
	paces []oracle.Pace
	fast  chan struct{} // receives an item each time the clock is accelerated
}

func (n *pacedNode) SetPace(p oracle.Pace) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.paces = append(n.paces, p)
	if p.Times > 1 {
		n.fast <- struct{}{}
	}
}

func TestFastClock(t *testing.T) {
	t.Parallel()
	a, b := &pacedNode{fast: make(chan struct{}, 9)}, &pacedNode{fast: make(chan struct{}, 9)}
	clock := &fastClock{speed: 10}
	if p := clock.now(); p != (oracle.Pace{}) {
		t.Errorf("at the beginning: %v", p)
	}
	clock.join(a)
	clock.join(b)

	clock.accelerate(time.Hour)() // the step did not wait
	if len(a.paces) != 0 {
		t.Errorf("a step that does not wait: %v", a.paces)
	}
	restore := clock.accelerate(time.Microsecond)
	<-a.fast
	<-b.fast
	restore()
	clock.accelerate(0)()
	if len(a.paces) != 4 {
		t.Fatalf("two waits: %v", a.paces)
	}
	shown := time.Time{}
	for i, p := range a.paces {
		if want := []int{10, 1, 10, 1}[i]; p.Times != want || p != b.paces[i] {
			t.Errorf("change %d: %v and %v, want %d times", i, p, b.paces[i], want)
		}
		if p.Shows.Before(shown) || p.Shows.Before(p.At) {
			t.Errorf("change %d: the clock shows %v, after %v", i, p.Shows, shown)
		}
		shown = p.Shows
	}
	if wait := a.paces[1]; wait.Shows.Sub(a.paces[0].Shows) != 10*wait.At.Sub(a.paces[0].At) {
		t.Errorf("ten times as fast: from %v to %v", a.paces[0], wait)
	}
	if p := clock.now(); p != a.paces[3] {
		t.Errorf("a node that starts now gets %v, the others have %v", p, a.paces[3])
	}
}
