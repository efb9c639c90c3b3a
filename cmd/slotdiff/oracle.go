package main

import (
	"fmt"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/slotdiff/slotdiff/app/setup/reporting"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/choose"
)

func oracleCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:     "oracle",
		Short:   "List and provision the available servers",
		Args:    cobra.NoArgs,
		RunE:    func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
		Long:    "Lists the servers available on this machine, or provisions one.\n\nSpecify a server as one of:\n" + specHelp(),
		Example: "slotdiff oracle list",
	}
	cmd.AddCommand(oracleListCommand(), oracleGetCommand())
	return cmd
}

// specHelp lists every way of naming a server.
func specHelp() string {
	var b strings.Builder
	for _, f := range oracle.SpecForms() {
		fmt.Fprintf(&b, "  %-34s %s\n", f.Form, f.Means)
	}
	return b.String()
}

func oracleListCommand() *cobra.Command {
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "list",
		Short: "List the available servers and the one that auto picks",
		Long: "Lists the servers available on this machine, whether each is ready or needs a download, and which one auto picks. " +
			"Does not download or start anything.",
		Example: "slotdiff oracle list --format json",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			offers := choose.List(cmd.Context())
			if asJSON {
				return printJSON(cmd.OutOrStdout(), offers)
			}
			tw := tabwriter.NewWriter(cmd.OutOrStdout(), 0, 0, 2, ' ', 0)
			for _, o := range offers {
				mark := ""
				if o.Auto {
					mark = "<- auto"
				}
				fmt.Fprintf(tw, "%s\t%s\t%s %s\n", o.Spec, o.State, o.Detail, mark)
			}
			return tw.Flush()
		},
	}
	jsonFlag(cmd.Flags(), &asJSON)
	return cmd
}

func oracleGetCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "get SPEC",
		Short: "Provision a server so that later runs start immediately",
		Long: "Provisions a server: pulls or builds an image, downloads Debian packages into the user's cache, " +
			"or builds Redis's release archive there. " +
			"Does not need root.\nSLOTDIFF_DEBIAN_MIRROR names a Debian mirror, and SLOTDIFF_REDIS_ARCHIVE a copy of the archive.\n\n" +
			"Specify a server as one of:\n" + specHelp(),
		Example: "slotdiff oracle get debian:redis@8.6",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			spec, err := oracle.ParseSpec(args[0])
			if err != nil {
				return err
			}
			what, err := choose.Get(cmd.Context(), spec, reporting.Lines(cmd.ErrOrStderr()))
			if err != nil {
				return err
			}
			fmt.Fprintln(cmd.OutOrStdout(), what)
			return nil
		},
	}
}
