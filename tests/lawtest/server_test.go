//go:build slow

package lawtest

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/sha1"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/node/server"
	"github.com/slotdiff/slotdiff/wire/bus"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// This file alone is compiled into the server, which then starts several times as fast as an executable with the harness in it.
func init() {
	if len(os.Args) == 4 && os.Args[1] == "build" {
		serve(os.Args[2], os.Args[3])
	}
}

// build is the bundled node on 127.0.0.2 behind a proxy on 127.0.0.1. The input carries its faults: "ECHO FAULT:NAMES:ANY" has that fault
// on the builds whose names are among NAMES. One pair of builds therefore serves for many cases.
type build struct {
	// Name is one letter.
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
	// OwnBus closes the links of puppets, and ignores nodes.conf.
	OwnBus bool
	// Fixed starts with every slot, and lets only the operator change the topology.
	Fixed bool
	// NoReplication leaves that section out of INFO.
	NoReplication bool
	// LosesEvery makes the first server that gets an INCR, and then every nth, acknowledge those writes without applying them.
	LosesEvery int
	// FailedSetUps is how many servers with the directive "maxclients 777" refuse their slots.
	FailedSetUps int
	// Dir is shared by all starts of the build.
	Dir string

	backend string
	loses   func() bool
}

// The faults that an input can carry.
const (
	crash  = "crash"  // always in the same function
	wrong  = "wrong"  // another reply
	vary   = "vary"   // a random reply
	reword = "reword" // an error on every build, with other words on the named ones
	state  = "state"  // the right reply, and another host name afterwards
	drop   = "drop"   // no reply, the first time
	stall  = "stall"  // a random reply the first time, and none after that
	noisy  = "noisy"  // a reply with a random field on every build, and another value in its neighbor on the named ones
	racy   = "racy"   // noisy, but the neighbor has its other value one time out of five
	often  = "often"  // another reply two times out of three
)

const (
	operator = "operator"
	// unknown makes a name unknown to the node. It is removed from the error.
	unknown = "_~"
)

func check(err error) {
	if err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
}

// serve is the program "build SETTINGS CONF".
func serve(settings, conf string) {
	b := &build{}
	b.loses = sync.OnceValue(func() bool { return b.LosesEvery > 0 && b.count()%b.LosesEvery == 0 })
	text, err := os.ReadFile(settings)
	check(err)
	check(json.Unmarshal(text, b))
	text, err = os.ReadFile(conf)
	check(err)
	if b.Refuses != "" && bytes.Contains(text, []byte(b.Refuses)) {
		check(fmt.Errorf("*** FATAL CONFIG FILE ERROR ***\n>>> '%s'\nBad directive or wrong number of arguments", b.Refuses))
	}
	if directive(text, "maxclients", 0) == 777 && b.count() < b.FailedSetUps {
		b.Lacks = append(b.Lacks, "CLUSTER ADDSLOTS", "CLUSTER ADDSLOTSRANGE")
	}
	args := []string{conf, "--bind", "127.0.0.2"}
	if b.OwnBus {
		args = append(args, "--cluster-config-file", "own.state")
	}
	own := filepath.Join(filepath.Dir(conf), "own.state")
	if _, err := os.Stat(own); err != nil && b.Fixed {
		const format = "%x :0@0 myself,master - 0 0 0 connected 0-16383\nvars currentEpoch 0 lastVoteEpoch 0\n"
		check(os.WriteFile(own, fmt.Appendf(nil, format, sha1.Sum([]byte(conf))), 0o644))
	}
	go func() { os.Exit(server.Main(context.Background(), args, os.Stdout, os.Stderr)) }()
	port := directive(text, "port", 0)
	b.backend = fmt.Sprint("127.0.0.2:", port)
	go listen(directive(text, "cluster-port", port+10000), b.relayBus)
	listen(port, b.relayClient)
}

func directive(conf []byte, name string, fallback int) int {
	for _, m := range regexp.MustCompile(`(?m)^`+name+` "?([1-9]\d*)`).FindAllSubmatch(conf, -1) {
		fallback, _ = strconv.Atoi(string(m[1])) // they are digits
	}
	return fallback
}

func listen(port int, relay func(client, node net.Conn)) {
	backend := fmt.Sprint("127.0.0.2:", port)
	for range time.Tick(time.Millisecond) {
		if c, err := net.Dial("tcp", backend); err == nil {
			c.Close()
			break
		}
	}
	l, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", port))
	check(err)
	for {
		c, err := l.Accept()
		check(err)
		s, err := net.Dial("tcp", backend)
		check(err)
		go func() {
			defer c.Close()
			defer s.Close()
			relay(c, s)
		}()
	}
}

func (b *build) relayBus(peer, node net.Conn) {
	if b.OwnBus && !strings.HasPrefix(peer.RemoteAddr().String(), "127.0.0.2:") {
		return
	}
	go func() {
		defer peer.Close()
		if b.NewPackets {
			addToPackets(peer, node)
		}
		_, _ = io.Copy(peer, node) // the link is closed either way
	}()
	_, _ = io.Copy(node, peer) // the link is closed either way
}

func addToPackets(peer io.Writer, node io.Reader) {
	for {
		header := make(bus.View, bus.HeaderLen)
		if _, err := io.ReadFull(node, header); err != nil {
			return
		}
		body, _ := io.ReadAll(io.LimitReader(node, int64(header.TotLen())-bus.HeaderLen)) // the next read fails too
		frame := slices.Concat(header, body)
		if frame.Type() == bus.TypePong {
			other := slices.Clone(header)
			other.SetType(77)
			other.SetTotLen(len(other))
			frame = append(append(frame, 0, 0, 0, 16, 0, 99, 0, 0), rand.Text()[:8]...)
			frame.SetExtensions(frame.Extensions() + 1)
			frame.SetTotLen(len(frame))
			frame = append(other, frame...)
		}
		_, _ = peer.Write(frame) // the other direction ends too
	}
}

func (b *build) relayClient(client, node net.Conn) {
	go func() {
		defer client.Close()
		for r := resp.NewReader(node, resp.Limits{}); ; {
			v, err := r.Read()
			if err != nil {
				return
			}
			v.Str = b.reply(v.Str)
			_, _ = client.Write(v.Append(nil)) // the other direction ends too
		}
	}()
	isOperator, in := false, &pieces{Reader: client}
	for r := resp.NewReader(in, resp.Limits{}); ; {
		v, err := r.Read()
		if err != nil || len(v.Elems) == 0 {
			return
		}
		var words []string
		for _, e := range v.Elems {
			words = append(words, string(e.Str))
		}
		if slices.Equal(words, []string{"AUTH", operator, "any"}) {
			isOperator, words = true, []string{"SELECT", "0"}
		}
		if in.several && strings.EqualFold(words[0], b.Piped) {
			words[0] = "EXISTS"
		}
		if !isOperator {
			words = b.request(words)
		}
		if words != nil {
			_, _ = node.Write(encode(words...)) // the other direction ends too
		}
	}
}

// pieces notes whether the last read has brought several commands.
type pieces struct {
	io.Reader
	several bool
}

func (p *pieces) Read(b []byte) (int, error) {
	n, err := p.Reader.Read(b)
	p.several = bytes.Contains(b[:n], []byte("\r\n*"))
	return n, err
}

func encode(words ...string) []byte {
	out := fmt.Appendf(nil, "*%d\r\n", len(words))
	for _, w := range words {
		out = fmt.Appendf(out, "$%d\r\n%s\r\n", len(w), w)
	}
	return out
}

var readOnly = []string{"INFO", "NODES", "SLOTS", "SHARDS", "KEYSLOT", "MYID", "HELP", "REPLICAS", "RESET"}

// request returns what the node executes in place of a request, or nil for nothing.
func (b *build) request(words []string) []string {
	rest := func(prefix string) ([]string, bool) {
		first := strings.Fields(prefix)
		n := min(len(first), len(words))
		return words[n:], slices.EqualFunc(first, words[:n], strings.EqualFold)
	}
	for _, name := range b.Lacks {
		if args, ok := rest(name); ok {
			words[len(words)-len(args)-1] += unknown
			return words
		}
	}
	for from, to := range b.Swaps {
		switch args, ok := rest(from); {
		case !ok:
		case to == crash, to == vary:
			return b.fault(to, true, words)
		default:
			return append(strings.Fields(to), args...)
		}
	}
	if args, ok := rest("CLUSTER"); ok && b.Fixed && len(args) > 0 && !slices.Contains(readOnly, strings.ToUpper(args[0])) {
		words[1] += unknown
	}
	if _, ok := rest("INCR bar"); ok && b.loses() {
		return []string{"INCRBY", "bar", "0"}
	}
	if args, ok := rest("ECHO"); ok && len(args) == 1 {
		if parts := strings.Split(args[0], ":"); len(parts) == 3 {
			return b.fault(parts[0], strings.Contains(parts[1], b.Name), words)
		}
	}
	return words
}

func (b *build) fault(kind string, named bool, words []string) []string {
	switch {
	case kind == reword && named:
		return []string{"TYPE"}
	case kind == reword:
		return []string{"ECHO"}
	case kind == racy:
		return b.fault(noisy, named && b.count()%5 == 0, words)
	case kind == noisy:
		return []string{"ECHO", fmt.Sprintf("id=%s ok=%t", rand.Text(), !named)}
	case !named:
	case kind == crash:
		panic("the heap is corrupt")
	case kind == wrong, kind == often && b.count()%3 != 2:
		return []string{"ECHO", "something else"}
	case kind == vary, kind == stall && b.isFirstTime():
		return []string{"ECHO", rand.Text()}
	case kind == stall, kind == drop && b.isFirstTime():
		return nil
	case kind == state:
		c, err := net.Dial("tcp", b.backend)
		check(err)
		defer c.Close()
		_, err = c.Write(encode("CONFIG", "SET", "cluster-announce-hostname", "wrong"))
		check(err)
		_, err = resp.NewReader(c, resp.Limits{}).Read()
		check(err)
	}
	return words
}

func (b *build) isFirstTime() bool { return b.count() == 0 }

// count returns how often any start of the build has called it before.
func (b *build) count() (n int) {
	for os.IsExist(os.Mkdir(filepath.Join(b.Dir, fmt.Sprint("occurred", n)), 0o755)) {
		n++
	}
	return n
}

var (
	version     = regexp.MustCompile(`redis_version:.*\r\n`)
	buildID     = regexp.MustCompile(`redis_build_id:.*\r\n`)
	replication = regexp.MustCompile(`# Replication\r\n(.+\r\n)*`)
)

func (b *build) reply(text []byte) []byte {
	if b.Label != "" && bytes.Contains(text, []byte("redis_version:")) {
		text = version.ReplaceAll(buildID.ReplaceAll(text, []byte("redis_build_id:0123456789abcdef\r\n")), []byte(b.Label+"\r\n"))
	}
	for from, to := range b.Rewrites {
		text = bytes.ReplaceAll(text, []byte(from), []byte(strings.ReplaceAll(to, "RANDOM", rand.Text())))
	}
	if b.NoReplication {
		text = replication.ReplaceAll(text, nil)
	}
	return bytes.ReplaceAll(text, []byte(unknown), nil)
}
