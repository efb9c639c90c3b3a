package main

import (
	"github.com/spf13/cobra"

	"github.com/slotdiff/slotdiff/internal/transport"
)

// tlsFlag adds --tls to a command that starts servers.
func tlsFlag(cmd *cobra.Command) *cobra.Command {
	var on bool
	cmd.Flags().BoolVar(&on, "tls", false, "use TLS on the client port, the bus and replication, with certificates of a throwaway CA")
	beforeRun(cmd, func() {
		if on {
			cmd.SetContext(transport.With(cmd.Context(), transport.Trusted()))
		}
	})
	return cmd
}
