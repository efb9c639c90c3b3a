package main

import (
	"fmt"
	"io"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/slotdiff/slotdiff/node/command"
	"github.com/slotdiff/slotdiff/node/compat"
)

func coverageCommandsCommand() *cobra.Command {
	asJSON := false
	cmd := &cobra.Command{
		Use:     "commands",
		Short:   "List the Redis commands that the bundled node supports and rejects",
		Long:    "Lists every Redis command and subcommand, and shows whether the bundled node supports it and, if not, why.",
		Example: "slotdiff coverage commands --format json",
		Args:    cobra.NoArgs,
		RunE:    func(cmd *cobra.Command, _ []string) error { return writeCommands(cmd.OutOrStdout(), asJSON) },
	}
	jsonFlag(cmd.Flags(), &asJSON)
	return cmd
}

// writeCommands prints for every command of Redis whether the bundled node runs or refuses it.
func writeCommands(w io.Writer, asJSON bool) error {
	list := command.Supported()
	if asJSON {
		type entry struct {
			Name    string `json:"name"`
			Refused string `json:"refused,omitempty"`
		}
		out := make([]entry, len(list))
		for i, s := range list {
			out[i] = entry(s)
		}
		return printJSON(w, out)
	}
	tw := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	refused := 0
	for _, s := range list {
		if s.Refused == "" {
			fmt.Fprintf(tw, "%s\truns\n", s.Name)
		} else {
			refused++
			fmt.Fprintf(tw, "%s\trefused: %s\n", s.Name, s.Refused)
		}
	}
	if err := tw.Flush(); err != nil {
		return err
	}
	_, err := fmt.Fprintf(w, "%d commands and subcommands of Redis %s: %d run, %d are refused\n",
		len(list), compat.Version, len(list)-refused, refused)
	return err
}
