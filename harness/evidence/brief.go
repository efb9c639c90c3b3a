package evidence

import (
	"strings"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

// Brief summarizes a step that passed: its request and the first line of its answer.
type Brief struct {
	Line   int    `json:"line"`
	Text   string `json:"text"`
	Answer string `json:"answer"`
	// Input has the first further lines of the request, such as the gossip of a packet or the files of a node.
	Input string `json:"input,omitempty"`
}

// maxBrief is how many characters a line of a [Brief] has at most.
const maxBrief = 200

// maxInput is how many lines of its input a [Brief] keeps.
const maxInput = 20

// brief shortens a step to its first line, plus the query if the step polls, and the beginning of any other input.
func brief(s *verdict.Step) Brief {
	first, input, _ := strings.Cut(s.Text, "\n")
	b := Brief{Line: s.Line, Text: safetext.Ellipsis(first, maxBrief)}
	switch verb, _, _ := strings.Cut(first, " "); verb {
	case "wait", "hold", "agree":
		question, _, _ := strings.Cut(input, "\n")
		b.Text += "\n" + safetext.Ellipsis(question, maxBrief)
	default:
		lines := strings.SplitN(input, "\n", maxInput+1)
		if len(lines) > maxInput {
			lines[maxInput] = "…"
		}
		for i := range lines {
			lines[i] = safetext.Ellipsis(lines[i], maxBrief)
		}
		b.Input = strings.Join(lines, "\n")
	}
	for _, a := range []*verdict.Answer{s.Target, s.Oracle} {
		if a != nil && len(a.Lines) > 0 {
			b.Answer = safetext.Ellipsis(a.Lines[0], maxBrief)
			break
		}
	}
	return b
}

// about returns the first paragraph of the comment at the top of a case.
func about(caseText []byte) string {
	var lines []string
	for line := range strings.Lines(string(caseText)) {
		text, isComment := strings.CutPrefix(strings.TrimSpace(line), "#")
		text = strings.TrimSpace(text)
		if !isComment || text == "" {
			break
		}
		lines = append(lines, text)
	}
	return strings.Join(lines, " ")
}
