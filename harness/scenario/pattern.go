package scenario

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/scenario/contract"
	"github.com/slotdiff/slotdiff/internal/suggest"
)

// idPattern matches a short or full contract id, case-insensitively.
var idPattern = regexp.MustCompile(`^(?i:` + contract.Packet + `-)?([abeuABEU][0-9]{2,3})$`)

// Select returns the cases that any of the patterns matches, in their order. No
// pattern selects every case. An argument may hold several patterns separated
// by blanks. A pattern is
//
//	E003, FR-P2C-007-E003   a scenario      U003   the scenario of a row's unit test
//	B03                     a row           A03    an anchor
//	redirect/moved          a path, with or without .case, or a directory
//	redirect/*  **/moved*   a path glob: * does not cross "/", ** does
//	moved_after_claim       a file name, if no directory is given
//
// A pattern that selects a case selects all its variants. A name with a mix, such as mixed/meet@oracle=a, selects one.
//
// A pattern that matches nothing is an error that suggests similar names.
func Select(cases []*Case, patterns []string) ([]*Case, error) {
	all := strings.Fields(strings.Join(patterns, " "))
	if len(all) == 0 {
		return slices.Clone(cases), nil
	}
	hit := make([]bool, len(cases))
	var misses []string
	for _, p := range all {
		match, err := matcher(p)
		if err != nil {
			return nil, err
		}
		found := false
		for i, c := range cases {
			if match(c) {
				hit[i], found = true, true
			}
		}
		if !found {
			misses = append(misses, missing(p, cases))
		}
	}
	if len(misses) > 0 {
		return nil, fmt.Errorf("pattern: %s", strings.Join(misses, "; "))
	}
	var out []*Case
	for i, c := range cases {
		if hit[i] {
			out = append(out, c)
		}
	}
	return out, nil
}

func matcher(pattern string) (func(*Case) bool, error) {
	if m := idPattern.FindStringSubmatch(pattern); m != nil {
		id := strings.ToUpper(m[1])
		tagged := func(c *Case) bool { return contract.Short(c.Header.Scenario) == id }
		switch id[0] {
		case 'A':
			tagged = func(c *Case) bool { return slices.Contains(c.Header.Anchors, id) }
		case 'B':
			tagged = func(c *Case) bool { return c.Header.Contract == id }
		case 'U':
			id = "E" + id[1:]
		}
		return func(c *Case) bool {
			unreadable := c.Err != nil && (c.Header.Scenario == "" || len(c.Header.Anchors) == 0) // it might match
			return tagged(c) || unreadable
		}, nil
	}
	p := strings.TrimSuffix(strings.TrimPrefix(strings.TrimPrefix(pattern, "./"), "cases/"), Ext)
	p = strings.TrimSuffix(p, "/")
	if !strings.ContainsAny(p, "*?[") {
		return func(c *Case) bool {
			n, file := c.Name(), c.fileName()
			return n == p || file == p || strings.HasPrefix(n, p+"/") ||
				!strings.Contains(p, "/") && (path.Base(n) == p || path.Base(file) == p)
		}, nil
	}
	re, err := globRegexp(p)
	if err != nil {
		return nil, fmt.Errorf("pattern %q: %w", pattern, err)
	}
	return func(c *Case) bool { return re.MatchString(c.Name()) || re.MatchString(c.fileName()) }, nil
}

// globRegexp translates a glob: ** any text, * any text without "/", ? one
// character, [abc] one of a set.
func globRegexp(glob string) (*regexp.Regexp, error) {
	if _, err := path.Match(glob, ""); err != nil {
		return nil, err
	}
	var b strings.Builder
	b.WriteString("^")
	for i := 0; i < len(glob); i++ {
		switch c := glob[i]; {
		case strings.HasPrefix(glob[i:], "**/"):
			b.WriteString("(?:.*/)?")
			i += 2
		case strings.HasPrefix(glob[i:], "**"):
			b.WriteString(".*")
			i++
		case c == '*':
			b.WriteString("[^/]*")
		case c == '?':
			b.WriteString("[^/]")
		case c == '[':
			end := strings.IndexByte(glob[i+1:], ']')
			if end < 0 {
				return nil, path.ErrBadPattern
			}
			b.WriteString("[" + strings.ReplaceAll(glob[i+1:i+1+end], `\`, `\\`) + "]")
			i += end + 1
		default:
			b.WriteString(regexp.QuoteMeta(string(c)))
		}
	}
	return regexp.Compile(b.String() + "$")
}

// missing explains that a pattern matches nothing, and suggests similar names.
func missing(pattern string, cases []*Case) string {
	var names []string
	add := func(more ...string) {
		for _, n := range more {
			if n != "" && !slices.Contains(names, n) {
				names = append(names, n)
			}
		}
	}
	isID := idPattern.MatchString(pattern)
	for _, c := range cases {
		if isID {
			add(contract.Short(c.Header.Scenario), c.Header.Contract)
			add(c.Header.Anchors...)
		} else {
			add(c.Name(), path.Base(c.Name()), path.Dir(c.Name())+"/*")
		}
	}
	got := pattern
	if isID {
		got = contract.Short(strings.ToUpper(pattern))
	}
	msg := fmt.Sprintf("%q matches no case", pattern)
	if near := suggest.Nearest(strings.TrimSuffix(got, Ext), names, 3); len(near) > 0 {
		msg += ", near: " + strings.Join(near, " ")
	} else {
		msg += fmt.Sprintf(" of %d (slotdiff list shows them)", len(cases))
	}
	return msg
}
