package session

import (
	"crypto/sha1" //nolint:gosec // Redis names scripts by it
	"encoding/hex"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/internal/lazyre"
)

var monitorLine = lazyre.New(`^\+?\d{9,}\.\d+ (?:\[(\d+) (\S+)\] )?(".*)$`)

// monitorReader follows the scripts of a MONITOR log, which shows the commands that a script runs but often not its text.
type monitorReader struct {
	scripts Scripts
	unknown *Action // an EVALSHA or FCALL whose script is not in the log, while the script's commands are being read
	ran     bool    // the log has shown at least one command of that script
	// early holds the commands of a script that precede its call, as in the log of Redis 6.2 and 7.0.
	early    []*Action
	inScript bool // the last command of a client called a script
}

// monitored reads a line of MONITOR's output. counts is false if the input also has typed commands. The line is then skipped with a note, because it may
// repeat one of those commands.
func (r *textReader) monitored(db, client, text string, counts bool) {
	r.closeOutput()
	args, ok := splitArgs(text)
	if !counts {
		r.Note(r.where(), "skipped: MONITOR's output in a transcript that has typed commands")
		return
	}
	if !ok {
		r.Note(r.where(), "skipped: the line is cut off")
		return
	}
	n, _ := strconv.ParseUint(db, 10, 16) // old servers show none
	a := &Action{Where: r.where(), Addr: r.current.addr, Conn: client, Args: args, DB: uint16(n), ShowsDB: true, Blocked: true, logged: true}
	switch m := &r.monitor; {
	case client == "lua" && m.unknown != nil:
		r.addEffect(a)
	case client == "lua" && (!m.inScript || len(m.early) > 0):
		m.early = append(m.early, a)
	case client == "lua": // skipped: the case calls the script, which runs this command again
	default:
		r.clientCommand(a)
	}
}

func (r *textReader) clientCommand(a *Action) {
	m := &r.monitor
	early := m.early
	m.scripts.Learn(a)
	r.endScript()
	m.inScript = a.CallsScript() && early == nil
	if !m.scripts.Lacks(a) {
		r.Add(a)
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

func (r *textReader) addEffect(a *Action) {
	a.Conn, a.Blocked, r.monitor.ran = r.monitor.unknown.Conn, false, true
	r.Add(a)
}

// endScript ends the pending call of a script that is not in the log, if there is one. It notes for the user whether the script's commands took the call's
// place, or the call was left out.
func (r *textReader) endScript() {
	m := &r.monitor
	switch {
	case m.unknown == nil:
	case m.ran:
		r.Note(m.unknown.Where, "the log lacks the script of %s, so the commands that it ran take its place", m.unknown.Name())
	default:
		r.Note(m.unknown.Where, "%s was left out: the log has neither its script nor a command that it ran", m.unknown.Name())
	}
	m.unknown, m.ran, m.early = nil, false, nil
}

// CallsScript reports whether the command runs a script or a function.
func (a *Action) CallsScript() bool {
	return a.Is("EVAL", "EVAL_RO", "EVALSHA", "EVALSHA_RO", "FCALL", "FCALL_RO")
}

// Scripts are the scripts and function libraries that an input has loaded so far.
type Scripts struct {
	hashes    map[string]bool
	libraries []string
}

// Learn records the script or the library that an action loads, if any.
func (s *Scripts) Learn(a *Action) {
	if s.hashes == nil {
		s.hashes = map[string]bool{}
	}
	var text string
	switch {
	case a.Is("FUNCTION LOAD", "FUNCTION RESTORE"):
		s.libraries = append(s.libraries, a.Args[len(a.Args)-1])
		return
	case a.Is("EVAL", "EVAL_RO") && len(a.Args) > 1:
		text = a.Args[1]
	case a.Is("SCRIPT LOAD") && len(a.Args) > 2:
		text = a.Args[2]
	default:
		return
	}
	sum := sha1.Sum([]byte(text)) //nolint:gosec // see the import
	s.hashes[hex.EncodeToString(sum[:])] = true
}

// Lacks reports whether a command calls a script or a function that has not been loaded.
func (s *Scripts) Lacks(a *Action) bool {
	if len(a.Args) < 2 {
		return false
	}
	return a.Is("EVALSHA", "EVALSHA_RO") && !s.hashes[strings.ToLower(a.Args[1])] ||
		a.Is("FCALL", "FCALL_RO") && !slices.ContainsFunc(s.libraries, func(text string) bool { return strings.Contains(text, a.Args[1]) })
}
