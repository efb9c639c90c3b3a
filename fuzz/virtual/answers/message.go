package answers

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/internal/lazyre"
)

var (
	messageHead = lazyre.New(`^(?:>\d+|\*[34])\r\n\$\d+\r\n([ps]?(?:message|subscribe|unsubscribe))\r\n|^>\d+\r\n\$\d+\r\n([\w-]+)\r\n`)
	monitorTime = lazyre.New(`^\+\d+\.\d{6} \[`)
)

// MessageName returns the first word of a message, such as "pmessage". It is empty for RESP that does not look like one.
func MessageName(text string) string {
	switch m := messageHead.FindStringSubmatch(text); {
	case m != nil:
		return m[1] + m[2]
	case monitorTime.MatchString(text):
		return "monitor"
	case strings.HasPrefix(text, ">"):
		return "push"
	}
	return ""
}

// compareMessages compares the unsolicited messages that a connection received during one step.
func (p Pair) compareMessages(place Place, wanted, received []Answer) []Difference {
	want, got := p.Reference.messages(wanted), p.Target.messages(received)
	if slices.Equal(want, got) {
		return nil
	}
	d := Difference{Kind: Message, About: "a message to " + place.Actor, Want: firstBeyond(want, got), Got: firstBeyond(got, want), Until: place.Step}
	class := "another text"
	switch {
	case d.Want == d.Got:
		class, d.Want, d.Got = "another order", strings.Join(want, "; "), strings.Join(got, "; ")
	case d.Want == nothing:
		class = "one too many"
	case d.Got == nothing:
		class = "one too few"
	}
	d.Symptom = symptom("messages", "%s", class)
	return []Difference{d}
}

// messages returns a line for each message. No mask applies to the reply to an unknown request, so only its type is compared.
func (t *Transcript) messages(received []Answer) (texts []string) {
	for _, a := range received {
		if MessageName(a.Text) == "" {
			texts = append(texts, "a reply of type "+a.Text[:1])
			continue
		}
		lines := t.lines(a)
		for i := range lines {
			lines[i] = strings.TrimSpace(lines[i])
		}
		texts = append(texts, monitorTime.ReplaceAllString(strings.Join(lines, " "), "+<time> ["))
	}
	return texts
}

// firstBeyond returns the smallest string that occurs more often in list than in other, or [nothing].
func firstBeyond(list, other []string) string {
	left := map[string]int{}
	for _, s := range other {
		left[s]++
	}
	for _, s := range slices.Sorted(slices.Values(list)) {
		if left[s]--; left[s] < 0 {
			return s
		}
	}
	return nothing
}
