package evidence

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/slotdiff/slotdiff/fixtures/commands"
	"github.com/slotdiff/slotdiff/internal/base/lazyre"
	"github.com/slotdiff/slotdiff/internal/harness/causekey"
)

// This file joins the errors that have only changed their sentence.

// wordingMarks returns the marks of a reworded error: its edit, and also its command if the edit is confined to one data type.
func (h *Hit) wordingMarks(id string, all survey) []string {
	change, checks := rewording(h.Want, h.Got), h.checks()
	// An error that belongs to a changed check must not join that with the command's other changes.
	ofCheck := slices.ContainsFunc(checks[:], func(name string) bool { return name != "" && all.oneSided[name] })
	if change == "" || all.general[change] || ofCheck {
		return []string{cmp.Or(change, id)}
	}
	return []string{change, "the errors of " + h.info().Name}
}

// generalRewordings returns the edits that show in commands of several data types, or in one that has none.
func (s *Summary) generalRewordings() map[string]bool {
	general, first := map[string]bool{}, map[string]string{}
	for i := range s.Cases {
		for _, d := range s.Cases[i].Differences {
			if causekey.Parse(d.Cause).Subject != causekey.AnyError {
				continue
			}
			change, kind := rewording(d.Want, d.Got), d.dataType()
			first[change] = cmp.Or(first[change], kind)
			general[change] = general[change] || kind == "" || kind != first[change]
		}
	}
	return general
}

// commandInfo is the table of commands, by names such as "CONFIG SET".
var commandInfo = sync.OnceValue(func() map[string]commands.Info {
	byName := map[string]commands.Info{}
	for _, info := range commands.Table() {
		byName[strings.ToUpper(strings.Replace(info.Name, "|", " ", 1))] = info
	}
	return byName
})

func (d *Difference) info() commands.Info {
	return commandInfo()[causekey.Key{Subject: d.Subject}.Command()]
}

var dataTypes = []string{"@string", "@bitmap", "@hyperloglog", "@list", "@hash", "@set", "@sortedset", "@geo", "@stream"}

// dataType returns the ACL category of the data that a command works on, or "".
func (d *Difference) dataType() string {
	categories := d.info().Categories
	if i := slices.IndexFunc(categories, func(c string) bool { return slices.Contains(dataTypes, c) }); i >= 0 {
		return categories[i]
	}
	return ""
}

var quoted = lazyre.New(`'[^']*'`)

// rewording names the edit between two sentences. It is empty if only names and numbers differ. The place in a script, which ends the
// sentence, counts only if the rest is the same.
func rewording(want, got string) string {
	wantHead, _, _ := strings.Cut(want, " script: ")
	gotHead, _, _ := strings.Cut(got, " script: ")
	if wantHead != gotHead {
		want, got = wantHead, gotHead
	}
	fold := func(s string) string {
		return particular.ReplaceAllString(quoted.ReplaceAllString(strings.TrimPrefix(s, "-"), "''"), "N")
	}
	before, w, g := edit(fold(want), fold(got))
	switch {
	case len(w)+len(g) == 0:
		return ""
	case len(g) == 0 && strings.HasSuffix(before, ":"): // a label has lost its value, whatever that was
		return before
	}
	return fmt.Sprint(before, w, g)
}

// edit returns the words in which two lines differ, and the word before them.
func edit(want, got string) (before string, w, g []string) {
	w, g = strings.Fields(want), strings.Fields(got)
	for len(w) > 0 && len(g) > 0 && w[0] == g[0] {
		before, w, g = w[0], w[1:], g[1:]
	}
	for len(w) > 0 && len(g) > 0 && w[len(w)-1] == g[len(g)-1] {
		w, g = w[:len(w)-1], g[:len(g)-1]
	}
	return before, w, g
}
