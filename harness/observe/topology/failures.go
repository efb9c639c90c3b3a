package topology

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
)

// Failures remembers which builds of a run have timed out, so that hundreds of cases need not wait for the same one. It is safe for
// concurrent use. A nil Failures remembers nothing.
type Failures struct {
	worked   sync.Map // the shapes that were ever built
	timeouts sync.Map // *atomic.Int64 by cause and shape
}

// enoughTimeouts is how often builds of a shape must fail in one way before others are cut short.
const enoughTimeouts = 3

// shapes describes a topology twice: roughly, so that a server which cannot join two nodes is found out soon, and exactly.
func shapes(t Topology) []string {
	var exact strings.Builder
	replicas := false
	for _, n := range t {
		fmt.Fprintf(&exact, "%s>%s=%s;", n.Name, n.Master, n.Slots)
		replicas = replicas || n.Master != ""
	}
	return []string{fmt.Sprint(len(t) > 1, replicas), exact.String()}
}

func (f *Failures) built(t Topology) {
	if f == nil {
		return
	}
	for _, shape := range shapes(t) {
		f.worked.Store(shape, true)
	}
}

func (f *Failures) failed(cause string, t Topology) {
	if f == nil {
		return
	}
	for _, shape := range shapes(t) {
		f.count(cause, shape).Add(1)
	}
}

func (f *Failures) count(cause, shape string) *atomic.Int64 {
	n, _ := f.timeouts.LoadOrStore([2]string{cause, shape}, new(atomic.Int64))
	return n.(*atomic.Int64)
}

// hopeless reports whether such a topology was never built, and has failed with this cause often enough.
func (f *Failures) hopeless(cause string, t Topology) bool {
	return f != nil && slices.ContainsFunc(shapes(t), func(shape string) bool {
		_, worked := f.worked.Load(shape)
		return !worked && f.count(cause, shape).Load() >= enoughTimeouts
	})
}
