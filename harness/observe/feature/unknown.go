package feature

import (
	"context"
	"slices"
	"strings"
	"sync"
	"unicode"

	"github.com/slotdiff/slotdiff/wire/resp"
)

// madeUp is the name of a command, and of a subcommand, that no server has.
const madeUp = "slotdiffnosuch"

// containers are the commands whose way of refusing an unknown subcommand the probe learns. The first stands for the commands themselves.
var containers = []string{"", "CLUSTER", "CLIENT", "CONFIG", "COMMAND", "MEMORY", "OBJECT", "PUBSUB", "SCRIPT", "FUNCTION", "ACL", "XINFO"}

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
	sentences := make([]string, len(containers))
	var wg sync.WaitGroup
	for i, container := range containers {
		p.begin(&wg, func() {
			if reply, _ := p.try(ctx, strings.Fields(container+" "+madeUp)...); reply.IsError() && !routed.Match(reply.Str) {
				sentences[i] = strings.ToLower(string(reply.Str))
			}
		})
	}
	p.begin(&wg, func() {
		// A server that routes first may say the same of the commands that it does not have.
		if reply, _ := p.try(ctx, madeUp, "slotdiff:probe"); reply.IsError() && routed.Match(reply.Str) {
			p.untried(p.byRouting)
		}
	})
	wg.Wait()
	p.found.unknown = map[string]sentence{}
	for i, text := range sentences {
		if text == "" || p.found.unknown[""].matches(text) { // the sentence for commands covers this container too
			continue
		}
		before, after, named := strings.Cut(text, madeUp)
		p.found.unknown[containers[i]] = sentence{before, after, named}
		_, bare, _ := strings.Cut(before, " ") // a script may leave out the code
		for _, phrase := range []string{bare, before, after} {
			if phrase = strings.TrimFunc(phrase, separates); strings.Contains(phrase, " ") {
				p.found.Refusals = append(p.found.Refusals, phrase)
				break
			}
		}
	}
}

// isUnknown reports whether a reply refuses a command as one that the server does not have.
func (p *prober) isUnknown(command string, reply resp.Value) bool {
	return reply.IsError() && p.found.NoCommand(command, []string{"-" + string(reply.Str)})
}

// askData finds a server that has no keys at all, such as one that is only a bus so far.
func (p *prober) askData(ctx context.Context) {
	get, refusal := p.try(ctx, "GET", "slotdiff:probe")
	del, _ := p.try(ctx, "DEL", "slotdiff:probe")
	p.found.AnswersGet = get.Nil
	if p.isUnknown("GET", get) && p.isUnknown("DEL", del) {
		p.lacks(Data, "GET slotdiff:probe: "+refusal)
	}
}

// NoCommand reports whether a reply, in text form, is what the server says of any command or subcommand that it does not have. command
// is the name of what was sent: "GET", "CLUSTER SHARDS".
func (s *Server) NoCommand(command string, reply []string) bool {
	if len(reply) != 1 || !strings.HasPrefix(reply[0], "-") {
		return false
	}
	text := strings.ToLower(strings.Trim(reply[0][1:], `"`))
	container, name, isSub := strings.Cut(command, " ")
	if top, ok := s.unknown[""]; ok && top.matches(text) {
		return true
	}
	sub, ok := s.unknown[container]
	// A sentence that lists the subcommands which there are is also the answer to their wrong use.
	listed := slices.Contains(strings.FieldsFunc(sub.before+" "+sub.after, separates), strings.ToLower(name))
	return ok && isSub && !listed && sub.matches(text)
}

func separates(r rune) bool {
	return !unicode.IsLetter(r) && r != '-'
}
