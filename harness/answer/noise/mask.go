// Package noise learns what differs between instances of one server, so that all the rest of an answer can be compared.
//
// It runs nothing, and rules on nothing: its callers ask the servers, and package judge decides.
//
// Limit: if a field that a step filters out varies on the reference, it is masked in all replies to that command. A change in that field may
// therefore show in only some runs.
package noise

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/answer/mask"
	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// Name stands for a learned mask among the masks of an answer.
const Name = "learned"

// A Mask returns an answer with the same text in every place that varies. It leaves its argument as it was.
type Mask func(lines []string) []string

// Varies reports whether the answers that a server gave to one input are not all the same.
func Varies(answers [][]string) bool {
	return slices.ContainsFunc(answers, func(a []string) bool { return !slices.Equal(a, answers[0]) })
}

// Learn returns the mask that makes all answers equal. It hides the words in which they differ, the order of their lines if that varies,
// and the lines that only some of them have. It hides nothing in an answer of another type, or in an error with another code.
func Learn(answers [][]string) Mask {
	if !Varies(answers) {
		return func(lines []string) []string { return lines }
	}
	b := blockOf(answers)
	return func(lines []string) []string {
		if !hasShape(answers, lines) {
			return lines
		}
		return b.apply(lines)
	}
}

func blockOf(answers [][]string) *block {
	outlines := make([][]string, len(answers))
	for i, a := range answers {
		for _, line := range a {
			outlines[i] = append(outlines[i], outline(line))
		}
	}
	constant, others, moves := common(answers)
	_, _, fieldsMove := common(outlines)
	b := &block{shuffled: moves || fieldsMove}
	if !b.shuffled && sameLength(answers) {
		b.lines = mask.Generalize(answers)
		if _, lost := split(constant, b.lines); lost == nil {
			return b
		}
	}
	b.lines = slices.Concat(constant, b.generalize(others))
	ordered := make([]string, 0, len(b.lines))
	places, _ := b.match(answers[0])
	for _, at := range places {
		if at >= 0 {
			ordered = append(ordered, b.lines[at])
		}
	}
	b.lines = ordered
	return b
}

// common returns the lines that all answers have, and the others of each. moves is set if the order of the former varies.
func common(answers [][]string) (constant []string, others [][]string, moves bool) {
	constant = answers[0]
	for _, a := range answers[1:] {
		constant, _ = split(constant, a)
	}
	for _, a := range answers {
		order, rest := split(a, constant)
		others, moves = append(others, rest), moves || !slices.Equal(order, constant)
	}
	return constant, others, moves
}

func hasShape(answers [][]string, lines []string) bool {
	return slices.ContainsFunc(answers, func(a []string) bool { return shape(a) == shape(lines) })
}

// shape returns the code of an error, and the first byte of any other answer, which is its type.
func shape(answer []string) string {
	if len(answer) == 0 || answer[0] == "" {
		return ""
	}
	if code, _, _ := strings.Cut(answer[0], " "); strings.HasPrefix(code, "-") {
		return code
	}
	return answer[0][:1]
}

// sameLength reports whether all answers have as many lines.
func sameLength(answers [][]string) bool {
	return !slices.ContainsFunc(answers, func(a []string) bool { return len(a) != len(answers[0]) })
}

// split returns the lines that are among some others, in their order, and the rest, sorted. Each of the others stands for one line.
func split(lines, others []string) (shared, rest []string) {
	left := map[string]int{}
	for _, line := range others {
		left[line]++
	}
	for _, line := range lines {
		if left[line]--; left[line] >= 0 {
			shared = append(shared, line)
		} else {
			rest = append(rest, line)
		}
	}
	slices.Sort(rest)
	return shared, rest
}

var numeric = lazyre.New(mask.Number + `|` + mask.Any + `|[[:alnum:]]*\d[[:alnum:]]*`)

// outline returns a line without the words that have digits. Lines with one outline are mostly the same field.
func outline(line string) string { return numeric.ReplaceAllString(line, "#") }

// block is what all answers have in common.
type block struct {
	lines    []string // with placeholders
	shuffled bool
	// optional has the outlines of the lines that come and go. If one of them came only once, more are to be expected, and open is set.
	optional map[string]bool
	open     bool
}

// generalize returns the patterns of the sorted lines that vary, and notes those that not every answer has.
func (b *block) generalize(answers [][]string) (patterns []string) {
	byOutline := map[string][][]string{}
	var outlines []string
	for i, a := range answers {
		for _, line := range a {
			o := outline(line)
			if byOutline[o] == nil {
				byOutline[o], outlines = make([][]string, len(answers)), append(outlines, o)
			}
			byOutline[o][i] = append(byOutline[o][i], line)
		}
	}
	odd := make([][]string, len(answers))
	b.optional = map[string]bool{}
	for _, o := range outlines {
		if sameLength(byOutline[o]) {
			patterns = append(patterns, mask.Generalize(byOutline[o])...)
			continue
		}
		for i, lines := range byOutline[o] {
			odd[i] = append(odd[i], lines...)
		}
		b.optional[o], b.open = true, b.open || len(slices.Concat(byOutline[o]...)) == 1
	}
	if sameLength(odd) { // they are other values of the same members
		b.optional, b.open = nil, false
		return append(patterns, mask.Generalize(odd)...)
	}
	return patterns
}

// match gives each line the index of a pattern of its own, or -1, and marks those patterns. The most exact pairs are made first.
func (b *block) match(lines []string) (at []int, used []bool) {
	at, used = slices.Repeat([]int{-1}, len(lines)), make([]bool, len(b.lines))
	for _, key := range []func(string) string{strings.Clone, outline, func(string) string { return "" }} {
		free := map[string][]int{}
		for i, pattern := range b.lines {
			if !used[i] {
				free[key(pattern)] = append(free[key(pattern)], i)
			}
		}
		for i, line := range lines {
			if at[i] >= 0 {
				continue
			}
			k := key(line)
			if n := slices.IndexFunc(free[k], func(p int) bool { return matches(b.lines[p], line) }); n >= 0 {
				at[i] = free[k][n]
				used[at[i]], free[k] = true, slices.Delete(free[k], n, n+1)
			}
		}
	}
	return at, used
}

func matches(pattern, line string) bool {
	masked, _ := mask.Placeholders([]string{pattern}, []string{line})
	return masked[0] == pattern
}

var word = lazyre.New(mask.Number + `|` + mask.Any + `|[[:alnum:]]+|.`)

// maskWords hides the words that vary in a line which differs from an unused pattern in other words, so that only those show.
func (b *block) maskWords(line string, used []bool) string {
	words := word.FindAllString(line, -1)
	best, fewest := words, (len(words)+1)/2
	for i, pattern := range b.lines {
		if used[i] || !mask.HasPlaceholder(pattern) {
			continue
		}
		theirs, differing := word.FindAllString(pattern, -1), 0
		if len(theirs) != len(words) {
			continue
		}
		for n, w := range words {
			if !matches(theirs[n], w) {
				theirs[n], differing = w, differing+1
			}
		}
		if differing < fewest {
			best, fewest = theirs, differing
		}
	}
	return strings.Join(best, "")
}

// apply is the [Mask] of a block. If the order varies, the lines get that of the block, and one that matches nothing takes a free place.
func (b *block) apply(lines []string) []string {
	if !b.shuffled && b.optional == nil && len(lines) == len(b.lines) {
		if masked, _ := mask.Placeholders(b.lines, lines); slices.Equal(masked, b.lines) {
			return masked
		}
	}
	var own, extra []string
	places, used := b.match(lines)
	for i, at := range places {
		if at >= 0 {
			own = append(own, b.lines[at])
		} else if !b.open && !b.optional[outline(lines[i])] {
			line := b.maskWords(lines[i], used)
			own, extra = append(own, line), append(extra, line)
		}
	}
	if !b.shuffled {
		return own
	}
	slices.Sort(extra)
	own = own[:0]
	for i, pattern := range b.lines {
		if used[i] {
			own = append(own, pattern)
		} else if len(extra) > 0 {
			own, extra = append(own, extra[0]), extra[1:]
		}
	}
	return append(own, extra...)
}
