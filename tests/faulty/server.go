// Package faulty is the server with faults that tests share: the bundled node on 127.0.0.2 behind a proxy on 127.0.0.1. [Server] lists the faults,
// and tests/mock is the program.
//
//	mock := setuptest.Build(t, t.TempDir(), "../mock")
//	target := faulty.Server{Dir: t.TempDir(), Lacks: []string{"LOLWUT"}}.Spec(mock)
package faulty

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kballard/go-shellquote"

	"github.com/slotdiff/slotdiff/node/server"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// Server lists the faults of one server. Commands are named by one word or two.
type Server struct {
	// Dir has the files by which all starts of the server count together.
	Dir string

	// Kind is a fault in the stream of bytes, and Args are its arguments (bytes.go). If it is set, no fault of commands applies.
	Kind Kind
	Args []string
	// Trigger is a part of the requests that the proxy counts. It crashes, hangs or slows down at the third, or crashes late at number Late.
	Trigger string
	Late    int64
	// A wrong answer has From, and To at Offset from there. One of Every such answers is about one of a thousand answers of any kind.
	From, To string
	Offset   int
	Every    int64
	// Start says which of five starts is wrong, after those that open the driver. Zero is the fifth.
	Start int64
	// Reply is the number of the one reply that is dropped, garbled or delayed, counted over all servers from the first request that
	// has Trigger.
	Reply int64

	// Fault is the fault of the kind [Witnessed] (witness.go).
	Fault Fault

	// These are the faults of a young server (young.go).

	// Missing are unknown commands, and Stubs those that answer +OK and do nothing. With Agrees, so does every unknown command.
	Missing, Stubs []string
	Agrees         bool
	// Unlisted also leaves the missing commands out of COMMAND.
	Unlisted bool
	// Fields are left out of INFO and CLUSTER INFO.
	Fields []string
	// SharedMulti keeps one transaction for all connections.
	SharedMulti bool
	// Malformed gets a reply that is not RESP, Twice gets two replies, and Crashes ends the server. Each is a command, or empty.
	// Crashes may also name a type of packet, as in "packet UPDATE".
	Malformed, Twice, Crashes string
	// Disabled are commands that it knows and refuses, although cases wait for their effects.
	Disabled []string
	// Locks is a command after which SET and DEL never return, on any connection.
	Locks string
	// WrongRole makes ROLE contradict CLUSTER NODES, so that an invariant never holds.
	WrongRole bool
	// OwnBus ignores nodes.conf and the packets of puppets.
	OwnBus bool
	// Managed leaves the topology to the user Operator, and shows none after a start until that user has logged in. No seed has that flaw.
	Managed bool
	// Slow delays every assignment of slots, and Unsteady refuses the first one on some of its nodes.
	Slow, Unsteady bool
	// Elects is for how many milliseconds after its start the server refuses keys and CLUSTER NODES, while CLUSTER INFO says that it is up.
	// No seed has that flaw.
	Elects int
	// Regressed gives ECHO a wrong answer. No seed has that flaw.
	Regressed bool
	// FirstCrash, if set, is a file that the first server to crash creates. That crash has another name than all later ones.
	FirstCrash string

	// These are the faults of one of two builds (builds.go).

	// Name is one letter. It lets the input carry faults: "ECHO FAULT:NAMES:ANY" has that fault on the builds whose names are among NAMES.
	// One pair of builds therefore serves for many cases.
	Name string
	// Label replaces the line of INFO that has the version, unless it is empty.
	Label string
	// Swaps replaces the first words of a request. The replacements "crash" and "vary" are those faults.
	Swaps map[string]string
	// Rewrites replaces texts in replies. RANDOM in a replacement is another text each time.
	Rewrites map[string]string
	// Piped is a command that runs as EXISTS if it arrives in one piece with another.
	Piped string
	// NewPackets sends peers a packet of an unknown type before each PONG, and gives that an unknown extension with random bytes.
	NewPackets bool
	// Lacks are the commands that the build does not know.
	Lacks []string
	// Refuses is a directive with which the build does not start.
	Refuses string
	// Fixed starts with every slot, and lets only the operator change the topology.
	Fixed bool
	// NoReplication leaves that section out of INFO.
	NoReplication bool
	// LosesEvery makes the first server that gets an INCR, and then every nth, acknowledge those writes without applying them.
	LosesEvery int
	// FailedSetUps is how many servers with the directive "maxclients 777" refuse their slots.
	FailedSetUps int
}

// Operator is the user as whom a topology hook logs in. That user's commands have no faults.
const Operator = "operator"

// proxy gives one node the faults of a server.
type proxy struct {
	Server
	// backend is the node's address for clients.
	backend string
	// node is as in [Sighting].
	node     string
	loses    func() bool
	wrong    bool // in this start
	requests atomic.Int64
	frozen   sync.RWMutex
	// elected is when the refusals of [Server].Elects end.
	elected time.Time

	slow, inMulti, assigned, operated, locked, contradicts atomic.Bool

	contradicted sync.Once
}

// Serve starts the server from a configuration file, and does not return.
func (s Server) Serve(conf string) {
	if s.Kind == "hostile-log" {
		fmt.Printf("::error title=LOG::injected\n%s\n  ::stop-commands::x\n", hostile)
		os.Exit(1)
	}
	if s.Kind == Witnessed {
		runtime.GOMAXPROCS(1) // tests start it thousands of times, and idle threads cost processor time
	}
	text, err := os.ReadFile(conf)
	check(err)
	port := directive(text, "port", 0)
	p := &proxy{Server: s, backend: fmt.Sprint("127.0.0.2:", port)}
	p.node, _, _ = strings.Cut(filepath.Base(filepath.Dir(conf)), ".")
	p.wrong = p.Kind == WrongStart && p.count(Starts)%5 == p.Start
	p.prepareBuild(conf, text)
	args := []string{conf, "--bind", "127.0.0.2"}
	if p.Managed { // its nodes have to reach each other
		args = append(args, "--bind-source-addr", "127.0.0.2", "--cluster-announce-ip", "127.0.0.2")
	}
	if p.OwnBus {
		args = append(args, "--cluster-config-file", "own.state")
	}
	go func() { os.Exit(server.Main(context.Background(), args, io.Discard, os.Stderr)) }()
	for range time.Tick(time.Millisecond) {
		if c, err := net.Dial("tcp", p.backend); err == nil {
			c.Close()
			break
		}
	}
	p.elected = time.Now().Add(time.Duration(p.Elects) * time.Millisecond)
	if p.Kind != "no-bus" { // without a bus, the probe of every run waits for four seconds
		listen(directive(text, "cluster-port", port+10000), p.relayBus)
	}
	switch p.Kind {
	case "":
		listen(port, p.relayCommands)
	case Witnessed:
		p.count(Starts)
		go endWithParent()
		listen(port, p.relayWitnessed)
	default:
		listen(port, p.relayBytes)
	}
	fmt.Println("Ready to accept connections")
	select {}
}

func directive(conf []byte, name string, fallback int) int {
	for _, m := range regexp.MustCompile(`(?m)^`+name+` "?([1-9]\d*)`).FindAllSubmatch(conf, -1) {
		fallback, _ = strconv.Atoi(string(m[1])) // they are digits
	}
	return fallback
}

// listen serves a port of the node on 127.0.0.1.
func listen(port int, relay func(client, node net.Conn)) {
	backend := fmt.Sprint("127.0.0.2:", port)
	l, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", port))
	check(err)
	go func() {
		for {
			client, err := l.Accept()
			check(err)
			go func() {
				defer client.Close()
				if node, err := net.Dial("tcp", backend); err == nil {
					defer node.Close()
					relay(client, node)
				}
			}()
		}
	}()
}

// both runs the two directions of a connection. Each ends its half alone, because a close with unread input would reset the connection.
func both(client, node net.Conn, requests, replies func()) {
	var directions sync.WaitGroup
	for to, relay := range map[net.Conn]func(){node: requests, client: replies} {
		directions.Go(func() {
			relay()
			_ = to.(*net.TCPConn).CloseWrite() // the peer may be gone
		})
	}
	directions.Wait()
}

// ask sends a request to the node on a connection of its own.
func (p *proxy) ask(request []byte) (resp.Value, error) {
	c, err := net.Dial("tcp", p.backend)
	if err != nil {
		return resp.Value{}, err
	}
	defer c.Close()
	if _, err := c.Write(request); err != nil {
		return resp.Value{}, err
	}
	return resp.NewReader(c, resp.Limits{}).Read()
}

// These counters in Dir are those of faults and of starts.
const (
	Occurred = "occurred"
	Starts   = "starts"
)

// count adds one to a counter that all starts share, and returns it.
func (p *proxy) count(name string) int64 {
	file, err := os.OpenFile(filepath.Join(p.Dir, name), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	check(err)
	defer file.Close()
	_, err = file.Write([]byte{0})
	check(err)
	n, err := file.Seek(0, io.SeekCurrent)
	check(err)
	return n
}

func check(err error) {
	if err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
}

// Spec returns the value of --target that starts the server with the program of tests/mock. It keeps the faults in Dir.
func (s Server) Spec(program string) string {
	text, err := json.Marshal(s)
	check(err)
	file := filepath.Join(s.Dir, "faults.json")
	check(os.WriteFile(file, text, 0o644))
	return "cmd:" + shellquote.Join(program, "file", file)
}
