package runner

import (
	"sync"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/oracle"
)

func TestMaxSpeed(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		steps       string
		limit, want int
	}{
		{"node a\n----\nok\n", 8, 8},
		{"node a\n----\nok\n", 0, 1},
		{"node a cluster-node-timeout=15000\n----\nok\n\nnode b cluster-node-timeout=900\n----\nok\n", 8, 3},
		{"node a cluster-node-timeout=200\n----\nok\n", 8, 1},
		{"node a\n----\nok\n\na CONFIG SET cluster-node-timeout 1300\n----\n+OK\n", 8, 5},
		{"node a\n----\nok\n\npause a\n----\nok\n", 8, 1},
	} {
		c := parseCase(t, tc.steps)
		if got := maxSpeed(c, tc.limit); got != tc.want {
			t.Errorf("limit %d: pace %d, want %d of\n%s", tc.limit, got, tc.want, tc.steps)
		}
	}
}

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
