package session

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/app/recording/reported"
)

// This file decides which node gets each command of a bug report, from a prompt or from a caption such as "On the replica:". It also finds the
// address behind a name such as "replica".

// naming is what the text of a bug report has said so far about the names and addresses of its nodes.
type naming struct {
	// caption is the latest line of prose that mentions a node, such as "On the replica:". It is nil once a prompt or the name of a terminal has
	// replaced it. captionAt is the index of its line.
	caption   *caption
	captionAt int
	// followed is set once a command has gone to the node that the latest caption names.
	followed bool
	// addrs has the addresses that the text has given to each name, in order. firstName has the first name that was given to each address.
	addrs     map[string][]string
	firstName map[string]string
	// firstUse has, for each name that was used before its address was known, the place in the input of the first such use.
	firstUse map[string]string
	// unclear has the lines that mention a node, but not clearly enough to send the next command there, if that command does not show its node
	// either. Each may get a note.
	unclear []unclearCaption
	// changesRoles is set once a command or an instruction has asked for a failover.
	changesRoles bool
}

type unclearCaption struct {
	where   string
	isFirst bool // no command precedes it
}

func newNaming() naming {
	return naming{addrs: map[string][]string{}, firstName: map[string]string{}, firstUse: map[string]string{}}
}

// readCaption reads a line of prose that may name a node, such as "On the replica:", and reports whether the line says for sure where the next
// commands go. namesTerminal is set if the line selects a terminal, as in "Terminal 2:".
func (r *textReader) readCaption(l line, namesTerminal bool) bool {
	c := parseCaption(l.text)
	if c != nil && namesTerminal && c.name+c.addr != "" {
		c.sure = true
	}
	isOutput := l.block > 0 && !decorated.MatchString(l.text) && !namesTerminal // such as a line of a log
	isPending := r.caption != nil && !r.followed
	switch {
	case isOutput:
		return false
	case c == nil && namesTerminal && !isPending, c == nil && isPending && !r.caption.sure && decorated.MatchString(l.text):
		r.caption = nil
	case c == nil, !c.sure && isPending && r.caption.sure:
	default:
		r.setCaption(c)
	}
	return c != nil && c.sure
}

func (r *textReader) setCaption(c *caption) { r.caption, r.captionAt, r.followed = c, r.at, false }

// nodeOf returns the address or the name of the node that gets the command on the current line, or "" if the text names no node for that command. own
// is the node that the line itself shows, such as in a prompt, and may be empty.
func (r *textReader) nodeOf(own string) string {
	c, where := r.caption, r.lines[r.captionAt].where()
	isNew := c != nil && !r.followed
	sure := c != nil && c.sure && (r.followed || !r.passedBlock())
	if own != "" && !hostAndPort.MatchString(own) { // a prompt such as "replica>" or "7001>"
		if named := parseCaption(own); named != nil && named.isLabel {
			own = cmp.Or(named.addr, named.name)
		}
	}
	switch {
	case own != "":
		r.caption = nil
		if isNew && sure && hostAndPort.MatchString(own) {
			r.bind(where, c.name, own)
		} else if isNew && sure && c.addr != "" && cmp.Or(c.name, own) == own {
			r.bind(where, own, c.addr)
		}
		return r.lookUp(r.where(), own)
	case c == nil:
		return ""
	case !sure:
		r.unclear, r.caption = append(r.unclear, unclearCaption{where, len(r.Actions) == 0}), nil
		return ""
	case isNew && c.addr != "":
		r.bind(where, c.name, c.addr)
	}
	return cmp.Or(c.addr, r.lookUp(where, c.name))
}

// passedBlock reports whether a code block without commands stands between the latest caption, such as "On the replica:", and the current line. The
// caption may then be meant for that block.
func (r *textReader) passedBlock() bool {
	return slices.ContainsFunc(r.lines[r.captionAt:r.at], func(l line) bool {
		return l.block > 0 && l.block != r.lines[r.at].block && l.block != r.lines[r.captionAt].block
	})
}

// bind records that the node called name has the address addr. It does nothing if name is empty.
func (r *textReader) bind(where, name, addr string) {
	if name == "" {
		return
	}
	addr = ParseAddress(addr).String()
	r.addrs[name] = append(r.addrs[name], addr)
	switch first := r.firstName[addr]; {
	case r.rolesMayHaveChanged():
	case first == "":
		r.firstName[addr] = name
	case first != name && strings.HasPrefix(first, "node") == strings.HasPrefix(name, "node"):
		r.Note(where, "%q has the same address as %q, so one node gets the commands of both; if they are two, give them different addresses", name, first)
	}
}

func (r *textReader) rolesMayHaveChanged() bool {
	return r.Hinted[HintFailOver] != "" || r.changesRoles
}

// lookUp returns the latest address of a name. An address, or a name without a known address, is returned unchanged.
func (r *textReader) lookUp(where, name string) string {
	if name == "" || hostAndPort.MatchString(name) {
		return name
	}
	addrs := r.addrs[name]
	isRole := strings.Contains(name, roleMaster) || strings.Contains(name, roleReplica)
	if isRole && r.rolesMayHaveChanged() || len(addrs) > 0 && slices.ContainsFunc(addrs, func(a string) bool { return a != addrs[0] }) {
		r.noteGuess(where, name)
	}
	if len(addrs) > 0 {
		return addrs[len(addrs)-1]
	}
	r.firstUse[name] = cmp.Or(r.firstUse[name], where)
	return name
}

func (r *textReader) noteGuess(where, name string) {
	r.Note(where, "the report does not say which node %.40q is, so its commands may go to the wrong one; put \"HOST:PORT>\" before them", name)
}

// resolveNames replaces the names that were used without an address, and fills in [Session.Replicas]. A name is kept if it may stand for a node that
// the text gives no address for.
func (r *textReader) resolveNames() {
	resolved := map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(r.firstUse)) {
		candidates, sure := r.candidatesFor(name)
		if !sure {
			r.noteGuess(r.firstUse[name], name)
		}
		resolved[name] = name
		if candidates != nil {
			resolved[name] = candidates[0]
		}
		if r.firstName[resolved[name]] == "" {
			r.firstName[resolved[name]] = name
		}
	}
	for _, a := range r.Actions {
		if addr, ok := resolved[a.Addr]; ok {
			a.Addr = addr
		}
	}
	for _, addr := range slices.Sorted(maps.Keys(r.firstName)) {
		if strings.HasPrefix(r.firstName[addr], roleReplica) {
			r.Replicas = append(r.Replicas, addr)
		}
	}
}

// noteUnclearCaptions adds a note for each line that mentions a node, but was not taken to say where the next commands go. Such a line before the
// first command gets no note if the input has only one node, because the line can only mean that node.
func (r *textReader) noteUnclearCaptions() {
	hasOneNode := r.firstListing() == nil && !slices.ContainsFunc(r.Actions, func(a *Action) bool { return a.Addr != r.Actions[0].Addr })
	for _, c := range r.unclear {
		if !c.isFirst || !hasOneNode {
			r.Note(c.where, "this line speaks of a node, but was not taken to say where the next commands go; if it does, put \"HOST:PORT>\" before them")
		}
	}
}

// candidatesFor returns the addresses that a name may stand for, the most likely first, and whether that choice is certain. An empty address stands
// for the default node, which gets the commands for which the text names no node.
func (r *textReader) candidatesFor(name string) (addrs []string, sure bool) {
	if addrs := r.addrs[name]; addrs != nil {
		return addrs, true
	}
	if members := r.firstListing(); members != nil {
		for _, m := range members {
			hasReplica := slices.ContainsFunc(members, func(o *reported.Member) bool { return o.Master == m.Name })
			switch {
			case name == roleReplica && m.Master != "", name == roleMaster && m.Master == "" && !hasReplica:
				addrs = append(addrs, m.Addr)
			case name == roleMaster && m.Master == "":
				addrs = slices.Insert(addrs, 0, m.Addr)
			}
		}
		return addrs, len(addrs) == 1
	}
	for _, a := range r.Actions {
		_, _, to := a.Redirect()
		for _, addr := range []string{a.Addr, cmp.Or(to, a.Addr)} {
			isNamed := r.firstUse[addr] != "" || r.firstName[ParseAddress(addr).String()] != ""
			if !isNamed && !slices.Contains(addrs, addr) {
				addrs = append(addrs, addr)
			}
		}
	}
	if name == roleMaster && len(addrs) == 1 {
		return addrs, false
	}
	// Commands for which the text names no node usually go to the master, so they raise no doubt that "replica" is another node.
	return nil, addrs == nil || name == roleReplica && slices.Equal(addrs, []string{""})
}

// firstListing returns the members of the earliest list of nodes in the text, such as the output of CLUSTER NODES, or nil.
func (r *textReader) firstListing() []*reported.Member {
	if len(r.Listings) > 0 {
		return r.Listings[0].Members
	}
	if at := slices.IndexFunc(r.Actions, func(a *Action) bool { return a.Listing != nil }); at >= 0 {
		return r.Actions[at].Listing.Members
	}
	return nil
}
