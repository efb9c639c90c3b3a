package quirks

import (
	_ "embed"
	"strings"
)

// Doc documents one form of term.
type Doc struct {
	Form    string // "rule=NAME,..."
	Holds   string // when it holds, as a clause
	Example string // a term of this form
}

// Docs lists every form of term. A line joins terms with " & "; all of them must hold.
func Docs() (docs []Doc) {
	for line := range strings.Lines(termTable) {
		if row := strings.Split(strings.TrimSpace(line), " | "); line[0] != '#' {
			docs = append(docs, Doc{row[0], row[1], row[2]})
		}
	}
	return docs
}

//go:embed terms.txt
var termTable string
