package session

import (
	"cmp"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// This file parses captions. A caption is a line of prose, such as "On the replica:", that names the node for the commands after it.

// caption is a line of prose that mentions a node.
type caption struct {
	// name is a role or a nickname, as "replica" or "node2", and addr is HOST:PORT. Either may be empty.
	name, addr string
	// sure is set if the line clearly says that the next commands go to the node that it mentions. isLabel is set if the line says nothing else, as
	// in "Replica:".
	sure, isLabel bool
}

// The roles, spelled as they are in the names of nodes, such as "replica2".
const (
	roleMaster  = "master"
	roleReplica = "replica"
)

const (
	roleWord = `(?:master|primary|replica|slave)`
	nodeWord = `(?:node|server|instance)`
	// nodeMark replaces each mention of a node in a line, so that the patterns below can match the grammar around the mention.
	nodeMark = "§"
)

var (
	// nodeName matches the name of a node: a role with an optional qualifier and number ("old master 2"), a numbered node ("node 2"), or a qualified
	// node ("source node").
	nodeName = lazyre.New(`(?i)\b(?:(?:(new|old|former|other|another|first|second|third) )?(` + roleWord + `)(?: ` + nodeWord + `)?(?:[ _#-]?(\d\d?|(?-i:[A-H])))?|` +
		nodeWord + `[ _#-]?(\d\d?|(?-i:[A-H]))|(source|target|destination|new|other|another|first|second|third) ` + nodeWord + `)\b`)
	// nodeAddress captures a host and its port ("127.0.0.1:7001"), or a port after a word that introduces it ("port 7001").
	nodeAddress = lazyre.New(`(?i)(?:\b(?:port|` + nodeWord + `)[ :=_-]+|(\b[\w.-]+|\[[\da-f:]+\]):|:)(\d{4,5})\b`)
	// barePort captures a port that stands alone where a node would, as in "on 7001:". A number that counts something, as in "to 5000 keys", does not
	// match.
	barePort = lazyre.New(`(?i)(^\W*|\b(?:on|to|at|from) |` + nodeMark + `\W*|\( ?)(\d{4,5})(\s*$|\s*[^\w\s.]|\.(?:\s|$)| (?:run|type|do|send|and|i|we)\b)`)
	// onlyNode matches a line that has a node and nothing else, as "### On the replica (port 7001):".
	onlyNode = lazyre.New(`(?i)^[\W\d_]*?(?:(?:then|now|next|and|back|meanwhile|finally|again|on|in|at|from|the|its|a|redis|valkey)\W+)*` + nodeMark +
		`(?:[\W_]|\b(?:on|at|the|side|again|shell|terminal|console)\b)*$`)
	// leadingNode matches a sentence that begins by saying where its commands run, as in "Then, on the replica, run".
	leadingNode = lazyre.New(`(?i)^[\W\d_]*(?:(?:then|now|next|and|back|meanwhile|finally),? )*(?:on|at|from) (?:the |its |a )?` + nodeMark)
	// orderedNode matches a sentence that sends the reader or a command to a node, as in "Run this on the replica" or "Connect to node 2".
	orderedNode = lazyre.New(`(?i)\b(?:(?:run|ran|execut\w+|issu\w+|typed?|do|did|try|same|read|write|check|query)\b.* (?:on|against|from)|` +
		`(?:connect\w*|send|sent|switch|go)\b.* ?\bto) (?:the |its |a )?` + nodeMark)
	// decorated matches a line that is marked like a comment or a heading: it begins with a sign such as "#", or ends with a colon.
	decorated = lazyre.New(`^[#/\[(*=-]|:$`)
)

// parseCaption reads a line of prose that may say which node gets the next commands, such as "On the replica:". It returns nil unless text mentions
// a node. If text mentions several nodes, the caption has neither a name nor an address.
func parseCaption(text string) *caption {
	hasCommand := false
	text = codeSpan.ReplaceAllStringFunc(text, func(span string) string {
		if span = strings.Trim(span, "`"); !isCommand(span) {
			return span
		}
		hasCommand = true
		return "" // drop the command, whose arguments may name other nodes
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

// sameNode matches a line that mentions only one node: once, or by a name and an address that stand together, as in "replica (port 7001)".
var sameNode = lazyre.New(`(?i)^[^` + nodeMark + `]*` + nodeMark + `(?:(?:\W|\b(?:on|at|the)\b)*` + nodeMark + `)?[^` + nodeMark + `]*$`)

// nameOf returns the canonical spelling of a match of nodeName. For example, "Slave #2" becomes "replica2", and "old primary" becomes "old-master".
func nameOf(m []string) string {
	qualifier, role := strings.ToLower(m[1]+m[5]), strings.NewReplacer("primary", roleMaster, "slave", roleReplica).Replace(strings.ToLower(m[2]))
	name := cmp.Or(role, "node") + strings.ToLower(m[3]+m[4])
	if qualifier != "" {
		return qualifier + "-" + name
	}
	return name
}
