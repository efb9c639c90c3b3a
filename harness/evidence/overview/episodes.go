package overview

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// These begin the names of the results that a fuzzer adds to a run. Cases have "bus/" already.
const (
	SwarmResults = "swarm/"
	BusResults   = "packets/"
)

// Episodes says how far a run has got with its share of a fuzzer's episodes, which are numbered from zero over all shards.
type Episodes struct {
	// Fuzzer is empty for the swarm.
	Fuzzer string `json:"fuzzer,omitempty"`
	// It was to run those from First up to End, and has finished those before Next.
	First uint64 `json:"first"`
	Next  uint64 `json:"next"`
	End   uint64 `json:"end"`
	// Later has the episodes after Next that are finished too, in order.
	Later []uint64 `json:"later,omitempty"`
	// TakenOver has the episodes from First on that an earlier run has finished, and that this run leaves out.
	TakenOver []uint64 `json:"taken_over,omitempty"`
}

// Finish notes that the episode n has its verdict.
func (e *Episodes) Finish(n uint64) {
	if at, found := slices.BinarySearch(e.Later, n); !found && n >= e.Next {
		e.Later = slices.Insert(e.Later, at, n)
	}
	for len(e.Later) > 0 && e.Later[0] == e.Next {
		e.Next, e.Later = e.Next+1, e.Later[1:]
	}
}

// Finished counts the episodes that the run has finished itself.
func (e *Episodes) Finished() int { return int(e.Next-e.First) + len(e.Later) - len(e.TakenOver) }

// Continues reports whether a run does all the episodes that an earlier one has left.
func (e *Episodes) Continues(earlier *Episodes) bool {
	isLeft := func(n uint64) bool { return n >= earlier.Next && !slices.Contains(earlier.Later, n) }
	return e.First <= earlier.Next && e.End == earlier.End && !slices.ContainsFunc(e.TakenOver, isLeft)
}

// Shortfall is the sentence about those that are left. It is empty if there are none, or e is nil.
func (e *Episodes) Shortfall() string {
	if e == nil || e.Next == e.End {
		return ""
	}
	return fmt.Sprintf("fuzz %s had time for only %d of its %d episodes; --rest-of runs the others.",
		cmp.Or(e.Fuzzer, "swarm"), e.Finished(), int(e.End-e.First)-len(e.TakenOver))
}

// IsOfFuzzer reports whether the name of a result is that of a fuzzer in a gate.
func IsOfFuzzer(name string) bool {
	return strings.HasPrefix(name, SwarmResults) || strings.HasPrefix(name, BusResults)
}
