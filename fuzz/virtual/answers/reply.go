package answers

import (
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/answer/mask"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// nothing is displayed for a side that has no value.
const nothing = "nothing"

// compareReplies compares the last reply of each side, because a step that waits repeats its request. One side may have none.
func (p Pair) compareReplies(wanted, received []Answer) (found []Difference, otherwise outcome.Outcome) {
	if wanted == nil || received == nil {
		d := compareArrivals(wanted, received)
		d.Since = slices.Concat(wanted, received)[0].At
		return []Difference{d}, ""
	}
	want, got := wanted[len(wanted)-1], received[len(received)-1]
	found, otherwise = p.compareTexts(want, got)
	if len(found) == 0 && want.At != got.At {
		found = []Difference{compareArrivals([]Answer{want}, []Answer{got})}
	}
	for i := range found {
		found[i].Since, found[i].Until = min(want.At, got.At), max(want.At, got.At)
	}
	return found, otherwise
}

func compareArrivals(want, got []Answer) Difference {
	when := func(replies []Answer) string {
		if replies == nil {
			return "never"
		}
		return fmt.Sprint("at step ", replies[0].At)
	}
	class := "later"
	if want == nil || got != nil && got[0].At < want[0].At {
		class = "earlier"
	}
	about := "the reply to " + slices.Concat(want, got)[0].Command
	return Difference{Kind: Timing, Part: "arrival", Symptom: symptom("a reply", "%s", class), About: about, Want: when(want), Got: when(got)}
}

func (p Pair) compareTexts(want, got Answer) (found []Difference, otherwise outcome.Outcome) {
	if p.Reference.Unpaired[want.Actor] && want.Text[0] == got.Text[0] { // nothing says which masks apply
		return nil, outcome.AfterFailure
	}
	if infoHead.MatchString(want.Text) { // a script may return it
		want.Command, got.Command = "INFO", "INFO"
	}
	if w, g := infoFields(want), infoFields(got); w != nil && g != nil && want.Text[0] == got.Text[0] {
		found = compareFields(want.Command, w, g)
	} else {
		w, g := p.Reference.lines(want), p.Target.lines(got)
		if p.Added.InListing(want.Command, w, g) != "" {
			return nil, outcome.ReferenceLacks
		}
		for _, part := range cause.Between(want.Command, w, g) {
			found = append(found, differencesIn(want.Command, &part)...)
		}
	}
	if found = append(found, p.compareTimed(want, got)...); found == nil {
		return nil, outcome.Masked
	}
	return slices.DeleteFunc(found, p.isAllowed), outcome.Added
}

func (p Pair) isAllowed(d Difference) bool {
	name, isExtra := strings.CutPrefix(d.Symptom.Got, causekey.ExtraFields)
	return isExtra && slices.Contains(p.Added.Fields, name)
}

// lines returns the masked text form of an answer. Any reply may quote a CLIENT INFO line; the masks for that command find such lines themselves.
func (t *Transcript) lines(a Answer) []string {
	text := resp.Quote([]byte(a.Text))
	if v, _, err := resp.ParseLimited([]byte(a.Text), resp.NoLimits()); err == nil {
		text = resp.Text(v)
	}
	for id, name := range t.Names {
		text = strings.ReplaceAll(text, id, name)
	}
	lines, _ := mask.Apply(mask.Context{Kind: a.Command}, strings.Split(strings.TrimSuffix(text, "\n"), "\n"))
	lines = mask.ApplyAllocator(a.Command, lines)
	if strings.Contains(text, " laddr=") {
		lines, _ = mask.Apply(mask.Context{Kind: "CLIENT INFO"}, lines)
	}
	return lines
}

// differencesIn converts a divergent part of a reply to differences. Each field that only one side has is one of them.
func differencesIn(command string, part *causekey.Divergent) (found []Difference) {
	for _, name := range part.OneSided {
		found = append(found, oneSided(part.Key.Subject, name, strings.HasPrefix(part.Key.Got, causekey.ExtraFields)))
	}
	if found != nil {
		return found
	}
	d := Difference{Kind: Reply, Part: part.Path, Symptom: part.Key, Joined: part.Joined, About: command, Want: part.Want, Got: part.Got}
	if part.Named {
		d.Kind, d.About = Field, strings.TrimSpace(command+" "+part.Field)
	}
	return []Difference{d}
}

func oneSided(subject, name string, onTarget bool) Difference {
	d := Difference{Kind: Field, Part: name, About: subject + " " + name, Want: "present", Got: "missing"}
	d.Symptom = symptom(subject, "%s", causekey.LacksFields+name)
	if onTarget {
		d.Want, d.Got, d.Symptom.Got = d.Got, d.Want, causekey.ExtraFields+name
	}
	return d
}
