package session

import (
	"cmp"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/internal/base/lazyre"
)

// This file reads which node a line of prose names for the commands after it.

// caption is a line that speaks of a node.
type caption struct {
	// name is a role or a nickname, as "replica" or "node2", and addr is HOST:PORT. Either may be empty.
	name, addr string
	// sure is set if the line says that the commands are for that node, and isLabel if it says nothing else.
	sure, isLabel bool
}

// The roles, as the names of nodes begin with them.
const (
	roleMaster  = "master"
	roleReplica = "replica"
)

const (
	roleWord = `(?:master|primary|replica|slave)`
	nodeWord = `(?:node|server|instance)`
	// nodeMark stands for a node in a line whose grammar is checked.
	nodeMark = "§"
)

var (
	// nodeName captures a role with its qualifier and its number, the number of a node, or the word that sets a node apart.
	nodeName = lazyre.New(`(?i)\b(?:(?:(new|old|former|other|another|first|second|third) )?(` + roleWord + `)(?: ` + nodeWord + `)?(?:[ _#-]?(\d\d?|(?-i:[A-H])))?|` +
		nodeWord + `[ _#-]?(\d\d?|(?-i:[A-H]))|(source|target|destination|new|other|another|first|second|third) ` + nodeWord + `)\b`)
	// nodeAddress captures a host and its port, or a port that a word introduces.
	nodeAddress = lazyre.New(`(?i)(?:\b(?:port|` + nodeWord + `)[ :=_-]+|(\b[\w.-]+|\[[\da-f:]+\]):|:)(\d{4,5})\b`)
	// barePort captures a number that stands where a node would, and counts nothing.
	barePort = lazyre.New(`(?i)(^\W*|\b(?:on|to|at|from) |` + nodeMark + `\W*|\( ?)(\d{4,5})(\s*$|\s*[^\w\s.]|\.(?:\s|$)| (?:run|type|do|send|and|i|we)\b)`)
	// onlyNode matches a line that has a node and nothing else, as "### On the replica (port 7001):".
	onlyNode = lazyre.New(`(?i)^[\W\d_]*?(?:(?:then|now|next|and|back|meanwhile|finally|again|on|in|at|from|the|its|a|redis|valkey)\W+)*` + nodeMark +
		`(?:[\W_]|\b(?:on|at|the|side|again|shell|terminal|console)\b)*$`)
	// leadingNode matches a sentence that begins with the place of its commands.
	leadingNode = lazyre.New(`(?i)^[\W\d_]*(?:(?:then|now|next|and|back|meanwhile|finally),? )*(?:on|at|from) (?:the |its |a )?` + nodeMark)
	// orderedNode matches a sentence that sends the reader, or a command, to a node.
	orderedNode = lazyre.New(`(?i)\b(?:(?:run|ran|execut\w+|issu\w+|typed?|do|did|try|same|read|write|check|query)\b.* (?:on|against|from)|` +
		`(?:connect\w*|send|sent|switch|go)\b.* ?\bto) (?:the |its |a )?` + nodeMark)
	// decorated matches a line that is set off as a comment or a heading is.
	decorated = lazyre.New(`^[#/\[(*=-]|:$`)
)

// parseCaption returns nil unless a line speaks of a node.
func parseCaption(text string) *caption {
	hasCommand := false
	text = codeSpan.ReplaceAllStringFunc(text, func(span string) string {
		if span = strings.Trim(span, "`"); !isCommand(span) {
			return span
		}
		hasCommand = true
		return "" // its arguments may be other nodes
	})
	var names, addrs []string
	text = nodeAddress.ReplaceAllStringFunc(text, func(found string) string {
		m := nodeAddress.FindStringSubmatch(found)
		if name := nodeName.FindStringSubmatch(m[1]); name != nil && name[0] == m[1] {
			names, m[1] = append(names, nameOf(name)), ""
		}
		addrs = append(addrs, ParseAddress(m[1]+":"+m[2]).String())
		return nodeMark
	})
	text = nodeName.ReplaceAllStringFunc(text, func(found string) string {
		names = append(names, nameOf(nodeName.FindStringSubmatch(found)))
		return nodeMark
	})
	text = barePort.ReplaceAllStringFunc(text, func(found string) string {
		m := barePort.FindStringSubmatch(found)
		addrs = append(addrs, LoopbackIP+":"+m[2])
		return m[1] + nodeMark + m[3]
	})
	names, addrs = slices.Compact(names), slices.Compact(addrs)
	if len(names)+len(addrs) == 0 {
		return nil
	}
	if len(names) > 1 || len(addrs) > 1 || !sameNode.MatchString(text) {
		return &caption{}
	}
	c := &caption{name: strings.Join(names, ""), addr: strings.Join(addrs, ""), isLabel: onlyNode.MatchString(text)}
	introduces := hasCommand || strings.HasSuffix(strings.TrimRight(text, "*_ "), ":")
	c.sure = c.isLabel || leadingNode.MatchString(text) || introduces && orderedNode.MatchString(text)
	return c
}

// sameNode matches a line in which a name and an address stand together, and so are of one node.
var sameNode = lazyre.New(`(?i)^[^` + nodeMark + `]*` + nodeMark + `(?:(?:\W|\b(?:on|at|the)\b)*` + nodeMark + `)?[^` + nodeMark + `]*$`)

// nameOf returns one spelling for a match of nodeName.
func nameOf(m []string) string {
	qualifier, role := strings.ToLower(m[1]+m[5]), strings.NewReplacer("primary", roleMaster, "slave", roleReplica).Replace(strings.ToLower(m[2]))
	name := cmp.Or(role, "node") + strings.ToLower(m[3]+m[4])
	if qualifier != "" {
		return qualifier + "-" + name
	}
	return name
}
