package evidence

import (
	"fmt"
	"slices"
)

// Episodes says how far a run has got with its share of the swarm's episodes, which are numbered from zero over all shards.
type Episodes struct {
	// It was to run those from First up to End, and has finished those before Next.
	First uint64 `json:"first"`
	Next  uint64 `json:"next"`
	End   uint64 `json:"end"`
}

// Shortfall is the sentence for [Summary].LeftOut. It is empty if no episode is left, or e is nil.
func (e *Episodes) Shortfall() string {
	if e == nil || e.Next == e.End {
		return ""
	}
	return fmt.Sprintf("fuzz swarm had time for only %d of its %d episodes; --rest-of runs the others.", e.Next-e.First, e.End-e.First)
}

// leftOut returns a shard's sentences, without the one about episodes that a newer run has taken on.
func (sh *shard) leftOut(newer []*shard) []string {
	own := sh.Episodes
	continues := func(o *shard) bool {
		return o.Episodes != nil && o.Episodes.First <= own.Next && o.Episodes.End == own.End
	}
	if own.Shortfall() == "" || !slices.ContainsFunc(newer, continues) {
		return sh.LeftOut
	}
	return slices.DeleteFunc(slices.Clone(sh.LeftOut), func(sentence string) bool { return sentence == own.Shortfall() })
}
