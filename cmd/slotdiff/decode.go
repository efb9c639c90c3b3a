package main

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/slotdiff/slotdiff/harness/capture"
	"github.com/slotdiff/slotdiff/harness/capture/hexdump"
	"github.com/slotdiff/slotdiff/harness/textfile"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/wire/bus"
)

func decodeCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "decode FILE|-",
		Short: "Print cluster-bus packets as text",
		Long: `Reads cluster-bus packets and prints each in the text form of .case files, with the reject
rule that applies to it, if any. The input is one of:

  a capture    pcapng or pcap, from tcpdump, Wireshark or a finding (bus.pcapng)
  raw bytes    as sent on the wire
  hex          plain, with separators, or a dump from xxd, hexdump, od, tcpdump -X or Wireshark; lines that start with # are ignored

A truncated packet is decoded as far as possible. If a capture starts in the middle of a
packet, that packet is skipped with a note. Exits with 3 if there is no packet.`,
		Example: "slotdiff decode capture.pcap",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			data, err := readInput(args[0], cmd.InOrStdin())
			if err != nil {
				return fmt.Errorf("decode: %w", err)
			}
			if err := decode(cmd.OutOrStdout(), data); err != nil {
				return &exitError{verdict.ExitUsage, fmt.Errorf("decode %s: %w", args[0], err)}
			}
			return nil
		},
	}
}

// maxInput is the size of the largest input, which is decoded in memory.
const maxInput = 256 << 20

func readInput(name string, stdin io.Reader) ([]byte, error) {
	if name != "-" {
		return textfile.ReadAtMost(name, maxInput)
	}
	data, err := io.ReadAll(io.LimitReader(stdin, maxInput+1))
	if len(data) > maxInput {
		return nil, fmt.Errorf("standard input is larger than the limit of %d MiB", maxInput>>20)
	}
	return data, err
}

// decode prints the packets of an input, also those that precede an error.
func decode(w io.Writer, data []byte) error {
	messages, err := messagesOf(data)
	shown := 0
	for _, m := range messages {
		if !m.Bus {
			continue // client traffic
		}
		shown++
		if m.From.IsValid() {
			fmt.Fprintln(w, "#", strings.Join(slices.DeleteFunc([]string{clock(m), m.Side, m.From.String(), "->", m.To.String()}, func(s string) bool { return s == "" }), " "))
		}
		if errors.Is(m.Err, capture.ErrLeftOut) {
			fmt.Fprintf(w, "# %d bytes %v\n", len(m.Bytes), m.Err)
			continue
		}
		decodeStream(w, m.Bytes)
	}
	if err == nil && shown == 0 {
		err = errors.New(otherTraffic(messages))
	}
	return err
}

// clock is the time of a message, empty for one that has none.
func clock(m capture.Message) string {
	if m.At.IsZero() {
		return ""
	}
	return m.At.UTC().Format("15:04:05.000000")
}

// messagesOf finds out what an input is, and reads it. What came before an error is returned too.
func messagesOf(data []byte) ([]capture.Message, error) {
	signature := []byte(bus.Signature)
	switch {
	case len(data) == 0:
		return nil, errors.New("the input is empty")
	case capture.Is(data):
		return capture.Read(bytes.NewReader(data))
	case bytes.HasPrefix(data, signature), bytes.Contains(data, signature) && bytes.IndexByte(data, 0) >= 0: // no text has a zero
		return capture.Cut(data), nil
	}
	text, _, err := textfile.Decode(data)
	if err != nil {
		return nil, err
	}
	parts, err := hexdump.Parse(string(text), signature)
	if e, ok := errors.AsType[*hexdump.Error](err); ok && e.NotHex {
		return nil, fmt.Errorf("%w; want a capture (pcapng or pcap), packets as they were sent, or hex of either", err)
	}
	if err != nil {
		return nil, err
	}
	if messages, ok := capture.Frames(parts); ok {
		return messages, nil
	}
	var out []capture.Message
	for _, p := range parts {
		out = append(out, capture.Cut(p)...)
	}
	return out, nil
}

// otherTraffic says what an input has in place of packets of the bus.
func otherTraffic(messages []capture.Message) string {
	if len(messages) == 0 {
		return "no cluster-bus packet: the input has no TCP data"
	}
	var links []string
	encrypted := false
	for _, m := range messages {
		link := fmt.Sprintf("%s -> %s", m.From, m.To)
		if !slices.Contains(links, link) {
			links = append(links, link)
		}
		encrypted = encrypted || bytes.HasPrefix(m.Bytes, []byte{22, 3}) // how a handshake of TLS begins
	}
	const most = 3
	text := strings.Join(links[:min(most, len(links))], ", ")
	if more := len(links) - most; more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	text = "no cluster-bus packet, only other traffic: " + text
	if encrypted {
		return text + ". Some of it is encrypted by TLS, which cannot be read"
	}
	return text + ". The bus port of a node is its client port + 10000, unless cluster-port says otherwise"
}

// decodeStream prints every packet of a byte stream, and what is left of it.
func decodeStream(w io.Writer, b []byte) {
	for len(b) > 0 {
		n := len(b)
		if len(b) >= bus.PrefixLen {
			if want, err := bus.FrameLen(b); err != nil {
				fmt.Fprintf(w, "# the link is closed here: %v\n", err)
			} else if want <= len(b) {
				n = want
			} else {
				fmt.Fprintf(w, "# the packet announces %d bytes, %d are there\n", want, len(b))
			}
		}
		frame := b[:n]
		fmt.Fprint(w, bus.FrameText(frame))
		if v := bus.Check(frame); v.Action != bus.Accept {
			fmt.Fprintf(w, "  # %s: %s\n", v.Action, v.Rule)
		}
		b = b[n:]
	}
}
