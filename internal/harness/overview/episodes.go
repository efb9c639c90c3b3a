package overview

import "fmt"

// Episodes says how far a run has got with its share of the swarm's episodes, which are numbered from zero over all shards.
type Episodes struct {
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
	return fmt.Sprintf("fuzz swarm had time for only %d of its %d episodes; --rest-of runs the others.", e.Next-e.First, e.End-e.First)
}
