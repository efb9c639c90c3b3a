// Package used has the commands that make a new server look like one that has been in use. Whoever sends them leaves out those
// that a server lacks.
package used

import (
	_ "embed"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/slotdiff/slotdiff/wire/resp"
)

//go:embed state.txt
var stateText string

// Expired names the part whose keys and fields expire within a millisecond.
const Expired = "expired"

// Part is a piece of the state.
type Part struct {
	Name string
	// Commands may have the argument @bytes:N, which stands for a value of that length.
	Commands [][]string
	Keys     []string
}

// Parts returns the state, which is built once and must not be changed.
var Parts = sync.OnceValue(func() (parts []*Part) {
	for _, block := range strings.Split(stateText, "\n== ")[1:] {
		name, lines, _ := strings.Cut(block, "\n")
		p := &Part{Name: name}
		for line := range strings.Lines(lines) {
			if line = strings.TrimSpace(line); line != "" && line[0] != '#' {
				p.add(line)
			}
		}
		parts = append(parts, p)
	}
	return parts
})

// Lasting returns the commands of all parts but [Expired], ready to send, except those with some names. Two servers remove expired keys at
// different moments, so that part would make them differ.
func Lasting(without []string) (commands [][]string) {
	for _, part := range Parts() {
		for _, command := range part.Commands {
			if part.Name != Expired && !slices.Contains(without, command[0]) {
				commands = append(commands, withValues(command))
			}
		}
	}
	return commands
}

func withValues(command []string) []string {
	command = slices.Clone(command)
	for i, word := range command {
		if digits, ok := strings.CutPrefix(word, "@bytes:"); ok {
			command[i] = Value(number(digits))
		}
	}
	return command
}

// Value returns what @bytes stands for. Its period is a prime, so that a part which is lost or repeated shows.
func Value(length int) string {
	const period = "abcdefghijklmnopqrstuvw"
	return strings.Repeat(period, length/len(period)+1)[:length]
}

func number(digits string) int {
	n, err := strconv.Atoi(digits)
	if err != nil {
		panic("state.txt: " + err.Error())
	}
	return n
}

func (p *Part) add(line string) {
	split, ok := resp.SplitArgs([]byte(line))
	if !ok {
		panic("state.txt: a quotation is not closed in " + line)
	}
	var words []string
	for _, word := range split {
		words = append(words, string(word))
	}
	for _, command := range expand(words) {
		p.Commands = append(p.Commands, command)
		for _, word := range command {
			if strings.HasPrefix(word, "{") && !slices.Contains(p.Keys, word) {
				p.Keys = append(p.Keys, word)
			}
		}
	}
}

// expand returns the commands that a line stands for.
func expand(words []string) [][]string {
	at := slices.IndexFunc(words, func(word string) bool { return strings.HasPrefix(word, "*") })
	if at < 0 {
		return [][]string{words}
	}
	repetitions := make([][]string, number(words[at][1:]))
	for i := range repetitions {
		for _, word := range words[at+1:] {
			repetitions[i] = append(repetitions[i], strings.ReplaceAll(word, "%", strconv.Itoa(i+1)))
		}
	}
	if at == 0 {
		return repetitions
	}
	return [][]string{slices.Concat(words[:at], slices.Concat(repetitions...))}
}
