package capture

import (
	"bufio"
	"bytes"
	"cmp"
	"compress/gzip"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/gopacket/gopacket/layers"
	"github.com/gopacket/gopacket/pcapgo"
)

// source returns the next record of a file of either format.
type source func() (packet, error)

// packet is one record of a file.
type packet struct {
	data []byte
	at   time.Time
	link layers.LinkType
	side string
	note string
}

// Read returns all messages that [Scan] finds. On an error, it also returns what it read before.
func Read(r io.Reader) (messages []Message, err error) {
	err = Scan(r, func(m Message) bool {
		messages = append(messages, m)
		return true
	})
	return messages, err
}

// Scan parses a pcapng or pcap file, optionally gzipped, and calls yield with the content of its TCP connections in time order, until yield
// returns false. Cluster-bus traffic is split into frames, starting with the first whose beginning was captured. In other traffic, each
// segment is a message. Its memory does not grow with the file, so a reordered segment is repaired only if it is less than 4 MiB late.
func Scan(r io.Reader, yield func(Message) bool) error {
	br := bufio.NewReaderSize(r, 64<<10)
	if magic, _ := br.Peek(2); bytes.Equal(magic, gzipMagic) {
		unzipped, err := gzip.NewReader(br)
		if err != nil {
			return fmt.Errorf("capture: %w", err)
		}
		br = bufio.NewReader(unzipped)
	}
	next, err := open(br)
	if err != nil {
		return fmt.Errorf("capture: neither a pcapng nor a pcap file: %w", err)
	}
	wanted := true
	a := newAssembler(func(m Message) { wanted = wanted && yield(m) })
	defer a.end()
	for n := 1; wanted; n++ {
		p, err := next()
		if err == io.EOF {
			break
		}
		if err == nil {
			err = a.add(p)
		}
		if err != nil {
			return fmt.Errorf("capture: packet %d: %w", n, err)
		}
	}
	return nil
}

var (
	gzipMagic = []byte{0x1f, 0x8b}
	// pcapngMagic is the type of the first block of every pcapng file.
	pcapngMagic = []byte{0x0a, 0x0d, 0x0d, 0x0a}
	// pcapMagics are the magic numbers for microsecond and nanosecond timestamps, in both byte orders.
	pcapMagics = [][]byte{{0xd4, 0xc3, 0xb2, 0xa1}, {0xa1, 0xb2, 0xc3, 0xd4}, {0x4d, 0x3c, 0xb2, 0xa1}, {0xa1, 0xb2, 0x3c, 0x4d}}
)

// Is reports whether b starts like a file that Read accepts.
func Is(b []byte) bool {
	return bytes.HasPrefix(b, pcapngMagic) || bytes.HasPrefix(b, gzipMagic) ||
		slices.ContainsFunc(pcapMagics, func(m []byte) bool { return bytes.HasPrefix(b, m) })
}

func open(br *bufio.Reader) (source, error) {
	if magic, _ := br.Peek(4); slices.ContainsFunc(pcapMagics, func(m []byte) bool { return bytes.Equal(magic, m) }) {
		r, err := pcapgo.NewReader(br)
		return func() (packet, error) {
			data, ci, err := r.ReadPacketData()
			return packet{data: data, at: ci.Timestamp, link: r.LinkType()}, err
		}, err
	}
	ng, err := pcapgo.NewNgReader(br, pcapgo.NgReaderOptions{WantMixedLinkType: true})
	return func() (packet, error) {
		data, ci, opts, err := ng.ReadPacketDataWithOptions()
		if err != nil {
			return packet{}, err
		}
		intf, err := ng.Interface(ci.InterfaceIndex)
		return packet{data: data, at: ci.Timestamp, link: intf.LinkType, side: intf.Name, note: cmp.Or(opts.Comments...)}, err
	}, err
}
