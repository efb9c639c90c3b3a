package loopback

import (
	"bytes"
	"fmt"
	"maps"
	"slices"

	"github.com/slotdiff/slotdiff/wire/bus"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// Start returns an error if a server's configuration or initial files name an address that it may not dial.
func (g Guard) Start(conf [][2]string, files map[string][]byte) error {
	for _, d := range conf {
		if err := g.Directive(d[0], d[1]); err != nil {
			return err
		}
	}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if err := g.File(name, files[name]); err != nil {
			return err
		}
	}
	return nil
}

// File checks a file, whatever its name, for nodes.conf lines and for RESP commands, as in an append-only file. A node with the noaddr flag
// counts too, because CLUSTER REPLICATE dials its last address.
func (g Guard) File(name string, content []byte) error {
	for line := 1; len(content) > 0; line++ {
		if content[0] == '*' {
			if v, n, err := resp.Parse(content); err == nil && n > 0 {
				if err := g.Command(words(v)...); err != nil {
					return fmt.Errorf("%s line %d: %w", name, line, err)
				}
				line += bytes.Count(content[:n], []byte("\n")) - 1
				content = content[n:]
				continue
			}
		}
		var text []byte
		text, content, _ = bytes.Cut(content, []byte("\n"))
		if host, ok := nodeHost(text); ok {
			if err := g.check(fmt.Sprintf("%s line %d", name, line), host); err != nil {
				return err
			}
		}
	}
	return nil
}

func words(v resp.Value) []string {
	out := make([]string, len(v.Elems))
	for i, e := range v.Elems {
		out[i] = string(e.Str)
	}
	return out
}

// nodeHost is the host in a line of nodes.conf: ID HOST:PORT[@BUSPORT][,NAME...] FLAGS ...
func nodeHost(line []byte) ([]byte, bool) {
	fields, ok := resp.SplitArgs(line)
	if !ok || len(fields) < 2 || len(fields[0]) != bus.IDLen {
		return nil, false
	}
	addr, _, _ := bytes.Cut(fields[1], []byte(","))
	colon := bytes.LastIndexByte(addr, ':')
	if colon < 0 {
		return nil, false
	}
	return addr[:colon], true
}
