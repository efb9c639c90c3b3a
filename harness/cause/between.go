package cause

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

// Between is [Parts] for two replies to a command that belongs to no case.
func Between(command string, want, got []string) []causekey.Divergent {
	return partsOfPieces(command, split(command, want, got, nil))
}

func partsOfPieces(command string, pieces []piece) (parts []causekey.Divergent) {
	for i := range pieces {
		p := &pieces[i]
		key := cmp.Or(p.joined, causekey.Parse(causekey.Key{Kind: causekey.Divergence, Subject: cmp.Or(p.subject, command), Got: p.class}.String()))
		part := causekey.Divergent{Key: key, Path: fmt.Sprint(p.path), Want: p.want, Got: p.got, Inner: len(p.path) > 1}
		name, isMember := strings.CutPrefix(p.class, "field ")
		switch {
		case key.OfFields() && p.want == noSuchFields:
			part.OneSided = strings.Split(p.got, ",")
		case key.OfFields():
			part.OneSided = strings.Split(p.want, ",")
		case p.subject == "" && len(p.path) == 1 && (isErrorLine(p.want) || isErrorLine(p.got)):
			part.Joined = key.String()
			if p.reworded != "" {
				part.Joined = causekey.Reworded(p.reworded)
			}
			part.Key.Want, part.Key.Got = sentenceOf(p.want), sentenceOf(p.got)
		case isMember && strings.HasSuffix(name, causekey.Another):
			part.Named, part.Field = true, strings.TrimSuffix(name, causekey.Another)
		default:
			part.Named = isMember || p.state
		}
		parts = append(append(parts, part), partsOfPieces(command, p.members)...)
	}
	return parts
}

func isErrorLine(line string) bool { return strings.HasPrefix(line, "-") }

// inKey keeps the words of a sentence apart from the separators of a key.
var inKey = strings.NewReplacer(", not ", " not ", " after ", " then ", ": ", " ")

// sentenceOf returns an error without its names and numbers, and the class of any other line.
func sentenceOf(line string) string {
	const most = 90 // two of them fit into a key
	if !isErrorLine(line) || lineClass(line) == causekey.UnknownCommand {
		return lineClass(line)
	}
	return strings.TrimSpace(safetext.Prefix(inKey.Replace(safetext.Fold(errorText(line))), most))
}

// Title is the line about two answers, or parts of them, that differ.
func Title(subject, got, want string) string { return title(subject, got, want) }
