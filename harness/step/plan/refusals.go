package plan

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/internal/lazyre"
)

var locksClientsOut = lazyre.New(`(?i)requirepass|\bACL|\buser\b|protected-mode`)

// refusals maps the codes of the errors with which a server refuses even PING (server.c:processCommand) to a pattern for the steps that can put a
// server into that state. For example, a step with requirepass explains NOAUTH.
var refusals = map[string]*lazyre.Regexp{
	"NOAUTH":     locksClientsOut,
	"NOPERM":     locksClientsOut,
	"DENIED":     locksClientsOut,
	"BUSY":       lazyre.New(`(?i)EVAL|FCALL|module`),
	"MASTERDOWN": lazyre.New(`(?i)serve-stale-data`),
	"MISCONF":    lazyre.New(`(?i)\bdisk\b|save|appendonly`),
	"LOADING":    lazyre.New(`(?i)master|slave|replica|puppet|MEET|restart|DEBUG|rdb|appendonly`),
	"ERR":        lazyre.New(`(?i)rename-command|maxclients`),
}

// ExplainsRefusal reports whether some step of a case can make a node answer PING with that error.
func (t *Traits) ExplainsRefusal(reply string) bool {
	code, _, _ := strings.Cut(reply, " ")
	leadsThere := refusals[code]
	return leadsThere != nil && slices.ContainsFunc(t.steps, func(st *verb.Reading) bool { return leadsThere.MatchString(st.Step.Text()) })
}
