package topology

import (
	"fmt"
	"strings"
	"sync"
)

// Failures remembers which builds of a run have timed out, so that hundreds of cases need not wait for the same one. It is safe for
// concurrent use. A nil Failures remembers nothing.
type Failures struct {
	mu sync.Mutex
	// worked has the shapes that were ever built. timeouts counts the failures by cause and shape.
	worked   map[string]bool
	timeouts map[[2]string]int
}

// enoughTimeouts is how often builds of a shape must fail in one way before others are cut short.
const enoughTimeouts = 3

// shapes describes a topology twice: roughly, so that a server which cannot join two nodes is found out soon, and exactly.
func shapes(t Topology) [2]string {
	var exact strings.Builder
	replicas := false
	for _, n := range t {
		fmt.Fprintf(&exact, "%s>%s=%s;", n.Name, n.Master, n.Slots)
		replicas = replicas || n.Master != ""
	}
	return [2]string{fmt.Sprint(len(t) > 1, replicas), exact.String()}
}

// record applies a change to each shape of a topology.
func (f *Failures) record(t Topology, change func(shape string)) {
	if f == nil {
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.worked == nil {
		f.worked, f.timeouts = map[string]bool{}, map[[2]string]int{}
	}
	for _, shape := range shapes(t) {
		change(shape)
	}
}

func (f *Failures) built(t Topology) { f.record(t, func(shape string) { f.worked[shape] = true }) }

func (f *Failures) failed(cause string, t Topology) {
	f.record(t, func(shape string) { f.timeouts[[2]string{cause, shape}]++ })
}

// hopeless reports whether such a topology was never built, and has failed with this cause often enough.
func (f *Failures) hopeless(cause string, t Topology) (hopeless bool) {
	f.record(t, func(shape string) {
		hopeless = hopeless || !f.worked[shape] && f.timeouts[[2]string{cause, shape}] >= enoughTimeouts
	})
	return hopeless
}
