package faulty

import (
	"bytes"
	"io"
	"net"
	"strings"

	"github.com/slotdiff/slotdiff/wire/resp"
)

// canned begins the argument of an ECHO whose rest is sent as the reply. The node thus keeps the replies in order.
const canned = "\x00canned"

// relayCommands applies the faults of commands, one request and one reply at a time.
func (p *proxy) relayCommands(client, node net.Conn) {
	go func() {
		defer client.Close()
		for r := resp.NewReader(node, resp.NoLimits()); ; { // a line of MONITOR is as long as its command
			v, err := r.Read()
			if err != nil {
				return
			}
			v.Str = p.rewrite(v.Str)
			_, _ = client.Write(p.reply(v)) // the other direction ends too
		}
	}()
	operator, in := false, &pieces{Reader: client}
	for r := resp.NewReader(in, resp.Limits{}); ; {
		v, err := r.Read()
		if err != nil || len(v.Elems) == 0 {
			return
		}
		var words []string
		for _, e := range v.Elems {
			words = append(words, string(e.Str))
		}
		if in.several && p.Piped != "" && strings.EqualFold(words[0], p.Piped) {
			words[0] = "EXISTS"
		}
		var own string
		if len(words) == 3 && words[0] == "AUTH" && words[1] == Operator {
			operator, own = true, "+OK"
			p.operated.Store(true)
		} else if !operator {
			own = p.answer(words)
		}
		if own != "" {
			words = []string{"ECHO", canned + own + "\r\n"}
		} else if !operator {
			words = p.request(words)
		}
		if words != nil {
			_, _ = node.Write(resp.AppendCommandStrings(nil, words...)) // the other direction ends too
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
