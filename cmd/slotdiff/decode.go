package main

import (
	"bufio"
	"cmp"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/slotdiff/slotdiff/app/setup/exit"
	"github.com/slotdiff/slotdiff/app/traffic"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

func decodeCommand() *cobra.Command {
	var printer traffic.Printer
	var timeline bool
	cmd := &cobra.Command{
		Use:   "decode FILE|-",
		Short: "Print cluster-bus packets and client traffic as text",
		Long: `Prints cluster-bus packets, commands and replies in the text form of .case files. For a
malformed packet, it also names the rule that the packet breaks. The input is one of:

  a capture    pcapng or pcap, from tcpdump, Wireshark or a finding (bus.pcapng)
  raw bytes    as sent on the wire
  hex          plain, with separators, or a dump from xxd, hexdump, od, tcpdump -X or Wireshark; lines that start with # are ignored

If the capture truncated a packet (tcpdump -s), the fields that it kept are shown. If a capture
starts in the middle of a packet, that packet is skipped with a note. Exits with 3 if there is
nothing to show.

Passwords, the cluster's internal secret, and raw bytes that may hold it are hidden, unless you
pass --redact=false. Keys, values and addresses are not.`,
		Example: `slotdiff decode capture.pcap
  slotdiff decode capture.pcap --timeline
  slotdiff decode capture.pcap --node 7001 --type FAIL,client`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := printer.Check(); err != nil {
				return fmt.Errorf("--type: %w", err)
			}
			in, err := openInput(args[0], cmd.InOrStdin())
			if err != nil {
				return fmt.Errorf("decode: %w", err)
			}
			defer in.Close()
			err = decode(cmd.OutOrStdout(), in.SectionReader, &printer, timeline)
			return exit.Prefixed("decode "+args[0], err)
		},
	}
	cmd.Flags().StringSliceVar(&printer.Nodes, "node", nil, "show only the traffic of these `nodes`: id prefix, IP address, port or IP:PORT")
	cmd.Flags().StringSliceVar(&printer.Types, "type", nil, "show only these `types`: packet types, command names, bus or client")
	cmd.Flags().BoolVar(&timeline, "timeline", false, "print what changed: epochs, slot owners, roles, failures and votes")
	cmd.Flags().BoolVar(&printer.Redact, "redact", true, "hide the internal secret and passwords")
	return cmd
}

// decode prints the packets and commands in an input. If the input is damaged, it still prints everything before the damage.
func decode(w io.Writer, in *io.SectionReader, p *traffic.Printer, timeline bool) error {
	t, readErr := traffic.Read(in)
	show := p.Print
	if timeline {
		show = p.Timeline
	}
	buffered := bufio.NewWriter(w)
	err := show(safetext.Writer{W: buffered}, t)
	return cmp.Or(readErr, err, buffered.Flush())
}
