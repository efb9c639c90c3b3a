package faulty

import (
	"bytes"
	"fmt"
	"net"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/wire/resp"
)

// Kind names a fault in the stream of bytes. The scripts of cmd/slotdiff use those in this file, most of which answer a command that has the word
// "trigger". Any other name means no fault.
type Kind string

// hostile is text that a terminal or a CI runner would obey.
const hostile = "\x1b[2J\x1b]0;title\a ##[error]old ##vso[task.complete] | x\r::error title=CR::injected"

// pump passes on what change makes of each read.
func (p *proxy) pump(to, from net.Conn, change func([]byte) []byte) {
	for buf := make([]byte, 64<<10); ; {
		n, err := from.Read(buf)
		if err != nil {
			return
		}
		b := change(buf[:n])
		p.frozen.RLock()
		_, _ = to.Write(b) // the other direction ends too
		p.frozen.RUnlock()
	}
}

func (p *proxy) relayBytes(client, node net.Conn) {
	both(client, node, func() { p.pump(node, client, func(b []byte) []byte { return p.changeRequests(client, b) }) }, func() {
		if p.Reply != 0 {
			p.relayReplies(client, node)
		} else {
			p.pump(client, node, p.changeReplies)
		}
	})
}

// changeRequests returns what the node gets of a read, and answers the rest itself.
func (p *proxy) changeRequests(c net.Conn, b []byte) []byte {
	p.countRequests(b)
	switch {
	case p.Kind == "pong-first":
		ping := []byte("*1\r\n$4\r\nPING\r\n")
		_, _ = c.Write(bytes.Repeat([]byte("+PONG\r\n"), bytes.Count(b, ping))) // the next read fails too
		return bytes.ReplaceAll(b, ping, nil)
	case p.Kind == "replace": // its arguments are two texts of the same length
		return bytes.ReplaceAll(b, []byte(p.Args[0]), []byte(p.Args[1]))
	case p.Kind == "edit" && p.edit(c, b), bytes.Contains(b, []byte("trigger")) && misbehave(c, p.Kind, p.Args):
		return nil
	}
	return b
}

func (p *proxy) changeReplies(b []byte) []byte {
	p.falsify(b)
	_, body, _ := bytes.Cut(bytes.TrimSuffix(b, []byte("\r\n")), []byte("\r\n"))
	switch {
	case p.Kind == "hostile-version" && bytes.Contains(b, []byte("redis_version:")):
		return bulk(strings.ReplaceAll(string(body), "_version:8.6.3", "_version:8.6.3"+hostile))
	case p.Kind == "no-link-state" && b[0] == '$' && bytes.Contains(b, []byte("myself")):
		return bulk(strings.ReplaceAll(string(body), " connected", ""))
	}
	return b
}

func bulk(s string) []byte { return fmt.Appendf(nil, "$%d\r\n%s\r\n", len(s), s) }

// misbehave answers a command, and reports whether it did.
func misbehave(c net.Conn, mode Kind, args []string) bool {
	var first, forever []byte
	switch mode {
	case "reply": // PID stands for a value that differs in every run
		first = []byte(strings.ReplaceAll(strings.Join(args, " "), "PID", "p"+strconv.Itoa(os.Getpid())) + "\r\n")
	case "twice":
		first = append(bulk("trigger"), "+OK\r\n"...)
	case "hostile-reply":
		first = bulk("##[error]old\n::error title=REPLY::injected\n")
	case "hostile-error":
		first = []byte("-ERR " + strings.ReplaceAll(hostile, "\r", " ") + "\r\n")
	case "hostile-crash":
		fmt.Printf("panic: %s\n::error title=LOG::injected\n", hostile)
		os.Exit(2)
	case "large":
		first = bulk(strings.Repeat("x", 4<<20))
	case "many":
		first = append([]byte("*100000\r\n"), bytes.Repeat([]byte(":1\r\n"), 100000)...)
	case "endless":
		first, forever = []byte("*1000000\r\n"), bulk(strings.Repeat("x", 1<<20))
	case "pushes": // long ones, so that even a busy machine reaches the size limit before the time limit
		forever = append([]byte(">2\r\n$7\r\nmessage\r\n"), bulk(strings.Repeat("x", 1000))...)
	case "slow-pushes", "silent":
		if len(args) > 0 { // notifies the script that the command has arrived
			_ = os.WriteFile(args[0], nil, 0o644) // the script notices
		}
		for range time.Tick(100 * time.Millisecond) {
			if mode == "silent" {
				break
			} else if _, err := c.Write([]byte(">1\r\n+x\r\n")); err != nil {
				break
			}
		}
	default:
		return false
	}
	_, err := c.Write(first)
	for err == nil && forever != nil {
		_, err = c.Write(forever)
	}
	return true
}

// edit answers a request of one command with an edited reply of the backend, and reports whether it did. The arguments are triples: a pattern
// for the command, a pattern for the text of its reply, and the replacement.
func (p *proxy) edit(c net.Conn, request []byte) bool {
	command, n, err := resp.Parse(request)
	if err != nil || n < len(request) {
		return false
	}
	var words [][]byte
	for _, w := range command.Elems {
		words = append(words, w.Str)
	}
	for rule := range slices.Chunk(p.Args, 3) {
		if !regexp.MustCompile(rule[0]).Match(bytes.Join(words, []byte(" "))) {
			continue
		}
		reply, err := p.ask(request)
		if err != nil {
			return false
		}
		if reply, err = resp.ParseText(regexp.MustCompile(rule[1]).ReplaceAllString(resp.Text(reply), rule[2])); err != nil {
			panic(err)
		}
		_, _ = c.Write(reply.Append(nil)) // the next read fails too
		return true
	}
	return false
}
