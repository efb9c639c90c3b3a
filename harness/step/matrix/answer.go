package matrix

import (
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// The block of a row has one line for each different answer: the cells that have it, a blank, and the answer. "AC1-3,5,B" stands for calls
// 1 to 3 and 5 in columns A and C, and for all calls in B. The last line has the most frequent answer, after "*".

// lineBreak joins the lines of one answer. The text of a reply has no tabs.
const lineBreak = "\t"

const rest = "*"

// Lines returns the lines of an answer.
func Lines(answer string) []string { return strings.Split(answer, lineBreak) }

// Encode returns the block of a row. answers has one element for each cell.
func Encode(cells []Cell, answers []string) (block []string) {
	var distinct []string
	where := map[string][]int{}
	for i, a := range answers {
		if where[a] == nil {
			distinct = append(distinct, a)
		}
		where[a] = append(where[a], i)
	}
	if len(distinct) == 0 {
		return []string{rest + " no cells"}
	}
	commonest := slices.MaxFunc(distinct, func(a, b string) int { return len(where[a]) - len(where[b]) })
	for _, a := range distinct {
		if a != commonest {
			block = append(block, spellCells(cells, where[a])+" "+translate(cells[0].Row, a, abbreviate))
		}
	}
	return append(block, rest+" "+translate(cells[0].Row, commonest, abbreviate))
}

// spellCells names some of the cells, which are given by their ascending indexes.
func spellCells(cells []Cell, indexes []int) string {
	var letters, numbers []string // of each group of columns with the same calls
	for len(indexes) > 0 {
		column := cells[indexes[0]].Column
		n := 1
		for n < len(indexes) && cells[indexes[n]].Column == column {
			n++
		}
		text := spellCalls(cells, indexes[:n])
		if at := slices.Index(numbers, text); at >= 0 {
			letters[at] += string(column.Letter)
		} else {
			letters, numbers = append(letters, string(column.Letter)), append(numbers, text)
		}
		indexes = indexes[n:]
	}
	for i := range letters {
		letters[i] += numbers[i]
	}
	return strings.Join(letters, ",")
}

// spellCalls names cells of one column. It is empty for all of them. A range may span calls that the column does not have.
func spellCalls(cells []Cell, indexes []int) string {
	first, last := indexes[0], indexes[len(indexes)-1]
	inColumn := func(i int) bool { return i >= 0 && i < len(cells) && cells[i].Column == cells[first].Column }
	if last-first == len(indexes)-1 && !inColumn(first-1) && !inColumn(last+1) {
		return ""
	}
	var ranges []string
	for len(indexes) > 0 {
		n := 1
		for n < len(indexes) && indexes[n] == indexes[0]+n {
			n++
		}
		text := strconv.Itoa(cells[indexes[0]].Number)
		if n > 1 {
			text += "-" + strconv.Itoa(cells[indexes[n-1]].Number)
		}
		ranges, indexes = append(ranges, text), indexes[n:]
	}
	return strings.Join(ranges, ",")
}

var span = lazyre.New(`^([A-Z]*)(?:(\d{1,4})(?:-(\d{1,4}))?)?$`)

// Decode returns the answer of each cell in a block. It is empty for a cell that the block does not name.
func Decode(cells []Cell, block []string) []string {
	answers := make([]string, len(cells))
	for _, line := range block[:min(len(block), len(cells))] {
		names, answer, _ := strings.Cut(line, " ")
		answer = translate(cells[0].Row, answer, expand)
		letters := ""
		for name := range strings.SplitSeq(names, ",") {
			from, to := 1, 1<<30
			m := span.FindStringSubmatch(name)
			if m != nil && m[1] != "" {
				letters = m[1]
			}
			if m != nil && m[2] != "" {
				from, _ = strconv.Atoi(m[2]) // the pattern limits their digits
				to, _ = strconv.Atoi(m[3])
				to = max(from, to)
			}
			for i := range cells {
				c := &cells[i]
				named := m != nil && strings.IndexByte(letters, c.Column.Letter) >= 0 && from <= c.Number && c.Number <= to
				if answers[i] == "" && (named || name == rest) {
					answers[i] = answer
				}
			}
		}
	}
	return answers
}

// Missing reports whether a block is that of a server which lacks the command or the directive.
func Missing(block []string) bool {
	return len(block) > 0 && (block[len(block)-1] == rest+" "+missingWord || block[len(block)-1] == rest+" "+noDirective)
}

// AllHeld reports whether a block says that no cell was sent, for one reason.
func AllHeld(block []string) bool {
	return len(block) == 1 && strings.HasPrefix(block[0], rest+" "+notSent)
}

// IsHeld reports whether an answer says that its cell was not sent on purpose.
func IsHeld(answer string) bool { return strings.HasPrefix(answer, notSent) || answer == noBounds }

// Accepted reports whether a block has a cell that was sent and not refused.
func Accepted(block []string) bool {
	return slices.ContainsFunc(block, func(line string) bool {
		_, answer, _ := strings.Cut(line, " ")
		return strings.IndexAny(answer, `+:"$*%~>,#(=_|`) == 0
	})
}

// IsUnreached reports whether an answer says that an earlier cell got no reply.
func IsUnreached(answer string) bool { return answer == notReached }

// IsSent reports whether an answer is the server's.
func IsSent(answer string) bool { return !IsHeld(answer) && !IsUnreached(answer) }

// Differing returns the indexes of the cells that were sent to both sides, and have different answers.
func Differing(want, got []string) (indexes []int) {
	for i := range want {
		if want[i] != got[i] && IsSent(want[i]) && IsSent(got[i]) {
			indexes = append(indexes, i)
		}
	}
	return indexes
}
