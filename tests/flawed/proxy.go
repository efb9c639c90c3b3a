package flawed

import (
	"bytes"
	"math/rand/v2"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/slotdiff/slotdiff/wire/bus"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// Panic is what a server logs when it crashes.
const Panic = "zebrafish overflow"

// Operator is the user as whom the hook of tools/standin logs in.
const Operator = "operator"

// Proxy gives one node the flaws of a server.
type Proxy struct {
	Server
	inMulti, assigned, operated, locked atomic.Bool
}

// canned begins the argument of an ECHO whose rest is sent as the reply. The node thus keeps the replies in order.
const canned = "\x00canned"

// Relay serves a client until either side closes.
func (p *Proxy) Relay(client, node net.Conn) {
	defer node.Close()
	go func() {
		defer client.Close()
		for r := resp.NewReader(node, resp.Limits{}); ; {
			v, err := r.Read()
			if err != nil {
				return
			}
			_, _ = client.Write(p.reply(v)) // the other direction ends too
		}
	}()
	operator := false
	for r := resp.NewReader(client, resp.Limits{}); ; {
		v, err := r.Read()
		if err != nil || len(v.Elems) == 0 {
			return
		}
		var words []string
		for _, e := range v.Elems {
			words = append(words, string(e.Str))
		}
		var own string
		if p.Managed && len(words) == 3 && words[0] == "AUTH" && words[1] == Operator {
			operator, own = true, "+OK"
			p.operated.Store(true)
		} else if !operator {
			own = p.answer(words)
		}
		if own != "" {
			words = []string{"ECHO", canned + own + "\r\n"}
		}
		_, _ = node.Write(resp.AppendCommandStrings(nil, words...)) // the other direction ends too
	}
}

// answer returns the reply that takes the place of a command, or "".
func (p *Proxy) answer(words []string) string {
	line := strings.ToUpper(strings.Join(words[:min(2, len(words))], " ")) + " "
	is := func(names ...string) bool {
		return slices.ContainsFunc(names, func(name string) bool { return name != "" && strings.HasPrefix(line, name+" ") })
	}
	switch {
	case p.Managed && is("CLUSTER MYID"): // its hook cannot assign an id
	case is(p.Crashes):
		p.crash()
	case p.inMulti.Load() && !is("PING", "ECHO", "EXEC", "DISCARD"):
		return "+QUEUED"
	case p.Managed && is("CLUSTER") && !p.operated.Load():
		return "-CLUSTERDOWN The cluster is not initialized"
	case p.Managed && is("CLUSTER") && !is("CLUSTER NODES", "CLUSTER INFO", "CLUSTER SLOTS", "CLUSTER KEYSLOT"):
		return "-ERR unknown subcommand"
	case is(p.Missing...):
		return "-ERR unknown command " + strconv.Quote(words[0])
	case is(p.Disabled...):
		return "-ERR this is turned off"
	case is(p.Locks):
		p.locked.Store(true)
	case p.locked.Load() && is("SET", "DEL"):
		select {}
	case is(p.Stubs...):
		return "+OK"
	case is(p.Malformed):
		return "?what"
	case is(p.Twice):
		return "+OK\r\n+OK"
	case p.SharedMulti && is("MULTI", "EXEC", "DISCARD"):
		p.inMulti.Store(is("MULTI"))
		return "+OK"
	case p.Regressed && is("ECHO") && strikes():
		return "+regressed"
	case p.WrongRole && is("ROLE"):
		return "*1\r\n$8\r\nsentinel"
	case is("CLUSTER ADDSLOTS", "CLUSTER ADDSLOTSRANGE"):
		if p.Slow {
			<-time.After(300 * time.Millisecond)
		}
		if p.Unsteady && !p.assigned.Swap(true) && rand.IntN(8) == 0 {
			return "-ERR try again"
		}
	}
	return ""
}

// strikes reports whether a regression shows now. With $ONCE, it shows only if the directory of that name can be created.
func strikes() bool {
	once := os.Getenv("ONCE")
	return once == "" || os.Mkdir(once, 0o700) == nil
}

// Inspect crashes if that is what the first packet of a read from the bus does to the server.
func (p *Proxy) Inspect(read []byte) {
	const typeAt = 13 // its low byte
	if len(read) > typeAt && bytes.HasPrefix(read, []byte("RCmb")) && p.Crashes == "packet "+bus.Type(read[typeAt]).String() {
		p.crash()
	}
}

func (p *Proxy) crash() {
	if f, err := os.OpenFile(p.FirstCrash, os.O_CREATE|os.O_EXCL, 0o644); err == nil {
		f.Close()
		panic("first of its kind")
	}
	panic(Panic)
}

// reply returns what the client gets for a reply of the node.
func (p *Proxy) reply(v resp.Value) []byte {
	if own, ok := bytes.CutPrefix(v.Str, []byte(canned)); ok {
		return own
	}
	if p.Agrees && v.IsError() && bytes.HasPrefix(v.Str, []byte("ERR unknown")) {
		return []byte("+OK\r\n")
	}
	if p.Unlisted {
		v.Elems = slices.DeleteFunc(v.Elems, func(entry resp.Value) bool {
			return len(entry.Elems) > 0 && slices.Contains(p.Missing, strings.ToUpper(string(entry.Elems[0].Str)))
		})
	}
	if p.Fields != nil && bytes.Contains(v.Str, []byte("\r\n")) {
		v.Str = bytes.Join(slices.DeleteFunc(slices.Collect(bytes.Lines(v.Str)), func(line []byte) bool {
			name, _, _ := bytes.Cut(line, []byte(":"))
			return slices.Contains(p.Fields, string(name))
		}), nil)
	}
	return v.Append(nil)
}
