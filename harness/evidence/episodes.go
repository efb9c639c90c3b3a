package evidence

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/internal/harness/overview"
)

// episodes returns those of each fuzzer of a gate, in a fixed order. Any may be nil.
func (s *Summary) episodes() []*overview.Episodes {
	return []*overview.Episodes{s.Episodes, s.BusEpisodes}
}

// isOfFuzzer reports whether a result is that of such a fuzzer.
func isOfFuzzer(name string) bool {
	return strings.HasPrefix(name, overview.SwarmResults) || strings.HasPrefix(name, overview.BusResults)
}

// beginsElsewhere reports whether two runs have begun with different episodes of a fuzzer.
func (s *Summary) beginsElsewhere(other *Summary) bool {
	return !slices.EqualFunc(s.episodes(), other.episodes(), func(a, b *overview.Episodes) bool { return a == nil || b == nil || a.First == b.First })
}

// shortfalls returns the sentences about the episodes that a shard has left: those that a newer run has taken on, and the others.
func (sh *shard) shortfalls(newer []*shard) (continued, open []string) {
	for i, own := range sh.episodes() {
		continues := func(o *shard) bool {
			rest := o.episodes()[i]
			return rest != nil && rest.First <= own.Next && rest.End == own.End
		}
		switch sentence := own.Shortfall(); {
		case sentence == "":
		case slices.ContainsFunc(newer, continues):
			continued = append(continued, sentence)
		default:
			open = append(open, sentence)
		}
	}
	return continued, open
}

// isContinuedBy reports whether a shard has left episodes, and newer runs have taken all of them on.
func (sh *shard) isContinuedBy(newer []*shard) bool {
	continued, open := sh.shortfalls(newer)
	return continued != nil && open == nil
}

// leftOut returns a shard's sentences, without those about episodes that are taken on.
func (sh *shard) leftOut(newer []*shard) []string {
	continued, _ := sh.shortfalls(newer)
	return slices.DeleteFunc(slices.Clone(sh.LeftOut), func(sentence string) bool { return slices.Contains(continued, sentence) })
}
