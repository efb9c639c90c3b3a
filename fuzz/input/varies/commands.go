// Package varies lists the replies of Redis that differ from run to run, and the commands that stop a server or take
// over a connection, each with its reason. All engines that send commands share it. Fields that a mask hides are in package harness/answer/mask.
//
// Invariant: commands.txt lists a command at most once, and always with a reason.
package varies

import (
	_ "embed"
	"strings"
)

// Engine is a set of engines.
type Engine uint8

// These are the engines that send commands.
const (
	// Streams is fuzz commands, which compares thousands of pipelined replies byte for byte.
	Streams Engine = 1 << iota
	// Cases is fuzz cases, which mutates recorded cases and masks the replies.
	Cases
	// CasesComplete is fuzz cases, but only for a call without arguments that narrow the reply.
	CasesComplete
)

// entry is a command that some engines do not send.
type entry struct {
	name   string // as in Redis's command table: "cluster|forget"
	not    Engine // the engines that do not send it
	reason string
}

//go:embed commands.txt
var commandTable string

// entries holds the lines of commands.txt by name.
var entries = func() map[string]entry {
	engines := map[string]Engine{"Streams": Streams, "Cases": Cases, "CasesComplete": CasesComplete}
	all := map[string]entry{}
	for line := range strings.Lines(commandTable) {
		if line[0] == '#' || line == "\n" {
			continue
		}
		row := strings.SplitN(strings.TrimSpace(line), " | ", 3)
		e := entry{name: row[0], reason: row[2]}
		for engine := range strings.FieldsSeq(row[1]) {
			if engines[engine] == 0 {
				panic("varies: commands.txt names the unknown engine " + engine)
			}
			e.not |= engines[engine]
		}
		if _, twice := all[e.name]; twice {
			panic("varies: " + e.name + " stands twice")
		}
		all[e.name] = e
	}
	return all
}()

// NotSent returns why an engine does not send a command, or "" if it does. The name is in lower case, with a bar before a subcommand.
func NotSent(e Engine, name string) (reason string) {
	if x := entries[name]; x.not&e != 0 {
		return x.reason
	}
	return ""
}
