package overview

import (
	"cmp"
	"fmt"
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
}

// Shortfall is the sentence about those that are left. It is empty if there are none, or e is nil.
func (e *Episodes) Shortfall() string {
	if e == nil || e.Next == e.End {
		return ""
	}
	return fmt.Sprintf("fuzz %s had time for only %d of its %d episodes; --rest-of runs the others.",
		cmp.Or(e.Fuzzer, "swarm"), e.Next-e.First, e.End-e.First)
}

// IsOfFuzzer reports whether the name of a result is that of a fuzzer in a gate.
func IsOfFuzzer(name string) bool {
	return strings.HasPrefix(name, SwarmResults) || strings.HasPrefix(name, BusResults)
}
