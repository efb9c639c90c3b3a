package answers

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/slotdiff/slotdiff/harness/observe/dataset"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

const dataSubject = "data"

// compareKey also compares a key that is about to expire, because both builds are read by a virtual clock.
func (p Pair) compareKey(place Place) (found []Difference, otherwise outcome.Outcome) {
	ofReference, ofTarget := p.Reference.Data[place.Actor], p.Target.Data[place.Actor]
	if ofReference == nil || ofTarget == nil || !p.failAlike() {
		return nil, outcome.AfterFailure
	}
	want, got := ofReference[place.Key], ofTarget[place.Key]
	about := fmt.Sprintf("%q on %s", place.Key, place.Actor)
	if typeOf(want) != typeOf(got) {
		class := "a key of another type"
		if got == nil {
			class = "a missing key"
		} else if want == nil {
			class = "an extra key"
		}
		return []Difference{{Kind: Data, Symptom: symptom(dataSubject, "%s", class), About: about, Want: typeOf(want), Got: typeOf(got)}}, ""
	}
	if want == nil || slices.Equal(want.Parts, got.Parts) {
		return nil, outcome.Equal
	}
	for _, part := range slices.Concat(want.Parts, got.Parts) {
		if w, g := valueOf(want, part.Aspect), valueOf(got, part.Aspect); w != g {
			found = append(found, Difference{
				Kind: Data, Part: part.Aspect, Symptom: symptom(dataSubject, "the %s of a %s", part.Aspect, want.Type),
				About: "the " + part.Aspect + " of " + about, Want: w, Got: g,
			})
		}
	}
	return found, outcome.Equal
}

func typeOf(k *dataset.Key) string {
	switch {
	case k == nil:
		return "no such key"
	case k.Type == "" || k.Type == "none":
		return "a key that cannot be read"
	}
	return "a " + k.Type
}

// valueOf joins the values of an aspect, which a stream has once for each group.
func valueOf(k *dataset.Key, aspect string) string {
	var values []byte
	for _, part := range k.Parts {
		if part.Aspect == aspect {
			values = strconv.AppendQuote(append(values, ' '), part.Value)
		}
	}
	if values == nil {
		return nothing
	}
	return string(values[1:])
}
