package importer

import (
	"crypto/sha1" //nolint:gosec // Redis names scripts by it
	"encoding/hex"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

var monitorLine = regexp.MustCompile(`^\+?\d{9,}\.\d+ (?:\[(\d+) (\S+)\] )?(".*)$`)

// monitorReader follows the scripts of a MONITOR log, which shows the commands that a script runs but often not its text.
type monitorReader struct {
	scripts scripts
	unknown *action // the call of a script that the log does not have, while its commands follow
	ran     bool    // some have
	// early holds the commands of a script that precede its call, as in the log of Redis 6.2 and 7.0.
	early    []*action
	inScript bool // the last command of a client called a script
}

// monitored reads a line of MONITOR's output. It only counts where no typed commands could duplicate it.
func (r *textReader) monitored(db, client, text string, counts bool) {
	r.closeOutput()
	args, ok := splitArgs(text)
	if !counts {
		r.note(r.where(), "skipped: MONITOR's output in a transcript that has typed commands")
		return
	}
	if !ok {
		r.note(r.where(), "skipped: the line is cut off")
		return
	}
	n, _ := strconv.ParseUint(db, 10, 16) // old servers show none
	a := &action{where: r.where(), addr: r.current.addr, conn: client, args: args, db: uint16(n), showsDB: true, blocked: true, logged: true}
	switch m := &r.monitor; {
	case client == "lua" && m.unknown != nil:
		r.addEffect(a)
	case client == "lua" && (!m.inScript || len(m.early) > 0):
		m.early = append(m.early, a)
	case client == "lua": // the script is run again
	default:
		r.clientCommand(a)
	}
}

func (r *textReader) clientCommand(a *action) {
	m := &r.monitor
	early := m.early
	m.scripts.learn(a)
	r.endScript()
	m.inScript = a.callsScript() && early == nil
	if !m.scripts.lacks(a) {
		r.add(a)
		return
	}
	m.unknown = a
	for _, effect := range early {
		r.addEffect(effect)
	}
	if early != nil {
		r.endScript()
	}
}

func (r *textReader) addEffect(a *action) {
	a.conn, a.blocked, r.monitor.ran = r.monitor.unknown.conn, false, true
	r.add(a)
}

// endScript says what became of a call whose script the log lacks.
func (r *textReader) endScript() {
	m := &r.monitor
	switch {
	case m.unknown == nil:
	case m.ran:
		r.note(m.unknown.where, "the log lacks the script of %s, so the commands that it ran take its place", m.unknown.name())
	default:
		r.note(m.unknown.where, "%s was left out: the log has neither its script nor a command that it ran", m.unknown.name())
	}
	m.unknown, m.ran, m.early = nil, false, nil
}

func (a *action) callsScript() bool {
	return a.is("EVAL", "EVAL_RO", "EVALSHA", "EVALSHA_RO", "FCALL", "FCALL_RO")
}

// scripts are the scripts and function libraries that an input has loaded so far.
type scripts struct {
	hashes    map[string]bool
	libraries []string
}

func (s *scripts) learn(a *action) {
	if s.hashes == nil {
		s.hashes = map[string]bool{}
	}
	var text string
	switch {
	case a.is("FUNCTION LOAD", "FUNCTION RESTORE"):
		s.libraries = append(s.libraries, a.args[len(a.args)-1])
		return
	case a.is("EVAL", "EVAL_RO") && len(a.args) > 1:
		text = a.args[1]
	case a.is("SCRIPT LOAD") && len(a.args) > 2:
		text = a.args[2]
	default:
		return
	}
	sum := sha1.Sum([]byte(text)) //nolint:gosec // see the import
	s.hashes[hex.EncodeToString(sum[:])] = true
}

// lacks reports whether a command calls a script or a function that has not been loaded.
func (s *scripts) lacks(a *action) bool {
	if len(a.args) < 2 {
		return false
	}
	return a.is("EVALSHA", "EVALSHA_RO") && !s.hashes[strings.ToLower(a.args[1])] ||
		a.is("FCALL", "FCALL_RO") && !slices.ContainsFunc(s.libraries, func(text string) bool { return strings.Contains(text, a.args[1]) })
}
