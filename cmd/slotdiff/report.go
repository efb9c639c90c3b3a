package main

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/slotdiff/slotdiff/harness/report"
)

func reportCommand() *cobra.Command {
	var out string
	cmd := &cobra.Command{
		Use:     "report DIR",
		Short:   "Regenerate the HTML report of a run",
		Long:    "Renders the HTML report of a run directory from its summary.json, as one self-contained file.",
		Example: "slotdiff report artifacts/runs/latest",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			html, err := report.FromDir(args[0])
			if err != nil {
				return err
			}
			file := cmp.Or(out, filepath.Join(args[0], "report.html"))
			if err := os.WriteFile(file, html, 0o644); err != nil {
				return fmt.Errorf("report: %w", err)
			}
			fmt.Fprintln(cmd.OutOrStdout(), file)
			return nil
		},
	}
	cmd.Flags().StringVarP(&out, "output", "o", "", "write to this `file` instead of DIR/report.html")
	return cmd
}
