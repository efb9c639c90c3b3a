package execute

import (
	"math/rand/v2"
	"time"
)

// lag is the longest random delay of a side; zero means none. It imitates a busy machine: some steps start late, puppets' packets arrive
// late, and a wait ends as early as it can.
type lag time.Duration

// step returns the delay before the next step. Three steps in four have none.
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
