package main

import (
	"errors"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/slotdiff/slotdiff/app/nodebench"
	"github.com/slotdiff/slotdiff/app/nodebench/load"
	"github.com/slotdiff/slotdiff/app/setup/exit"
	"github.com/slotdiff/slotdiff/app/setup/servers"
	"github.com/slotdiff/slotdiff/harness/gate"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

func benchNodeCommand() *cobra.Command {
	var named servers.Flags
	asJSON := false
	b := nodebench.Options{Clients: 50, Rounds: 5, Keys: 500_000, Pipelines: []int{1, 16, 64}, Time: 500 * time.Millisecond}
	for _, c := range load.Commands {
		b.Commands = append(b.Commands, c.Name)
	}
	cmd := &cobra.Command{
		Use:   "node",
		Short: "Compare slotnode with Redis: throughput, latency, memory",
		Long: `Starts both servers on loopback and applies the same load to each in turn, from a single
thread. Each round gives a ratio, and the median is printed. Other work on the machine
slows both servers in a round.`,
		Example: "slotdiff bench node --only GET,SET --pipeline 1,16",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return exit.Prefixed("bench node", benchNode(cmd, named, b, asJSON))
		},
	}
	f := cmd.Flags()
	f.StringVar(&named.Oracle, "oracle", gate.DefaultOracle, "the reference server; see slotdiff oracle list")
	f.StringVar(&named.Target, "target", gate.DefaultTarget, "the server under test, such as cmd:./my-server")
	f.IntVar(&b.Clients, "clients", b.Clients, "connections")
	f.IntSliceVar(&b.Pipelines, "pipeline", b.Pipelines, "pipeline depths to measure")
	f.StringSliceVar(&b.Commands, "only", b.Commands, "commands to measure")
	f.Lookup("only").DefValue = strings.Join(b.Commands, ", ") // with spaces, so that the help can wrap it
	f.IntVar(&b.Rounds, "rounds", b.Rounds, "number of rounds; the median is reported")
	f.DurationVar(&b.Time, "round-time", b.Time, "how long each server is under load in a round")
	f.IntVar(&b.Keys, "keys", b.Keys, "number of keys for the memory measurement; 0 skips it")
	jsonFlag(f, &asJSON)
	return cmd
}

func benchNode(cmd *cobra.Command, named servers.Flags, b nodebench.Options, asJSON bool) (err error) {
	ctx, stdout := cmd.Context(), safetext.Writer{W: cmd.OutOrStdout()}
	if err := b.Check(); err != nil {
		return err
	}
	opened, err := named.OpenLive(ctx, cmd.ErrOrStderr())
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, opened.Close()) }()
	figures, err := b.Run(ctx, opened.Oracle, opened.Target)
	switch {
	case err != nil:
		return err
	case asJSON:
		return printJSON(stdout, figures)
	}
	return figures.WriteText(stdout)
}
