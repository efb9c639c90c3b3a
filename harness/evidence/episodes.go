package evidence

import (
	"slices"
)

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
