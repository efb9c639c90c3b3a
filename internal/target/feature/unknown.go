package feature

import (
	"context"
	"strings"
)

// madeUp is the name of a command, and of a subcommand, that no server has.
const madeUp = "slotdiffnosuch"

// containers are the commands whose way of refusing an unknown subcommand the probe learns.
var containers = strings.Fields("CLUSTER CLIENT CONFIG COMMAND MEMORY OBJECT PUBSUB SCRIPT FUNCTION ACL XINFO")

// sentence is how a server refuses what it does not have, without the name that it repeats.
type sentence struct {
	before, after string
	named         bool // the name stands between the two; otherwise before is the whole sentence
}

func (s sentence) matches(text string) bool {
	if !s.named {
		return text == s.before
	}
	// What follows the name often repeats the arguments, so it counts only if what precedes the name says too little.
	return strings.HasPrefix(text, s.before) && (len(strings.Fields(s.before)) > 2 || strings.HasSuffix(text, s.after))
}

// askUnknown learns the sentence for an unknown command, and those for unknown subcommands.
func (p *prober) askUnknown(ctx context.Context) {
	p.found.unknown = map[string]sentence{}
	for _, container := range append([]string{""}, containers...) {
		reply, _ := p.try(ctx, nil, strings.Fields(container+" "+madeUp)...)
		text := strings.ToLower(string(reply.Str))
		if !reply.IsError() || routed.Match(reply.Str) {
			continue
		}
		var s sentence
		if s.before, s.after, s.named = strings.Cut(text, madeUp); !p.found.unknown[""].matches(text) {
			p.found.unknown[container] = s
		}
	}
}

// NoCommand reports whether a reply, in text form, is what the server says of any command or subcommand that it does not have. command
// is the name of what was sent: "GET", "CLUSTER SHARDS".
func (s *Server) NoCommand(command string, reply []string) bool {
	if len(reply) != 1 || !strings.HasPrefix(reply[0], "-") {
		return false
	}
	text := strings.ToLower(strings.Trim(reply[0][1:], `"`))
	container, _, isSub := strings.Cut(command, " ")
	if top, ok := s.unknown[""]; ok && top.matches(text) {
		return true
	}
	sub, ok := s.unknown[container]
	return ok && isSub && sub.matches(text)
}
