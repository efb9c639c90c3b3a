package main

import (
	"net"
	"net/netip"

	"github.com/spf13/cobra"

	"github.com/slotdiff/slotdiff/harness/peer/loopback"
)

// allowNet adds --allow-net to a command that starts servers.
func allowNet(cmd *cobra.Command) *cobra.Command {
	var allowed []net.IPNet
	cmd.Flags().IPNetSliceVar(&allowed, "allow-net", nil,
		"also let servers connect to this network, such as 10.1.0.0/16 (repeatable); by default only loopback is allowed")
	beforeRun(cmd, func() {
		nets := make([]netip.Prefix, len(allowed))
		for i, n := range allowed {
			nets[i] = netip.MustParsePrefix(n.String()) // pflag has parsed it
		}
		cmd.SetContext(loopback.Allow(cmd.Context(), nets...))
	})
	return cmd
}
