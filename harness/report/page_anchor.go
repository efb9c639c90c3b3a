package report

import (
	"fmt"
	"html/template"
	"strings"
	"unicode"
)

// anchors allocates unique element ids for a page.
type anchors map[string]bool

// anchor is the id of an element. Name is its URL fragment.
type anchor struct{ Name string }

// Href is a link to the element.
func (a anchor) Href() template.URL { return template.URL("#" + a.Name) }

// add makes a readable id from the parts: "redirect/moved_after_claim". The same parts give the same id in every run, unless a page needs
// them twice.
func (s anchors) add(parts ...string) anchor {
	clean := strings.Map(func(r rune) rune {
		if r < 0x80 && (unicode.IsLetter(r) || unicode.IsDigit(r) || strings.ContainsRune("/_-.@=,", r)) {
			return r
		}
		return '-'
	}, strings.Join(parts, "/"))
	id := clean
	for n := 2; s[id]; n++ {
		id = fmt.Sprintf("%s~%d", clean, n)
	}
	s[id] = true
	return anchor{id}
}

// slug shortens text to lower-case words joined by dashes.
func slug(text string) string {
	words := strings.FieldsFunc(strings.ToLower(text), func(r rune) bool {
		return r >= 0x80 || !unicode.IsLetter(r) && !unicode.IsDigit(r)
	})
	out := strings.Join(words, "-")
	return strings.TrimRight(out[:min(len(out), 80)], "-")
}
