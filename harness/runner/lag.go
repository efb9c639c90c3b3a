package runner

import (
	"math/rand/v2"
	"time"
)

// lag makes a side late by chance, as a busy machine does: some steps begin late, what a puppet sends arrives late, and
// a step that waits ends the moment it may. It is the longest delay; zero is never late.
type lag time.Duration

// step is how late the next step begins. Three of four are in time.
func (l lag) step() time.Duration {
	if l <= 0 || rand.N(4) > 0 {
		return 0
	}
	return time.Duration(rand.N(l))
}

// packets is the minimum delay of a new puppet's packets. Commands that are on time overtake them.
func (l lag) packets() time.Duration {
	if l <= 0 {
		return 0
	}
	return time.Duration(rand.N(l)) / 8
}
