package mask

import (
	"cmp"
	"slices"
	"strings"
)

// block is a line of a reply's text form, with the lines nested under it.
type block struct {
	lines    []string // its own line, and the lines of a multi-line string
	children []*block // the members of an aggregate
}

// parseBlocks builds the trees of lines by their indentation.
func parseBlocks(lines []string) []*block {
	root := &block{}
	path := []*block{root} // path[d] is the parent of lines at depth d
	var last *block
	for _, line := range lines {
		body := strings.TrimLeft(line, " ")
		if last != nil && isStringLine(body) && isStringHeader(last.lines[0]) {
			last.lines = append(last.lines, line)
			continue
		}
		depth := min((len(line)-len(body))/2, len(path)-1)
		last = &block{lines: []string{line}}
		path[depth].children = append(path[depth].children, last)
		path = append(path[:depth+1], last)
	}
	return root.children
}

func isStringLine(body string) bool {
	return body == "|" || strings.HasPrefix(body, "| ") || strings.HasPrefix(body, `|"`)
}

func isStringHeader(line string) bool {
	body := strings.TrimLeft(line, " ")
	return body == "$text" || body == "$crlf" ||
		(strings.HasPrefix(body, "=") && (strings.HasSuffix(body, " text") || strings.HasSuffix(body, " crlf")))
}

// text is all lines of b.
func (b *block) text() string { return strings.Join(b.append(nil), "\n") }

// head is the first line of b without its indent.
func (b *block) head() string { return strings.TrimLeft(b.lines[0], " ") }

func (b *block) append(lines []string) []string {
	lines = append(lines, b.lines...)
	for _, child := range b.children {
		lines = child.append(lines)
	}
	return lines
}

// eachTree makes a mask from a function that is applied to every reply of an answer.
func eachTree(f func(reply *block)) func([]string) []string {
	return func(lines []string) []string {
		blocks := parseBlocks(lines)
		lines = make([]string, 0, len(lines))
		for _, b := range blocks {
			f(b)
			lines = b.append(lines)
		}
		return lines
	}
}

// key returns the sort key of b: its text, with the header of an aggregate moved to the end, so that the member count does not decide the
// order.
func (b *block) key() string {
	text := b.text()
	if len(b.children) == 0 {
		return text
	}
	head, members, _ := strings.Cut(text, "\n")
	return members + "\n" + head
}

// sortChildren sorts the members of b from the given index on by their keys.
func sortChildren(b *block, from int) {
	if from >= len(b.children) {
		return
	}
	slices.SortStableFunc(b.children[from:], func(x, y *block) int { return strings.Compare(x.key(), y.key()) })
}

// sortPairs sorts the entries of a map, or of a flat array of pairs, by key.
func sortPairs(b *block) {
	if len(b.children)%2 != 0 {
		return
	}
	pairs := slices.Collect(slices.Chunk(b.children, 2))
	slices.SortStableFunc(pairs, func(x, y []*block) int { return strings.Compare(x[0].key(), y[0].key()) })
	b.children = slices.Concat(pairs...)
}

// member returns the value under a key of a map or of a flat array of pairs.
func (b *block) member(key string) *block {
	for i := 0; i+1 < len(b.children); i += 2 {
		if b.children[i].head() == `"`+key+`"` {
			return b.children[i+1]
		}
	}
	return nil
}

// replace replaces the text of b's line and keeps its indent.
func (b *block) replace(body string) {
	line := b.lines[0]
	b.lines[0] = line[:len(line)-len(b.head())] + body
}

// each calls f for b and every block under it.
func (b *block) each(f func(*block)) {
	f(b)
	for _, child := range b.children {
		child.each(f)
	}
}

// sortRuns sorts each unbroken run of lines that have a key: by that key, then by their text.
func sortRuns(key func(line string) (string, bool)) func([]string) []string {
	return func(lines []string) []string {
		for i := 0; i < len(lines); i++ {
			from, keys := i, map[string]string{}
			for ; i < len(lines); i++ {
				k, ok := key(lines[i])
				if !ok {
					break
				}
				keys[lines[i]] = k
			}
			slices.SortFunc(lines[from:i], func(a, b string) int { return cmp.Or(cmp.Compare(keys[a], keys[b]), cmp.Compare(a, b)) })
		}
		return lines
	}
}

// eachMember makes a mask that replaces the value under a key, anywhere in a reply, if varies says so of its line.
func eachMember(key, placeholder string, varies func(head string) bool) func([]string) []string {
	return eachTree(func(reply *block) {
		reply.each(func(b *block) {
			if v := b.member(key); v != nil && varies(v.head()) {
				v.replace(placeholder)
			}
		})
	})
}
