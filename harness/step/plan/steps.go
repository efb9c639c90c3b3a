package plan

import (
	"slices"
	"strings"
	"unicode"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/names"
	"github.com/slotdiff/slotdiff/harness/step/verb"
)

// viewOf returns the view of a node's state that a step reads, such as "nodes" for "snapshot a nodes", or "".
func viewOf(st *verb.Reading) verb.View {
	if q := verb.QuestionOf(st.Op); q != nil {
		return q.View
	}
	return ""
}

// views reports whether a step reads one of these views of a node's state.
func views(st *verb.Reading, wanted ...verb.View) bool { return slices.Contains(wanted, viewOf(st)) }

// sends reports whether a step sends one of these commands to a node. A name is as [verb.CommandName] gives it, or that of a container
// command, which stands for all its subcommands.
func sends(st *verb.Reading, commands ...string) bool {
	return slices.ContainsFunc(verb.Commands(st.Op), func(words []scenario.Word) bool {
		name := verb.CommandName(words)
		container, _, _ := strings.Cut(name, " ")
		return slices.Contains(commands, name) || slices.Contains(commands, container)
	})
}

// mentions reports whether a command of a step has one of these terms as its name or inside an argument. Arguments count because scripts, ACL rules
// and COMMAND name other commands there, and because CONFIG and INFO name the subject of a directive or a section there.
func mentions(st *verb.Reading, terms ...string) bool {
	return slices.ContainsFunc(slices.Concat(verb.Commands(st.Op)...), func(w scenario.Word) bool { return hasTerm(w.String(), terms) })
}

// hasTerm reports whether one of the upper-case terms is a whole word of an argument, ignoring letter case.
func hasTerm(argument string, terms []string) bool {
	separates := func(r rune) bool { return r != '_' && !unicode.IsLetter(r) && !unicode.IsDigit(r) }
	return slices.ContainsFunc(strings.FieldsFunc(strings.ToUpper(argument), separates), func(term string) bool { return slices.Contains(terms, term) })
}

// configured returns the redis.conf directives that a step starts a node with or gives to CONFIG SET.
func configured(st *verb.Reading) (directives []verb.Directive) {
	if op, starts := st.Op.(*verb.StartNode); starts {
		return op.Directives
	}
	for _, words := range verb.Commands(st.Op) {
		if verb.CommandName(words) != "CONFIG SET" {
			continue
		}
		for i := 2; i+1 < len(words); i += 2 {
			directives = append(directives, verb.Directive{Key: words[i].String(), Value: words[i+1]})
		}
	}
	return directives
}

// usesFreePort reports whether a step refers to an unused port, as with $a.freeport.
func usesFreePort(st *verb.Reading) bool {
	return slices.ContainsFunc(st.Step.Words, func(w scenario.Word) bool {
		return slices.ContainsFunc(w.Parts, func(p scenario.Part) bool { return names.IsFreePort(p.Ref) })
	})
}
