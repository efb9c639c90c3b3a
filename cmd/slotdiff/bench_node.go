package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"github.com/slotdiff/slotdiff/harness/load"
	"github.com/slotdiff/slotdiff/internal/safetext"
	"github.com/slotdiff/slotdiff/oracle"
)

// nodeBench is what bench node does.
type nodeBench struct {
	clients, rounds, keys int
	pipelines             []int
	commands              []string
	time                  time.Duration
}

// nodeFigures are what it finds.
type nodeFigures struct {
	Machine string          `json:"machine"`
	Oracle  oracle.Identity `json:"oracle"`
	Target  oracle.Identity `json:"target"`
	Clients int             `json:"clients"`
	Rounds  int             `json:"rounds"`
	Speeds  []comparison    `json:"speeds"`
	Memory  *memoryFigures  `json:"memory,omitempty"`
}

// comparison is one command at one depth of pipeline. Ratio is that of the rates of one round, Late that of the p99, CPU that of the
// processor time for a command; all are medians.
type comparison struct {
	Command  string     `json:"command"`
	Pipeline int        `json:"pipeline"`
	Ratio    float64    `json:"ratio"`
	Late     float64    `json:"p99_ratio"`
	CPU      float64    `json:"cpu_ratio"`
	Oracle   load.Speed `json:"oracle"`
	Target   load.Speed `json:"target"`
}

// memoryFigures are bytes of resident memory for each key.
type memoryFigures struct {
	Keys   int     `json:"keys"`
	Ratio  float64 `json:"ratio"`
	Oracle float64 `json:"oracle"`
	Target float64 `json:"target"`
}

func benchNodeCommand() *cobra.Command {
	var s session
	asJSON := false
	b := nodeBench{clients: 50, rounds: 5, keys: 500_000, pipelines: []int{1, 16, 64}, time: 500 * time.Millisecond}
	for _, c := range load.Commands {
		b.commands = append(b.commands, c.Name)
	}
	cmd := &cobra.Command{
		Use:   "node",
		Short: "Compare slotnode with Redis: throughput, latency, memory",
		Long: `Starts both servers on loopback and applies the same load to each in turn, from a single
thread. Each round gives a ratio, and the median is printed. Other work on the machine
slows both servers in a round.`,
		Example: "slotdiff bench node --commands GET,SET --pipeline 1,16",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			s.stdout, s.stderr = safetext.Writer{W: cmd.OutOrStdout()}, cmd.ErrOrStderr()
			f, err := b.run(cmd.Context(), &s)
			if err != nil {
				return fmt.Errorf("bench node: %w", err)
			}
			if !asJSON {
				return f.print(s.stdout)
			}
			enc := json.NewEncoder(s.stdout)
			enc.SetIndent("", "  ")
			return enc.Encode(f)
		},
	}
	f := cmd.Flags()
	f.StringVar(&s.oracle, "oracle", defaultOracle, "the reference server; see slotdiff oracle list")
	f.StringVar(&s.target, "target", defaultTarget, "the server under test: any form of --oracle, or cmd:PROGRAM")
	f.IntVar(&b.clients, "clients", b.clients, "connections")
	f.IntSliceVar(&b.pipelines, "pipeline", b.pipelines, "pipeline depths to measure")
	f.StringSliceVar(&b.commands, "commands", b.commands, "commands to measure")
	f.Lookup("commands").DefValue = strings.Join(b.commands, ", ") // with blanks, so that the help can wrap it
	f.IntVar(&b.rounds, "rounds", b.rounds, "number of rounds; the median is reported")
	f.DurationVar(&b.time, "time", b.time, "how long each server is under load in a round")
	f.IntVar(&b.keys, "keys", b.keys, "number of keys for the memory measurement; 0 skips it")
	f.BoolVar(&asJSON, "json", false, "print JSON")
	return cmd
}

func (b *nodeBench) check() (list []load.Command, err error) {
	for _, name := range b.commands {
		i := slices.IndexFunc(load.Commands, func(c load.Command) bool { return strings.EqualFold(c.Name, name) })
		if i < 0 {
			return nil, fmt.Errorf("--commands: %q cannot be measured", name)
		}
		list = append(list, load.Commands[i])
	}
	if b.clients < 1 || b.rounds < 1 || b.keys < 0 || b.time <= 0 || slices.ContainsFunc(b.pipelines, func(n int) bool { return n < 1 }) {
		return nil, errors.New("--clients, --rounds, --time and --pipeline want numbers from 1 on, --keys from 0 on")
	}
	return list, nil
}

func (b *nodeBench) run(ctx context.Context, s *session) (f *nodeFigures, err error) {
	list, err := b.check()
	if err != nil {
		return nil, err
	}
	sd, err := s.open(ctx)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, sd.Close()) }()
	if sd.Oracle == nil {
		return nil, errors.New("needs a live oracle. " + strings.Join(sd.Why, "\n"))
	}
	f = &nodeFigures{Machine: machine(), Oracle: sd.Oracle.Identity(), Target: sd.Target.Identity(), Clients: b.clients, Rounds: b.rounds}
	var nodes [2]oracle.Node
	for i, d := range []oracle.Driver{sd.Oracle, sd.Target} {
		if !d.Capabilities().Has(oracle.CapFresh) {
			return nil, fmt.Errorf("%s: it cannot be started for this, and its data would be lost", d.Identity())
		}
		// A log of slow commands is kept unless a user says otherwise; slotdiff's other runs say so.
		nodes[i], err = d.Start(ctx, oracle.NodeSpec{Name: "bench", Directives: [][2]string{{"slowlog-log-slower-than", "10000"}}})
		if err != nil {
			return nil, err
		}
		if err := load.Prepare(ctx, nodes[i]); err != nil {
			return nil, fmt.Errorf("%s: %w", d.Identity().Short(), err)
		}
	}
	if b.keys > 0 {
		if f.Memory, err = b.memory(ctx, nodes); err != nil {
			return nil, err
		}
	}
	for _, pipeline := range b.pipelines {
		for _, c := range list {
			got, err := b.compare(ctx, nodes, load.Load{Command: c, Clients: b.clients, Pipeline: pipeline, Time: b.time})
			if err != nil {
				return nil, fmt.Errorf("%s at pipeline %d: %w", c.Name, pipeline, err)
			}
			f.Speeds = append(f.Speeds, got)
		}
	}
	return f, nil
}

func (b *nodeBench) memory(ctx context.Context, nodes [2]oracle.Node) (m *memoryFigures, err error) {
	m = &memoryFigures{Keys: b.keys}
	if m.Oracle, err = load.Memory(ctx, nodes[0], b.keys); err != nil {
		return nil, err
	}
	if m.Target, err = load.Memory(ctx, nodes[1], b.keys); err != nil {
		return nil, err
	}
	m.Ratio = m.Target / m.Oracle
	return m, nil
}

// compare plays all rounds of one load. Who begins changes from round to round.
func (b *nodeBench) compare(ctx context.Context, nodes [2]oracle.Node, l load.Load) (c comparison, err error) {
	for _, n := range nodes {
		if err := load.Reset(ctx, n); err != nil {
			return c, err
		}
	}
	var speeds [2][]load.Speed
	var ratios, late, cpu []float64
	for round := range b.rounds {
		for i := range nodes {
			side := (round + i) % 2
			got, err := load.Run(ctx, nodes[side].Addr(), l)
			if err != nil {
				return c, err
			}
			speeds[side] = append(speeds[side], got)
		}
		o, t := speeds[0][round], speeds[1][round]
		ratios = append(ratios, t.Rate/o.Rate)
		late = append(late, float64(t.P99)/float64(o.P99))
		cpu = append(cpu, float64(t.CPU)/float64(max(o.CPU, 1)))
	}
	return comparison{
		Command: l.Command.Name, Pipeline: l.Pipeline, Ratio: median(ratios), Late: median(late), CPU: median(cpu),
		Oracle: middle(speeds[0]), Target: middle(speeds[1]),
	}, nil
}

func median(list []float64) float64 {
	slices.Sort(list)
	return list[len(list)/2]
}

// middle has the median of each figure.
func middle(list []load.Speed) load.Speed {
	of := func(f func(load.Speed) float64) float64 {
		var values []float64
		for _, s := range list {
			values = append(values, f(s))
		}
		return median(values)
	}
	return load.Speed{
		Rate: of(func(s load.Speed) float64 { return s.Rate }),
		P50:  time.Duration(of(func(s load.Speed) float64 { return float64(s.P50) })),
		P99:  time.Duration(of(func(s load.Speed) float64 { return float64(s.P99) })),
		CPU:  time.Duration(of(func(s load.Speed) float64 { return float64(s.CPU) })),
	}
}

func (f *nodeFigures) print(w io.Writer) error {
	fmt.Fprintf(w, "%s and %s, in turns on %s\n%d connections, medians of %d rounds: commands a second, delays in ms, processor time in µs a command\n\n",
		f.Oracle, f.Target, f.Machine, f.Clients, f.Rounds)
	tw := tabwriter.NewWriter(w, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintln(tw, "command\tpipeline\trate\t\tratio\tp50\t\tp99\t\tratio\tcpu\t\tratio\t")
	for _, c := range f.Speeds {
		o, t := c.Oracle, c.Target
		fmt.Fprintf(tw, "%s\t%d\t%.0f\t%.0f\t%.2f\t%s\t%s\t%s\t%s\t%.2f\t%.2f\t%.2f\t%.2f\t\n", c.Command, c.Pipeline, o.Rate, t.Rate, c.Ratio,
			ms(o.P50), ms(t.P50), ms(o.P99), ms(t.P99), c.Late, float64(o.CPU)/1e3, float64(t.CPU)/1e3, c.CPU)
	}
	if err := tw.Flush(); err != nil {
		return err
	}
	if m := f.Memory; m != nil {
		fmt.Fprintf(w, "\nresident memory for each of %d keys: %.0f and %.0f bytes, ratio %.2f\n", m.Keys, m.Oracle, m.Target, m.Ratio)
	}
	return nil
}

func ms(d time.Duration) string { return fmt.Sprintf("%.2f", float64(d)/1e6) }

// machine names the processor where the system does.
func machine() string {
	text := fmt.Sprintf("%d cores, %s/%s", runtime.NumCPU(), runtime.GOOS, runtime.GOARCH)
	info, err := os.ReadFile("/proc/cpuinfo")
	if err != nil {
		return text
	}
	if _, after, found := strings.Cut(string(info), "model name\t: "); found {
		model, _, _ := strings.Cut(after, "\n")
		text += ", " + model
	}
	return text
}
