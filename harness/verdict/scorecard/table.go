// Package scorecard arranges the scores of commands as a compatibility table. The runner decides which answers count, and package report
// formats the table.
package scorecard

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/slotdiff/slotdiff/fixtures/commands"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

// Status sums up a command.
type Status string

// These are the statuses.
const (
	Same     Status = "same"
	Differs  Status = "differs"
	Missing  Status = "missing"
	Untested Status = "untested"
)

// Row is a command of the table.
type Row struct {
	Name string
	outcome.Score
}

// Status returns that of the command.
func (r Row) Status() Status {
	switch {
	case r.Unknown && !r.Executed:
		return Missing
	case r.Different > 0:
		return Differs
	case r.Same > 0:
		return Same
	}
	return Untested
}

// Group is a group of COMMAND DOCS, such as "string".
type Group struct {
	Name string
	outcome.Score
	Rows []Row
}

// With returns the names of the commands that have a status.
func (g Group) With(s Status) (names []string) {
	for _, r := range g.Rows {
		if r.Status() == s {
			names = append(names, r.Name)
		}
	}
	return names
}

// groups has the group of each of Redis's commands and subcommands.
var groups = sync.OnceValue(func() map[string]string {
	byName := map[string]string{}
	for _, doc := range commands.Docs() {
		byName[strings.ToUpper(strings.Replace(doc.Name, "|", " ", 1))] = doc.Group
	}
	for name := range byName {
		if container, _, isSub := strings.Cut(name, " "); isSub && container != "COMMAND" { // no other does anything by itself
			delete(byName, container)
		}
	}
	return byName
})

// RowOf returns the row that counts a command, such as DEBUG for DEBUG SLEEP. If Redis has none, it returns the command and false.
func RowOf(command string) (name string, ofRedis bool) {
	first, _, _ := strings.Cut(command, " ")
	for _, name := range []string{command, first} {
		if groups()[name] != "" {
			return name, true
		}
	}
	return command, false
}

func groupOf(row string) string {
	if IsDispatchRow(row) {
		return dispatchGroup
	}
	return cmp.Or(groups()[row], "other")
}

// Table returns every command of Redis, and any other that has answers, by group and as a whole. Groups and rows are sorted by name.
// The whole has the answers of all rows, but lists only those of commands.
func Table(a outcome.Answers) (byGroup []Group, all Group) {
	names := slices.AppendSeq(slices.Collect(maps.Keys(groups())), maps.Keys(a))
	slices.SortFunc(names, func(a, b string) int { return cmp.Or(cmp.Compare(groupOf(a), groupOf(b)), cmp.Compare(a, b)) })
	all.Name = "all"
	for _, name := range slices.Compact(names) {
		if n := len(byGroup); n == 0 || byGroup[n-1].Name != groupOf(name) {
			byGroup = append(byGroup, Group{Name: groupOf(name)})
		}
		g, row := &byGroup[len(byGroup)-1], Row{name, a[name]}
		g.Score, g.Rows, all.Score = g.Plus(row.Score), append(g.Rows, row), all.Plus(row.Score)
		if g.Name != dispatchGroup {
			all.Rows = append(all.Rows, row)
		}
	}
	return byGroup, all
}
