package session

import (
	"cmp"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// This file recognizes a report that shows the same commands on Redis and on another server. Those are no nodes of one cluster.

// namesAnotherNode matches the errors by which a node shows that it is one of several.
var namesAnotherNode = lazyre.New(`^(ERR )?(MOVED|ASK|TRYAGAIN|CLUSTERDOWN|READONLY|MASTERDOWN)\b`)

// mergeComparison keeps only the first server's commands, if every server has got the same ones and has answered them on its own.
func (r *textReader) mergeComparison() {
	mayHaveMoved := r.Hinted[HintFailOver]+r.Hinted[HintMove] != ""
	if mayHaveMoved || r.AboutReplica || len(r.Replicas)+len(r.Listings) > 0 || slices.ContainsFunc(r.Actions, (*Action).involvesPeers) {
		return
	}
	var servers []string
	commands := map[string][]*Action{}
	for _, a := range r.Actions {
		if server := a.server(); a.Event == nil {
			if commands[server] == nil {
				servers = append(servers, server)
			}
			commands[server] = append(commands[server], a)
		}
	}
	if len(servers) < 2 {
		return
	}
	first := commands[servers[0]]
	for _, other := range servers[1:] {
		if !slices.EqualFunc(first, commands[other], isSameCommand) || !answerIndependently(first, commands[other]) {
			return
		}
	}
	for _, other := range servers[1:] {
		r.Note(commands[other][0].Where, "another server gets the same commands as from %s on; the case has them once, with the first server's answers",
			first[0].Where)
		for i, a := range commands[other] {
			if len(a.Reply) > 0 && !slices.Equal(a.Reply, first[i].Reply) {
				r.Note(a.Where, "the other server answers %.100s", a.quotableReply())
			}
		}
	}
	kept := ParseAddress(first[0].Addr)
	r.Actions = slices.DeleteFunc(r.Actions, func(a *Action) bool {
		if a.Event != nil {
			return ParseAddress(a.Addr) != kept
		}
		return a.server() != servers[0]
	})
}

// server distinguishes the servers that a transcript shows, by their addresses or by prompts such as "redis>" and "valkey>".
func (a *Action) server() string { return cmp.Or(a.product, ParseAddress(a.Addr).String()) }

// involvesPeers reports whether an action shows that its node has others beside it.
func (a *Action) involvesPeers() bool {
	if a.Event != nil {
		return a.Event.Kind != EventStart
	}
	return a.Listing != nil || a.Follows || a.HostArgument() > 0 || a.ChangesTopology() || a.Is("READONLY", "ASKING", "CLUSTER SETSLOT") ||
		namesAnotherNode.MatchString(a.Failure())
}

func isSameCommand(a, b *Action) bool {
	return strings.EqualFold(a.Args[0], b.Args[0]) && slices.Equal(a.Args[1:], b.Args[1:])
}

// answerIndependently reports whether two servers have answered the same commands as two masters of one cluster would not: both for the same key,
// or differently where the node does not matter.
func answerIndependently(first, second []*Action) bool {
	for i, a := range first {
		if len(a.Reply) == 0 || len(second[i].Reply) == 0 {
			continue
		}
		sameOnEveryNode := a.Is("ECHO", "PING", "EVAL", "CLUSTER KEYSLOT") || strings.HasPrefix(a.Name(), "COMMAND")
		if len(a.Keys()) > 0 || sameOnEveryNode && !slices.Equal(a.Reply, second[i].Reply) {
			return true
		}
	}
	return false
}

// quotableReply returns the reply for a note. That of a command which may show a password is not quoted.
func (a *Action) quotableReply() string {
	if a.Is("CONFIG GET", "DEBUG INTERNAL_SECRET") || strings.HasPrefix(a.Name(), "ACL ") {
		return "otherwise"
	}
	return WithoutSecrets(ReplyText(a.Reply))
}
