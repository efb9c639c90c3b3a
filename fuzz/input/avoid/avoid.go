// Package avoid steers a search away from known bugs that it hits often.
//
// Invariant: it only makes a trigger rarer, and never removes it from all episodes, because a new bug may need the same command.
package avoid

import (
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"

	"github.com/slotdiff/slotdiff/internal/safetext"
)

// HeldAs is the reason under which a campaign counts what it leaves out for a known bug.
const HeldAs = "failed-before"

const (
	// One episode in keptEvery avoids nothing.
	keptEvery = 4
	// A bug is avoided while the search hits it in more than one in toleratedEvery episodes.
	toleratedEvery = 16
	// stream separates this random source from others with the same seed.
	stream = 0x61766f6964 // "avoid"
)

// Source says which commands and packets an episode of a fuzzer of cases leaves out.
type Source interface {
	Avoided(fuzzer string, seed uint64) []string
}

// List has the triggers that one fuzzer has met. The zero value is empty, and a nil list avoids nothing. It is safe for concurrent use.
type List struct {
	mu       sync.Mutex
	episodes int
	triggers []trigger
	avoided  map[string]bool
}

type trigger struct {
	features []string
	hits     int
}

// Hit records that an episode hit a bug whose trigger is the given set of features.
func (l *List) Hit(features ...string) {
	if l == nil || len(features) == 0 {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if at := slices.IndexFunc(l.triggers, func(t trigger) bool { return slices.Equal(t.features, features) }); at >= 0 {
		l.triggers[at].hits++
	} else {
		l.triggers = append(l.triggers, trigger{features, 1})
	}
}

// Draw counts an episode, and returns the features to omit from it: one from each frequently hit trigger that the episode contains. The seed chooses
// which, so that every feature is still tested together with the others.
func (l *List) Draw(seed uint64, has func(feature string) bool) (dropped []string) {
	if l == nil {
		return nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.episodes++
	r := sourceOf(seed)
	lacks := func(feature string) bool { return !has(feature) || slices.Contains(dropped, feature) }
	for _, t := range l.triggers {
		if r != nil && t.hits*toleratedEvery > l.episodes && !slices.ContainsFunc(t.features, lacks) {
			dropped = append(dropped, t.features[r.IntN(len(t.features))])
		}
	}
	return l.note(dropped)
}

// DrawAll is for a fuzzer whose episodes are so long that they would hit every open bug. It returns the inputs to omit: all of them or none,
// depending on the seed.
func (l *List) DrawAll(seed uint64, inputs []string) []string {
	if l == nil || sourceOf(seed) == nil {
		return nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.note(inputs)
}

// sourceOf returns nil for an episode that avoids nothing.
func sourceOf(seed uint64) *rand.Rand {
	if r := rand.New(rand.NewPCG(seed, stream)); r.IntN(keptEvery) != 0 {
		return r
	}
	return nil
}

// note requires l.mu.
func (l *List) note(dropped []string) []string {
	if l.avoided == nil {
		l.avoided = map[string]bool{}
	}
	for _, feature := range dropped {
		l.avoided[feature] = true
	}
	return dropped
}

// Avoided returns the features that were omitted from any episode, sorted.
func (l *List) Avoided() []string {
	if l == nil {
		return nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Sorted(maps.Keys(l.avoided))
}

// Describe formats the result of [List.Avoided] for a summary.
func Describe(avoided []string) string {
	const most = 400
	return "in some episodes, because of bugs that are documented or already found: " + safetext.Ellipsis(strings.Join(avoided, ", "), most)
}
