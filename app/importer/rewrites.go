package importer

import (
	"github.com/slotdiff/slotdiff/app/importer/session"
	"github.com/slotdiff/slotdiff/harness/scenario"
)

// noteRewrites adds a note for each argument that the case spells differently from the input. words is the command as the case has it. named is the
// command with only the ids and addresses of nodes replaced by names; all those replacements share one note. The notes go into the case, so they do
// not quote the input.
func (b *builder) noteRewrites(a *session.Action, named, words []scenario.Word) {
	hasName := false
	for i, arg := range a.Args {
		switch word := words[i].String(); {
		case word == scenario.Lit(arg).String():
		case word == named[i].String():
			hasName = true
		case i == 0:
			b.Note(a.Where, "the name of the command was changed to upper case")
		default:
			b.Note(a.Where, "argument %d of %.40s became %s, so that no server dials another machine or port", i, a.Name(), word)
		}
	}
	if hasName {
		b.Note(a.Where, "the id or the address of a node became its name in the case")
	}
}
