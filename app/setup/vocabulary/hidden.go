package vocabulary

import (
	"context"
	"debug/elf"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/oracle"
)

// CONFIG GET * leaves out a server's hidden directives, but CONFIG GET NAME returns each of them. This file guesses their names from the string constants
// in the server's executable.

// askBoth returns the tables of two builds. Each build is asked for the names that were guessed from both executables, so it is enough if one executable
// can be read. ok is false if slotdiff does not start both builds itself, or if neither lists its commands.
func askBoth(ctx context.Context, builds [2]oracle.Driver) (both [2]tables, ok bool) {
	if !startsBoth(builds) {
		return both, false
	}
	guesses := hiddenNames(builds[:]...)
	both = [2]tables{ask(ctx, builds[0], withHabits, guesses...), ask(ctx, builds[1], withHabits, guesses...)}
	for i, d := range builds {
		if both[i].catalog.Info("restore") != nil {
			both[i].payloads = payloadsOf(ctx, d)
		}
	}
	return both, len(namesOf(both)) > 0
}

func startsBoth(builds [2]oracle.Driver) bool {
	return builds[0].Capabilities().Has(oracle.CapFresh) && builds[1].Capabilities().Has(oracle.CapFresh)
}

// hiddenNames returns guesses for the names of hidden directives: the hyphenated strings in each executable on the servers' command lines.
func hiddenNames(servers ...oracle.Driver) (names []string) {
	for _, d := range servers {
		for _, word := range d.Identity().Argv {
			names = append(names, compoundNames(word)...)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

var compoundName = lazyre.New(`^[a-z][a-z0-9]*(-[a-z0-9]+)+$`)

// compoundNames returns the constant C strings of a program that could name a directive. A file that is no ELF program has none.
func compoundNames(path string) []string {
	f, err := elf.Open(path)
	if err != nil {
		return nil
	}
	defer f.Close()
	var constants []byte
	if section := f.Section(".rodata"); section != nil {
		constants, _ = section.Data() // a section that cannot be read yields no names
	}
	return slices.DeleteFunc(strings.Split(string(constants), "\x00"), func(s string) bool { return !compoundName.MatchString(s) })
}

// addHidden sends CONFIG GET for each guessed name that the listing lacks, and adds the names that the server knows, with their values.
func (l *listing) addHidden(do session, guesses []string) {
	var questions [][]string
	for _, name := range guesses {
		if l.err == nil && !l.names[name] {
			questions = append(questions, []string{"CONFIG", "GET", name})
		}
	}
	for i, reply := range do(questions...) {
		if name := questions[i][2]; len(reply.Elems) == 2 && string(reply.Elems[0].Str) == name {
			l.names[name], l.reply.Elems = true, append(l.reply.Elems, reply.Elems...)
		}
	}
}
