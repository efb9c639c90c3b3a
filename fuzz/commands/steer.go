package commands

import (
	"maps"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
)

// steering keeps streams away from the inherited crashes that end many of them. It spends no extra runs on finding the trigger. The trigger is
// among the commands that all the crashing streams executed, so each later stream leaves most of those commands out.
type steering struct {
	streams int
	crashes map[string]*inheritedCrash // by cause
}

type inheritedCrash struct {
	hits int
	// frequent is set once the crash has ended enough streams to be worth avoiding.
	frequent bool
	// suspects are the ids of the commands that may be its trigger, in order.
	suspects []uint16
}

const (
	// A crash is frequent once it has recurred, and has ended one stream in frequentShare.
	frequentShare = 4
	// fewSuspects is how many commands are left out for good, instead of being narrowed down by further crashes.
	fewSuspects = 2
)

// support returns what the stream of a seed may execute.
func (s *steering) support(all *cmdgen.Support, seed uint64) *cmdgen.Support {
	s.streams++
	if s.crashes == nil {
		return all
	}
	less, r := *all, rand.New(rand.NewPCG(seed, 3))
	less.Skipped = slices.Clone(all.Skipped)
	for _, cause := range slices.Sorted(maps.Keys(s.crashes)) {
		c := s.crashes[cause]
		for _, id := range c.suspects {
			if c.frequent && (len(c.suspects) <= fewSuspects || r.IntN(3) > 0) {
				less.Skipped[id] = true
			}
		}
	}
	return &less
}

// crashed narrows down the trigger of a crash by a stream that it has ended.
func (s *steering) crashed(cause string, sup *cmdgen.Support, sent []*cmdgen.Window) {
	executed := map[uint16]bool{}
	for _, w := range sent {
		for _, id := range w.IDs {
			if c := sup.Catalog.ByID(id); c != nil && c.Name != "set" && !sup.Skipped[id] { // every stream needs SET
				executed[id] = true
			}
		}
	}
	c := s.crashes[cause]
	if c == nil {
		c = &inheritedCrash{suspects: slices.Sorted(maps.Keys(executed))}
		if s.crashes == nil {
			s.crashes = map[string]*inheritedCrash{}
		}
		s.crashes[cause] = c
	}
	c.hits++
	c.frequent = c.frequent || c.hits > 1 && c.hits*frequentShare >= s.streams
	c.suspects = slices.DeleteFunc(c.suspects, func(id uint16) bool { return !executed[id] })
}

// skipping returns what a stream may execute without some commands, such as "CLIENT KILL".
func skipping(all *cmdgen.Support, commands []string) *cmdgen.Support {
	if len(commands) == 0 {
		return all
	}
	less := *all
	less.Skipped = slices.Clone(all.Skipped)
	for _, name := range commands {
		if c := all.Catalog.Named(strings.Fields(name)); c != nil {
			less.Skipped[c.ID] = true
		}
	}
	return &less
}
