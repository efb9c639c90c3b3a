package loopback

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/wire/bus"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// Start returns an error if a server's configuration or initial files name an address that it may not dial, or a forbidden path.
func (g Guard) Start(conf [][2]string, files map[string][]byte) error {
	for _, d := range conf {
		if err := g.line(d[0], d[1]); err != nil {
			return err
		}
	}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if err := checkPath("file", name); err != nil {
			return err
		}
		if err := g.File(name, files[name]); err != nil {
			return err
		}
	}
	return nil
}

// File checks a file, whatever its name, for nodes.conf lines and for RESP commands, as in an append-only file. A node with the noaddr flag
// counts too, because CLUSTER REPLICATE dials its last address.
func (g Guard) File(name string, content []byte) error {
	n := 0
	for line := range bytes.Lines(content) {
		n++
		if host, ok := nodeHost(line); ok {
			where := fmt.Sprintf("%s line %d", name, n)
			if err := cmp.Or(g.check(where, host), g.ports(where, string(line))); err != nil {
				return err
			}
		}
	}
	if at, err := g.framed(content); err != nil {
		return fmt.Errorf("%s line %d: %w", name, 1+bytes.Count(content[:at], []byte("\n")), err)
	}
	return nil
}

// Embedded checks an argument that a puppet sends as a node's master. The node reads that link now by lines and now by lengths, so it can be made
// to take any part of an argument for a command.
func (g Guard) Embedded(arg string) error {
	if !strings.Contains(arg, "\n") {
		return g.Command(split([]byte(arg))...)
	}
	for line := range strings.Lines(arg) {
		if err := g.Command(split([]byte(line))...); err != nil {
			return err
		}
	}
	_, err := g.framed([]byte(arg))
	return err
}

// framed checks every RESP command that starts anywhere in b, and returns the offset of the first that is forbidden. A command may follow an RDB
// preamble, or bytes that only a server's lenient reader accepts.
func (g Guard) framed(b []byte) (at int, err error) {
	for at := range b {
		if b[at] != '*' {
			continue
		}
		if err := g.Command(lenientCommand(b[at:])...); err != nil {
			return at, err
		}
	}
	return 0, nil
}

// lenientCommand reads a command as aof.c:loadSingleAppendOnlyFile does, which ignores what follows a number, and the two bytes after an argument. It
// returns the arguments that are complete.
func lenientCommand(b []byte) (args []string) {
	count, b := header(b, '*')
	for len(args) < count {
		var size int
		if size, b = header(b, '$'); size < 0 || size > len(b) {
			break
		}
		args, b = append(args, string(b[:size])), b[min(size+len("\r\n"), len(b)):]
	}
	return args
}

// maxHeader is how many bytes of a line loadSingleAppendOnlyFile reads at most.
const maxHeader = 1023

var leadingNumber = lazyre.New(`^\s*[-+]?\d+`)

// header reads the line that gives a count or a length. n is negative if the line has another mark, and zero if it has no number, as with atoi.
func header(b []byte, mark byte) (n int, rest []byte) {
	if len(b) == 0 || b[0] != mark {
		return -1, nil
	}
	end := min(len(b), maxHeader)
	if i := bytes.IndexByte(b[:end], '\n'); i >= 0 {
		end = i + 1
	}
	wide, _ := strconv.ParseInt(strings.TrimSpace(leadingNumber.FindString(string(b[1:end]))), 10, 64)
	return int(int32(wide)), b[end:] // atoi wraps
}

// nodeHost is the host in a line of nodes.conf: ID HOST:PORT[@BUSPORT][,NAME...] FLAGS ...
func nodeHost(line []byte) ([]byte, bool) {
	fields, ok := resp.SplitArgs(line)
	if !ok || len(fields) < 2 || len(fields[0]) != bus.IDLen {
		return nil, false
	}
	addr, _, _ := bytes.Cut(fields[1], []byte(","))
	host, _, ok := bytes.CutLast(addr, []byte{':'})
	if !ok {
		return nil, false
	}
	return host, true
}
