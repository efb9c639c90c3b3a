package cause

import (
	"cmp"
	"slices"
	"strings"
	"sync"

	"github.com/slotdiff/slotdiff/fixtures/commands"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/matrix"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// This file finds the differences that only follow from an earlier step. That changes their name and nothing else: they still fail a run,
// and a baseline still lists each of them.

// blameEarlier gives the causes of a step the key of the stray reply, the malformed reply, the missing command or the refused
// payload that they follow from.
func blameEarlier(c *scenario.Case, res *verdict.Result, step *verdict.Step, causes []verdict.Cause) {
	st := find(c, step)
	if st == nil || matrix.IsRow(st) {
		return
	}
	shift, shifted := shiftedBy(c, res, step, st)
	for i := range causes {
		v := &causes[i]
		origin, found := shift, shifted
		if !found {
			origin, found = missingBefore(c, res, st, v.Key)
		}
		if found {
			v.Exact, v.Key, v.Title, v.Follows = cmp.Or(v.Exact, v.Key), origin.Key, origin.Title, true
		}
	}
}

// shiftedBy returns the cause that has put the replies on the connection of a step out of step with its commands, if there is one.
func shiftedBy(c *scenario.Case, res *verdict.Result, step *verdict.Step, st *scenario.Step) (origin verdict.Cause, found bool) {
	previous := "" // the name of the step before on this connection
	for _, before := range append(stepsBefore(res, step), step) {
		sent := find(c, before)
		if sent == nil || sent.Actor != st.Actor || before.Target == nil {
			continue
		}
		i := slices.IndexFunc(res.Causes, func(v verdict.Cause) bool { return v.Line == before.Line && v.Kind != string(Invariant) })
		if lines := before.Target.Lines; before != step && i >= 0 && len(lines) > 0 && lineClass(lines[len(lines)-1]) == "malformed reply" {
			return res.Causes[i], true
		}
		name := verb.Describe(c, sent)
		switch {
		case !found && hasStrayReply(c, before, sent):
			if unread, ok := strings.CutPrefix(previous, "send "); ok { // the case expects no reply to it
				name = unread
			}
			key := causekey.Key{Kind: causekey.Divergence, Subject: name, Got: causekey.StrayReply}
			origin.Key, origin.Title, found = key.String(), name+": a reply too many, so the later ones answer the wrong commands", true
		case before != step && (name == "close" || slices.Contains(before.Target.Lines, "closed")):
			found = false // the next step has a new connection
		}
		previous = name
	}
	return origin, found
}

// hasStrayReply reports whether the target sent more than the reply to a command, and the reference did not. A case reads a
// further reply of the reference with recv.
func hasStrayReply(c *scenario.Case, step *verdict.Step, st *scenario.Step) bool {
	if !step.Target.Surplus || step.Oracle != nil && step.Oracle.Surplus {
		return false
	}
	for _, later := range c.Steps() {
		if later.Line > st.Line && later.Actor == st.Actor {
			return !strings.HasPrefix(verb.Describe(c, later), "recv")
		}
	}
	return !endless.MatchString(verb.Describe(c, st))
}

// endless matches the commands that the reference answers with more than one reply.
var endless = lazyre.New(`SUBSCRIBE$|^(MONITOR|P?SYNC)$`)

func stepsBefore(res *verdict.Result, step *verdict.Step) (out []*verdict.Step) {
	for i := range res.Steps {
		if res.Steps[i].Line < step.Line {
			out = append(out, &res.Steps[i])
		}
	}
	return out
}

// missingBefore returns the missing command or the refused payload that a difference in a step depends on, if there is one.
func missingBefore(c *scenario.Case, res *verdict.Result, st *scenario.Step, key string) (origin verdict.Cause, found bool) {
	if g, _ := causekey.GroupOf(key); g.Theme == causekey.MissingCommands || g.Theme == causekey.AnyWording || g.Theme == causekey.RDBVersion {
		return origin, false
	}
	misrouted := causekey.Parse(key).IsMisrouted()
	for _, v := range slices.Backward(res.Causes) {
		i := slices.IndexFunc(res.Steps, func(s verdict.Step) bool { return s.Line == v.Line })
		if g, _ := causekey.GroupOf(v.Key); g.Theme != causekey.MissingCommands && g != causekey.RDBVersionRead || i < 0 || v.Line >= st.Line {
			continue
		}
		if affects(c, &res.Steps[i], st, misrouted) {
			return v, true
		}
	}
	return origin, false
}

var (
	// ofConnection matches the commands that change how later ones on their connection are answered.
	ofConnection = lazyre.New(`^(READONLY|READWRITE|SELECT|HELLO|RESET|AUTH|MULTI|DISCARD|(UN)?WATCH|CLIENT .*)$`)
	// reaches matches the commands that others depend on although their reply is not +OK.
	reaches = lazyre.New(`SUBSCRIBE$|PUBLISH$|^(SCRIPT LOAD|FUNCTION LOAD|EXEC|send .*)$`)
	// readsEveryKey matches the steps that show keys without naming them.
	readsEveryKey = lazyre.New(`DBSIZE|KEYS$|SCAN$|RANDOMKEY|KEYSINSLOT|EXEC$|^recv|snapshot (keys|state)`)
)

// affects reports whether a step that the target did not execute would have changed the answer to a later one. misrouted says that the
// later answers differ in where a key belongs, which does not depend on any data.
func affects(c *scenario.Case, skipped *verdict.Step, later *scenario.Step, misrouted bool) bool {
	st, want := find(c, skipped), skipped.Want
	if skipped.Oracle != nil {
		want = skipped.Oracle.Lines
	}
	if len(want) > 0 && strings.Contains(want[0], refusedVersion) { // it is the reference that did not execute it
		want = skipped.Target.Lines
	}
	if st == nil || len(want) == 0 || strings.HasPrefix(want[0], "-") { // the reference did not execute it either
		return false
	}
	name, laterName := verb.Describe(c, st), verb.Describe(c, later)
	sameConn := st.Actor == later.Actor
	info := commandInfo()[strings.ToLower(strings.Replace(name, " ", "|", 1))]
	switch {
	case want[0] == "+QUEUED":
		return sameConn && laterName == "EXEC"
	case name == "ASKING":
		return sameConn && !slices.ContainsFunc(c.StepList(), func(s *scenario.Step) bool {
			return s.Actor == st.Actor && st.Line < s.Line && s.Line < later.Line && verb.Describe(c, s) != "MULTI"
		})
	case ofConnection.MatchString(name) && (want[0] == "+OK" || !strings.HasPrefix(name, "CLIENT ")):
		return sameConn
	case strings.HasPrefix(name, "CLUSTER "):
		return want[0] == "+OK"
	case misrouted:
		return false
	case len(info.KeySpecs) == 0 || reaches.MatchString(name):
		return want[0] == "+OK" || reaches.MatchString(name)
	}
	return slices.Contains(info.Flags, "write") && (readsEveryKey.MatchString(laterName) || sharesKey(st, info, later))
}

// sharesKey reports whether a step names a key of an earlier command. Where its keys have no fixed place, any argument counts.
func sharesKey(st *scenario.Step, info commands.Info, later *scenario.Step) bool {
	named := strings.Fields(later.Text())
	last := info.LastKey
	if last < 0 {
		last += len(st.Words)
	}
	for i, w := range st.Words {
		isKey := i > 0 && (slices.Contains(info.Flags, "movablekeys") || info.FirstKey <= i && i <= last)
		if isKey && slices.Contains(named[1:], w.String()) {
			return true
		}
	}
	return false
}

// commandInfo is the reference's table of commands, by names such as "config|get".
var commandInfo = sync.OnceValue(func() map[string]commands.Info {
	byName := map[string]commands.Info{}
	for _, info := range commands.Table() {
		byName[info.Name] = info
	}
	return byName
})
