package faulty

import (
	"bytes"
	"crypto/rand"
	"fmt"
	"io"
	"net"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/wire/bus"
)

func (p *proxy) relayBus(peer, node net.Conn) {
	if p.OwnBus && !strings.HasPrefix(peer.RemoteAddr().String(), "127.0.0.2:") {
		return // it is a puppet
	}
	both(peer, node, func() { p.pump(node, peer, p.inspect) }, func() {
		if p.NewPackets {
			addToPackets(peer, node)
		}
		p.pump(peer, node, func(b []byte) []byte {
			p.falsify(b)
			return b
		})
	})
}

var panicText = regexp.MustCompile(`panic:[a-z ]+`)

// inspect crashes if that is what a read from the bus does to the server. With the kind bus-panic, a packet has the text of the panic.
func (p *proxy) inspect(read []byte) []byte {
	p.countRequests(read)
	if p.Fault.Trigger != "" && p.isDue(read) {
		p.fail()
	}
	const typeAt = 13 // its low byte
	if len(read) > typeAt && bytes.HasPrefix(read, []byte("RCmb")) && p.Crashes == "packet "+bus.Type(read[typeAt]).String() {
		p.crash()
	}
	if p.Kind == "bus-panic" && panicText.Match(read) {
		fmt.Printf("%s\n\ngoroutine 1 [running]:\nmain.parse()\n\t/src/parse.go:1 +0x1\n", panicText.Find(read))
		os.Exit(2)
	}
	return read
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
