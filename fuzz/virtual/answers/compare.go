package answers

import (
	"cmp"
	"maps"
	"slices"

	"github.com/slotdiff/slotdiff/harness/cause/addition"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

// Pair is a run of one input on each build.
type Pair struct {
	Reference, Target *Transcript
	// Added has the commands and directives that only the target has, and those of its new fields that the user allows.
	Added addition.Names
	// Request returns the words that a step has sent. It may be nil.
	Request func(step int) []string
	// Uncut is the reference's run without short reads and writes, if the pair has run with them. It may be nil.
	Uncut *Transcript
	// ofTwoSeeds is set if the runs have different seeds, and so never answer at the same instant.
	ofTwoSeeds bool
}

// failAlike reports whether both runs have broken the same checks, or none.
func (p Pair) failAlike() bool { return slices.Equal(p.Reference.Broken, p.Target.Broken) }

// reached returns the last step that is compared. Both runs have completed it, and it precedes the failure of a check that only one has broken,
// which the later answers would show a second time. A check at the end has no earlier step.
func (p Pair) reached() int {
	step := min(p.Reference.Reached, p.Target.Reached)
	if p.failAlike() || !p.Reference.LosesReplies && !p.Target.LosesReplies {
		return step
	}
	arrivesAlike := func(a, b Answer) bool { return a.At == b.At }
	for _, place := range p.places() {
		if place.Kind != Message && !slices.EqualFunc(p.Reference.at(place, step), p.Target.at(place, step), arrivesAlike) {
			step = min(step, place.Step-1)
		}
	}
	return step
}

// Compare returns the first difference of each symptom in each answer, the likeliest cause of the others first. It counts the other answers.
func (p Pair) Compare() (found []Difference, others outcome.Tally) {
	reached := p.reached()
	for _, place := range p.places() {
		all, otherwise := p.compareAt(place, reached)
		if len(all) == 0 {
			others.Add(otherwise, 1)
		}
		first := len(found)
		for _, d := range all {
			if !slices.ContainsFunc(found[first:], func(old Difference) bool { return old.Symptom == d.Symptom }) {
				found = append(found, d)
			}
		}
	}
	return byLikelyCause(found), others
}

// byLikelyCause sorts differences by kind and then by the step in which they begin. A client that is woken at another time before any reply differs
// comes first; see [Difference].Leads.
func byLikelyCause(found []Difference) []Difference {
	slices.SortStableFunc(found, func(a, b Difference) int {
		return cmp.Or(cmp.Compare(a.Kind, b.Kind), a.Since-b.Since, a.Until-b.Until)
	})
	at := slices.IndexFunc(found, func(d Difference) bool { return d.Kind == Timing })
	if at < 0 || found[0].Kind != Reply || found[at].Since >= found[0].Since {
		return found
	}
	woken := found[at]
	woken.Leads = true
	return slices.Insert(slices.Delete(found, at, at+1), 0, woken)
}

// At returns all differences in one answer.
func (p Pair) At(place Place) []Difference {
	found, _ := p.compareAt(place, p.reached())
	return found
}

// places returns the places of the answers in both runs, in a fixed order.
func (p Pair) places() (places []Place) {
	seen := map[Place]bool{}
	add := func(place Place) {
		if !seen[place] {
			seen[place], places = true, append(places, place)
		}
	}
	for _, t := range []*Transcript{p.Reference, p.Target} {
		for i := range t.all {
			add(t.all[i].Place)
		}
		for _, node := range slices.Sorted(maps.Keys(t.Data)) {
			for _, key := range slices.Sorted(maps.Keys(t.Data[node])) {
				add(Place{Kind: Data, Actor: node, Key: key})
			}
		}
	}
	return places
}

// compareAt also returns what the answer counts as if it has no difference.
func (p Pair) compareAt(place Place, reached int) (found []Difference, otherwise outcome.Outcome) {
	want, got := p.Reference.at(place, reached), p.Target.at(place, reached)
	switch {
	case place.Kind == Data:
		found, otherwise = p.compareKey(place)
	case want == nil && got == nil:
		return nil, outcome.AfterFailure
	case slices.Equal(want, got):
		return nil, outcome.Equal
	case place.Kind == Reply:
		found, otherwise = p.compareReplies(want, got)
	case place.Kind == Message:
		found, otherwise = p.compareMessages(place, want, got), outcome.Masked
	default:
		found = compareCloses(place, len(got) > len(want))
	}
	if found != nil && p.cutsMatter(place) {
		return nil, outcome.NotPromised
	}
	for i := range found {
		found[i].Place = place
		found[i].NewCommand = p.newCommandOf(&found[i])
	}
	return found, otherwise
}

// cutsMatter reports whether short reads and writes change the reference's own answer at a place. They can change the order in which commands of
// several clients run, and what a node says of its buffers. Where they fall depends on how a build reads and writes.
func (p Pair) cutsMatter(place Place) bool {
	return p.Uncut != nil && Pair{Reference: p.Uncut, Target: p.Reference, ofTwoSeeds: true}.At(place) != nil
}

// newCommandOf returns the command that a difference only shows to be new: the request names it, and the reference has answered with
// an error or a null.
func (p Pair) newCommandOf(d *Difference) string {
	isUnknown := isError(d.Want) || slices.Contains([]string{"$-1", "*-1", "_"}, d.Want)
	if p.Request == nil || d.Place.Kind != Reply || !isUnknown {
		return ""
	}
	return p.Added.CommandIn(p.Request(d.Place.Step))
}

func compareCloses(place Place, targetCloses bool) []Difference {
	d := Difference{Kind: Close, About: "the connection " + place.Actor, Want: "closed", Got: "open", Until: place.Step}
	if targetCloses {
		d.Want, d.Got = d.Got, d.Want
	}
	d.Symptom = symptom("a connection", "%s", d.Got)
	return []Difference{d}
}
