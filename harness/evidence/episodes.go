package evidence

import (
	"slices"

	"github.com/slotdiff/slotdiff/harness/evidence/overview"
)

// episodes returns those of each fuzzer of a gate, in a fixed order. Any may be nil.
func (s *Summary) episodes() []*overview.Episodes {
	return []*overview.Episodes{s.Episodes, s.BusEpisodes}
}

// beginsElsewhere reports whether two runs have begun with different episodes of a fuzzer.
func (s *Summary) beginsElsewhere(other *Summary) bool {
	return !slices.EqualFunc(s.episodes(), other.episodes(), func(a, b *overview.Episodes) bool {
		if a == nil || b == nil {
			return true
		}
		return a.First == b.First && slices.Equal(a.TakenOver, b.TakenOver)
	})
}

// shortfalls returns the sentences about the episodes that a shard has left: those that a newer run has taken on, and the others.
func (sh *shard) shortfalls(newer []*shard) (continued, open []string) {
	for i, own := range sh.episodes() {
		continues := func(o *shard) bool {
			rest := o.episodes()[i]
			return rest != nil && rest.Continues(own)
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

// lacksItsEnd reports whether a stopped shard has left episodes that no newer run has taken on, or does not say what it has left. The run
// that takes on its cases also answers for its episodes.
func (sh *shard) lacksItsEnd(newer []*shard) bool {
	continued, open := sh.shortfalls(newer)
	return len(sh.NotRun) == 0 && (open != nil || len(continued)+len(sh.Open) == 0)
}
