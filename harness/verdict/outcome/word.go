package outcome

import (
	"fmt"
	"strings"
)

// Word is what people read in place of an outcome. It has no bearing on the exit code.
type Word string

// The words. [Word.Meaning] explains each.
const (
	WordSame        Word = "same"
	WordChanged     Word = "changed"
	WordAccepted    Word = "accepted"
	WordInherited   Word = "inherited"
	WordFixed       Word = "fixed"
	WordUnclear     Word = "unclear"
	WordNotCompared Word = "not compared"
)

// Words lists every word, in the order in which reports count them.
func Words() []Word {
	return []Word{WordSame, WordChanged, WordAccepted, WordInherited, WordFixed, WordUnclear, WordNotCompared}
}

// Meaning explains a word, for the help and the manual.
func (w Word) Meaning() string {
	return map[Word]string{
		WordSame:        "the target behaves like the reference, or passes a check of its own",
		WordChanged:     "the target answers otherwise, crashes, hangs or breaks a check",
		WordAccepted:    "it differs, and a baseline, a flag or an open bug allows that",
		WordInherited:   "both servers fail in the same way",
		WordFixed:       "only the reference fails",
		WordUnclear:     "something went wrong, but it did not repeat, or the target may not be to blame",
		WordNotCompared: "it was left out, or not reached",
	}[w]
}

// Word returns what people read for an outcome.
func (o Outcome) Word() Word { return o.Rule().Word }

// ByWord counts cases or comparisons.
type ByWord map[Word]int

// String is "9 same, 3 accepted".
func (counts ByWord) String() string {
	var parts []string
	for _, w := range Words() {
		if counts[w] > 0 {
			parts = append(parts, fmt.Sprint(counts[w], " ", w))
		}
	}
	return strings.Join(parts, ", ")
}

// ByWord adds up the outcomes that share a word.
func (t Tally) ByWord() ByWord {
	counts := ByWord{}
	for o, n := range t {
		counts[o.Word()] += n
	}
	return counts
}

// NotReviewed follows the reason of a baseline's entry that is still marked new.
const NotReviewed = " (not reviewed)"
