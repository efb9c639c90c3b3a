package evidence

import (
	"cmp"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// This file translates the command lines that earlier releases have stored, so that they work with today's flags.

// renamedFlags maps each flag that only stored commands have to its present name.
var renamedFlags = map[string]string{
	"--again": "--retries", "--fail-unsteady": "--fail-flaky", "--duration": "--max-time", "--until-finding": "--fail-fast",
	"--reduce-budget": "--max-reduce-time", "--lanes": "--parallel", "--plant": "--fault",
}

// CurrentArgs returns the arguments of a stored command with today's flags.
func CurrentArgs(stored []string) (args []string) {
	fuzzer := ""
	if at := slices.Index(stored[:max(0, len(stored)-1)], "fuzz"); at >= 0 {
		fuzzer = stored[at+1]
	}
	for i := 0; i < len(stored); i++ {
		name, _, hasValue := strings.Cut(stored[i], "=")
		current := cmp.Or(renamedFlags[name], name)
		switch {
		case fuzzer == "cluster" && name == "--workers":
			current = "--parallel"
		case fuzzer == "swarm" && (name == "--workers" || name == "--corpus"): // neither has changed the swarm's episodes
			if !hasValue {
				i++
			}
			continue
		}
		args = append(args, current+stored[i][len(name):])
	}
	return args
}

// shellWord matches one word of a command line, with its quotes.
var shellWord = lazyre.New(`(?:[^\s'"\\]|\\.|'[^']*'|"[^"]*")+`)

// CurrentCommand is [CurrentArgs] for a line for a shell. engine names the fuzzer whose campaign has stored the line, and is empty for a run. Only
// the engine shows that a line with "fuzz garbage" has run the leak check.
func CurrentCommand(line, engine string) string {
	if engine == "leaks" {
		line = strings.Replace(line, "fuzz garbage ", "fuzz leaks ", 1)
	}
	stored := shellWord.FindAllString(line, -1)
	if args := CurrentArgs(stored); !slices.Equal(args, stored) {
		return strings.Join(args, " ")
	}
	return line
}
