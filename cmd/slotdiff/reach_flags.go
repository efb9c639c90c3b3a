package main

import (
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"

	"github.com/spf13/cobra"

	"github.com/slotdiff/slotdiff/app/setup/selection"
	"github.com/slotdiff/slotdiff/harness/peer/loopback"
	"github.com/slotdiff/slotdiff/oracle/confine"
)

// reachFlags adds the flags that say what servers may reach to a command that starts servers.
func reachFlags(cmd *cobra.Command) *cobra.Command {
	var (
		allowed    []net.IPNet
		writable   []string
		unconfined bool
	)
	flags := cmd.Flags()
	flags.IPNetSliceVar(&allowed, "allow-net", nil,
		"also let servers connect to this network, such as 10.1.0.0/16 (repeatable); by default only loopback is allowed")
	flags.StringArrayVar(&writable, "allow-write", nil, "also let servers that get an input from a file write in this `path` (repeatable)")
	flags.BoolVar(&unconfined, "unconfined", false, "let servers that get an input from a file write anywhere and dial any port")
	beforeRun(cmd, func() {
		nets := make([]netip.Prefix, len(allowed))
		for i, n := range allowed {
			nets[i] = netip.MustParsePrefix(n.String()) // pflag has parsed it
		}
		ctx := loopback.Allow(cmd.Context(), nets...)
		if unconfined {
			ctx = confine.Off(ctx)
		}
		cmd.SetContext(ctx)
	})
	earlier := cmd.PreRunE
	cmd.PreRunE = func(cmd *cobra.Command, args []string) error {
		if err := earlier(cmd, args); err != nil {
			return err
		}
		ctx, err := confine.Allow(cmd.Context(), writable...)
		if err != nil {
			return fmt.Errorf("--allow-write: %w", err)
		}
		if readsInputs(cmd, args) {
			ctx = confine.FromFile(ctx)
		}
		cmd.SetContext(ctx)
		return nil
	}
	return cmd
}

// readsInputs reports whether a command line gives the servers inputs from files. The cases of run and record are looked at when they have been loaded.
func readsInputs(cmd *cobra.Command, args []string) bool {
	if cmd.Name() == "replay" || cmd.Name() == "reduce" {
		return len(args) != 1 || !isBuiltInCase(args[0])
	}
	return slices.ContainsFunc([]string{"replay", "corpus", "resume", "bugs"}, cmd.Flags().Changed)
}

func isBuiltInCase(arg string) bool {
	if _, err := os.Lstat(arg); err == nil {
		return false
	}
	c, err := selection.One("replay", arg)
	return err == nil && !c.Loose
}
