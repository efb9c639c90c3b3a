package live

import (
	"sync"

	"github.com/slotdiff/slotdiff/fuzz/input/record"
)

// Waivers are the policies that the reference was seen to break, and that are therefore not checked. A nil Waivers waives nothing.
type Waivers struct {
	keys sync.Map
}

// Add waives the policy of a violation.
func (w *Waivers) Add(v *record.Violation) {
	if w != nil {
		w.keys.Store(v.Name(), true)
	}
}

// Has reports whether a violation is of a waived policy.
func (w *Waivers) Has(v *record.Violation) bool {
	if w == nil {
		return false
	}
	_, waived := w.keys.Load(v.Name())
	return waived
}

// Keys returns the keys of the waived violations, in any order.
func (w *Waivers) Keys() (keys []string) {
	for key := range w.keys.Range {
		keys = append(keys, key.(string))
	}
	return keys
}
