package faulty

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"time"
)

// Witnessed is the kind of a server that has the fault [Server.Fault], and writes a line to a file of its own, the witness, each time it fails.
// A test thus knows what has happened without asking slotdiff.
const Witnessed Kind = "witnessed"

// Effect is the way in which a [Fault] shows.
type Effect string

// These are the effects.
const (
	Crashing      Effect = "crash"         // the process ends, as [Fault].End says
	Hanging       Effect = "hang"          // the process passes nothing on any more, on the bus either
	Garbling      Effect = "garble"        // the next reply on that connection is not RESP
	Contradicting Effect = "contradiction" // from then on, the process is a master in CLUSTER NODES and a replica in ROLE
)

// End is a way in which a process ends without being asked to. The zero value is a panic.
type End string

// Ends lists every way. All but the panic are commands of a shell that takes the place of the process, so the log says nothing.
var Ends = []End{"", "exit 0", "exit 1", "kill -SEGV $$", "kill -FPE $$", "kill -ILL $$", "kill -ABRT $$", "kill -PIPE $$", "kill -TERM $$", "kill -KILL $$"}

// Fault says how and when a server of the kind [Witnessed] fails. The zero value never does.
type Fault struct {
	Effect Effect
	// End is the way in which the effect [Crashing] ends the process.
	End End
	// Trigger is a text in the requests or packets that count. If it is empty, every request does. Whatever arrives in one read is one request.
	Trigger string
	// First is the number of the first of them that fails, counted from 1 over all starts of the server.
	First int64
	// Every is the distance to the next one that fails: 1 for a steady fault, more for a rare one, and 0 for one that comes once.
	Every int64
}

// Requests is the counter in Dir of all requests to a server of the kind [Witnessed]. That kind also counts its [Starts].
const Requests = "requests"

const (
	witnessFile = "witness"
	triggers    = "triggers"
)

// Sighting is one line of the witness.
type Sighting struct {
	Effect Effect
	PID    int
	// Request is the value of the counter [Requests] at that moment.
	Request int64
	// Node is the name that slotdiff has given the server's directory, such as "a" or "probe".
	Node string
}

// Sightings reads the witness.
func (s Server) Sightings() ([]Sighting, error) {
	text, err := os.ReadFile(filepath.Join(s.Dir, witnessFile))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	var all []Sighting
	for line := range strings.Lines(string(text)) {
		if !strings.HasSuffix(line, "\n") {
			break // it is being written
		}
		var one Sighting
		if _, err := fmt.Sscan(line, &one.Effect, &one.PID, &one.Request, &one.Node); err != nil {
			return nil, fmt.Errorf("line %q of the witness: %w", line, err)
		}
		all = append(all, one)
	}
	return all, nil
}

// Count reads a counter in Dir.
func (s Server) Count(name string) int64 {
	info, err := os.Stat(filepath.Join(s.Dir, name))
	if err != nil {
		return 0
	}
	return info.Size()
}

// testify adds a line to the witness. It is called before the failure can show.
func (p *proxy) testify() {
	file, err := os.OpenFile(filepath.Join(p.Dir, witnessFile), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	check(err)
	defer file.Close()
	_, err = fmt.Fprintln(file, p.Fault.Effect, os.Getpid(), p.Count(Requests), p.node)
	check(err)
}

// isDue counts a read, and reports whether it sets the fault off.
func (p *proxy) isDue(read []byte) bool {
	f := p.Fault
	if f.Effect == "" || !bytes.Contains(read, []byte(f.Trigger)) {
		return false
	}
	past := p.count(triggers) - f.First
	return past == 0 || past > 0 && f.Every > 0 && past%f.Every == 0
}

// fail crashes or hangs, or begins to contradict itself. A process crashes or hangs only once.
func (p *proxy) fail() {
	switch p.Fault.Effect {
	case Crashing:
		p.frozen.Lock()
		p.testify()
		if p.Fault.End != "" {
			check(syscall.Exec("/bin/sh", []string{"sh", "-c", string(p.Fault.End)}, nil))
		}
		panic(Panic)
	case Hanging:
		p.frozen.Lock()
		p.testify()
	case Contradicting:
		p.contradicts.Store(true)
	}
}

// These are the beginnings of the answer to ROLE.
var (
	roleMaster  = []byte("*3\r\n$6\r\nmaster\r\n:")
	roleReplica = []byte("*3\r\n$5\r\nslave\r\n:")
)

// relayWitnessed serves a client. A wrong reply enters the witness when it is sent, and a contradiction only the first time in each process.
func (p *proxy) relayWitnessed(client, node net.Conn) {
	var garbles atomic.Bool
	requests := func(read []byte) []byte {
		p.count(Requests)
		if p.isDue(read) {
			garbles.Store(p.Fault.Effect == Garbling)
			p.fail()
		}
		return read
	}
	replies := func(read []byte) []byte {
		if garbles.Swap(false) {
			p.testify()
			return append([]byte("?what\r\n"), read...)
		}
		if p.contradicts.Load() && bytes.Contains(read, roleMaster) {
			p.contradicted.Do(p.testify)
			return bytes.ReplaceAll(read, roleMaster, roleReplica)
		}
		return read
	}
	both(client, node, func() { p.pump(node, client, requests) }, func() { p.pump(client, node, replies) })
}

// endWithParent ends the server once the process that has started it is gone, as after kill -9.
func endWithParent() {
	parent := os.Getppid()
	for range time.Tick(time.Second) {
		if os.Getppid() != parent {
			os.Exit(0)
		}
	}
}
