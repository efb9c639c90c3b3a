package main

import (
	"fmt"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/slotdiff/slotdiff/harness/report"
	"github.com/slotdiff/slotdiff/internal/fileutil"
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
			file, write := out, fileutil.Rewrite
			if out == "" {
				file, write = filepath.Join(args[0], "report.html"), fileutil.Replace
			}
			if err := write(file, html); err != nil {
				return fmt.Errorf("report: %w", err)
			}
			fmt.Fprintln(cmd.OutOrStdout(), file)
			return nil
		},
	}
	cmd.Flags().StringVarP(&out, "output", "o", "", "write to this `file` instead of DIR/report.html")
	return cmd
}
