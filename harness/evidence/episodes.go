package evidence

import (
	"slices"
)

// isContinuedBy reports whether a shard has left episodes of the swarm that a newer run has taken on.
func (sh *shard) isContinuedBy(newer []*shard) bool {
	own := sh.Episodes
	return own.Shortfall() != "" && slices.ContainsFunc(newer, func(o *shard) bool {
		return o.Episodes != nil && o.Episodes.First <= own.Next && o.Episodes.End == own.End
	})
}

// leftOut returns a shard's sentences, without the one about such episodes.
func (sh *shard) leftOut(newer []*shard) []string {
	if !sh.isContinuedBy(newer) {
		return sh.LeftOut
	}
	return slices.DeleteFunc(slices.Clone(sh.LeftOut), func(sentence string) bool { return sentence == sh.Episodes.Shortfall() })
}
