package main

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/slotdiff/slotdiff/app/setup/exit"
	"github.com/slotdiff/slotdiff/fuzz/bus/vectors"
	"github.com/slotdiff/slotdiff/fuzz/input/corpus"
)

func fuzzCorpusCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:     "corpus",
		Short:   "Manage corpora of cases, and export packets for other fuzzers",
		Example: "slotdiff fuzz corpus minimize artifacts/corpus",
		Args:    cobra.NoArgs,
		RunE:    func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	cmd.AddCommand(
		corpusExportCommand(),
		&cobra.Command{
			Use: "list FOLDER", Short: "List the entries, with the behaviors that each one covers",
			Example: "slotdiff fuzz corpus list artifacts/corpus", Args: cobra.ExactArgs(1),
			RunE: func(cmd *cobra.Command, args []string) error {
				entries, err := corpus.Read(args[0])
				if err != nil {
					return err
				}
				tokens := map[string]bool{}
				for _, e := range entries {
					fmt.Fprintf(cmd.OutOrStdout(), "%s  %d bytes, %d tokens\n", e.Name, e.Size, len(e.Tokens))
					for _, t := range e.Tokens {
						tokens[t] = true
					}
				}
				fmt.Fprintf(cmd.OutOrStdout(), "%d entries, %d tokens\n", len(entries), len(tokens))
				return nil
			},
		},
		&cobra.Command{
			Use: "merge FOLDER FROM...", Short: "Add the entries of other folders to the first",
			Example: "slotdiff fuzz corpus merge artifacts/corpus shard1 shard2", Args: cobra.MinimumNArgs(2),
			RunE: func(cmd *cobra.Command, args []string) error {
				n, err := corpus.Merge(args[0], args[1:]...)
				if err != nil {
					return err
				}
				fmt.Fprintf(cmd.OutOrStdout(), "%d entries added to %s\n", n, args[0])
				return nil
			},
		},
		&cobra.Command{
			Use: "minimize FOLDER", Short: "Delete the generated entries that add no coverage",
			Long:    "Deletes the entries that a fuzzer has saved and that add no coverage. A case that you have written,\nrenamed or linked is kept, and so is one whose steps or comments you have changed.",
			Example: "slotdiff fuzz corpus minimize artifacts/corpus", Args: cobra.ExactArgs(1),
			RunE: func(cmd *cobra.Command, args []string) error {
				kept, deleted, err := corpus.Minimize(args[0])
				if err != nil {
					return err
				}
				fmt.Fprintf(cmd.OutOrStdout(), "%d entries kept, %d deleted\n", kept, deleted)
				return nil
			},
		},
	)
	return cmd
}

func corpusExportCommand() *cobra.Command {
	var format string
	cmd := &cobra.Command{
		Use:   "export PATH",
		Short: "Write bus packets for in-process fuzzers and unit tests",
		Long: `Writes valid, boundary and malformed cluster-bus packets. No server is needed. By default
PATH becomes a directory with:

  raw/           one packet a file, for libFuzzer, AFL++ and cargo-fuzz
  go/            the same packets for a Go fuzz target that takes one []byte
  bus.dict       a dictionary for libFuzzer, AFL++ and cargo-fuzz
  vectors.json   test vectors: bytes, parsed fields, rule, Redis's reaction

With --format, only that part is written, to PATH itself. Other files there are kept. To send
a crashing input to a live server, use slotdiff replay.`,
		Example: `slotdiff fuzz corpus export bus-corpus
  slotdiff fuzz corpus export --format go testdata/fuzz/FuzzParse`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			written, err := vectors.Export(args[0], format)
			for _, line := range written {
				fmt.Fprintln(cmd.OutOrStdout(), line)
			}
			return exit.Prefixed("export", err)
		},
	}
	cmd.Flags().StringVar(&format, "format", "all", "what to write: "+strings.Join(vectors.Formats(), ", "))
	return cmd
}
