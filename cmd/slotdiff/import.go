package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"

	"github.com/kballard/go-shellquote"
	"github.com/spf13/cobra"

	"github.com/slotdiff/slotdiff/app/importer"
	"github.com/slotdiff/slotdiff/app/importer/session"
	"github.com/slotdiff/slotdiff/app/setup/reporting"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/fileutil"
	"github.com/slotdiff/slotdiff/internal/textfile"
)

func importCommand() *cobra.Command {
	var opt importer.Options
	var output, topology string
	var force bool
	cmd := &cobra.Command{
		Use:   "import FILE|-",
		Short: "Make a case from a transcript, a log or a capture",
		Long: `Makes a case from what a bug report comes with. The input is one of:

  a transcript   redis-cli prompts or shell lines, as pasted, with prose and Markdown around them
  commands       one per line, as redis-cli reads them
  a MONITOR log  each client keeps its connection
  an AOF         a file, a manifest or an appendonlydir; also an RDB file
  a capture      anything that decode reads; the peers of one node are scripted

The case starts the cluster that the input implies. Ids and addresses become names, so it never
connects to the hosts of the report. A command goes to the node at its prompt or in its caption.
Passwords are replaced by made-up ones. Standard error lists each command with the line that it
came from, and then what was left out, changed or assumed.
Read the case, then let slotdiff record fill in Redis's answers and compare them with the report's.

--topology gives the cluster instead: '7000=0-8191 7001=8192-16383 7003=replica:7000', a file
with lines of CLUSTER NODES, or standalone. For a step that a report gives only in prose, add one
of these lines at its place. A NODE is a port or HOST:PORT.

  slotdiff: move slot 866 to NODE
  slotdiff: start moving slot 866 to NODE
  slotdiff: fail over to NODE
  slotdiff: stop NODE
  slotdiff: start NODE`,
		Example: "slotdiff import report.md -o bug.case\n  slotdiff import capture.pcap --node 7001 -o failover.case",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if opt.Limit < 0 {
				return fmt.Errorf("--limit %d: want 0 or more", opt.Limit)
			}
			if output != "" && !scenario.IsFile(output) {
				return fmt.Errorf("--output %s: the name of a case must end in %s", output, scenario.Ext)
			}
			var err error
			if opt.Topology, err = readTopology(topology); err != nil {
				return fmt.Errorf("--topology: %w", err)
			}
			in, err := openImport(cmd, args[0])
			if err != nil {
				return fmt.Errorf("import: %w", err)
			}
			defer in.Close()
			res, err := importer.Import(in.SectionReader, opt)
			if err != nil {
				return fmt.Errorf("import %s: %w", args[0], err)
			}
			if output == "" {
				_, err = cmd.OutOrStdout().Write(res.Text)
			} else {
				err = writeCase(output, res.Text, force)
			}
			if err != nil {
				return fmt.Errorf("import: %w", err)
			}
			say := reporting.Lines(cmd.ErrOrStderr())
			for _, command := range res.Commands {
				say(command)
			}
			for _, note := range res.Notes {
				say("note: " + note)
			}
			say("imported " + res.Summary)
			if output != "" && res.Reference != "" {
				say("next: slotdiff record " + shellquote.Join(output, "--oracle", res.Reference+"@9.1"))
			} else if output != "" {
				say("next: slotdiff record " + shellquote.Join(output))
			}
			return nil
		},
	}
	cmd.Flags().StringVarP(&output, "output", "o", "", "write the case to this `file` instead of standard output")
	cmd.Flags().BoolVar(&force, "force", false, "replace the output file if it exists")
	cmd.Flags().IntVar(&opt.Limit, "limit", 1000, "import at most this many commands and packets; 0 imports all")
	cmd.Flags().StringVar(&opt.Node, "node", "", "the `node` of a capture to test: id prefix, IP address, port or IP:PORT")
	cmd.Flags().StringVar(&topology, "topology", "", "the `cluster` that the case starts with: nodes and their slots, a file, or standalone")
	cmd.Flags().BoolVar(&opt.NoBus, "no-bus", false, "import only the client traffic of a capture, with all nodes real")
	return cmd
}

// readTopology reads the value of --topology, or the file that it names. It returns nil for an empty value.
func readTopology(value string) (*session.Topology, error) {
	if value == "" {
		return nil, nil //nolint:nilnil // the flag is optional
	}
	if info, err := os.Stat(value); err == nil && !info.IsDir() {
		text, err := textfile.ReadFile(value)
		if err != nil {
			return nil, err
		}
		value = string(text)
	}
	return session.ParseTopology(value)
}

func openImport(cmd *cobra.Command, name string) (input, error) {
	if info, err := os.Stat(name); name != "-" && err == nil && (info.IsDir() || strings.HasSuffix(name, ".manifest")) {
		data, err := session.ReadMultiPart(name, maxInput)
		return inMemory(data), err
	}
	return openInput(name, cmd.InOrStdin())
}

func writeCase(name string, text []byte, force bool) error {
	if force {
		return fileutil.Rewrite(name, text)
	}
	f, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	if errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("%s exists; use another name, or --force to replace it", name)
	}
	if err != nil {
		return err
	}
	_, err = f.Write(text)
	return errors.Join(err, f.Close())
}
