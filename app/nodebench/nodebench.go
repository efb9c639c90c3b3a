// Package nodebench compares the throughput, latency and memory of two servers under the same load, which app/nodebench/load generates.
package nodebench

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/slotdiff/slotdiff/app/nodebench/load"
	"github.com/slotdiff/slotdiff/internal/rounds"
	"github.com/slotdiff/slotdiff/oracle"
)

// Options describe the load.
type Options struct {
	Clients, Rounds int
	// Keys is how many keys the memory measurement writes. Zero skips it.
	Keys      int
	Pipelines []int
	Commands  []string
	// Time is how long each server is under load in a round.
	Time time.Duration
}

// Figures are the results.
type Figures struct {
	Machine string          `json:"machine"`
	Oracle  oracle.Identity `json:"oracle"`
	Target  oracle.Identity `json:"target"`
	Clients int             `json:"clients"`
	Rounds  int             `json:"rounds"`
	Speeds  []comparison    `json:"speeds"`
	Memory  *memoryFigures  `json:"memory,omitempty"`
	// Collections is the memory of small collections, by type. The field Memory covers strings.
	Collections map[string]*memoryFigures `json:"collections,omitempty"`
}

// comparison is the result for one command at one pipeline depth. Ratio (throughput), P99 (latency) and CPU (time per command) are each the median, over
// the rounds, of the target's value divided by the reference's.
type comparison struct {
	Command  string     `json:"command"`
	Pipeline int        `json:"pipeline"`
	Ratio    float64    `json:"ratio"`
	P99      float64    `json:"p99_ratio"`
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

func command(name string) *load.Command {
	if i := slices.IndexFunc(load.Commands, func(c load.Command) bool { return strings.EqualFold(c.Name, name) }); i >= 0 {
		return &load.Commands[i]
	}
	return nil
}

// Check reports an error in the options, by the name of its flag.
func (b Options) Check() error {
	for _, name := range b.Commands {
		if command(name) == nil {
			return fmt.Errorf("--only: %q cannot be measured; --help lists those that can", name)
		}
	}
	if b.Clients < 1 || b.Rounds < 1 || b.Keys < 0 || b.Time <= 0 || slices.ContainsFunc(b.Pipelines, func(n int) bool { return n < 1 }) {
		return errors.New("--clients, --rounds, --round-time and --pipeline must be positive; --keys must not be negative")
	}
	return nil
}

// Run starts one node of each driver and measures both. The options must have passed Check. Closing the drivers stops the nodes.
func (b Options) Run(ctx context.Context, reference, target oracle.Driver) (f *Figures, err error) {
	f = &Figures{Machine: machine(), Oracle: reference.Identity(), Target: target.Identity(), Clients: b.Clients, Rounds: b.Rounds}
	drivers := [2]oracle.Driver{reference, target}
	nodes, err := start(ctx, drivers, "bench")
	if err != nil {
		return nil, err
	}
	if b.Keys > 0 {
		if f.Memory, err = b.memory(ctx, nodes, load.String); err != nil {
			return nil, err
		}
		if f.Collections, err = b.collections(ctx, drivers); err != nil {
			return nil, err
		}
	}
	for _, pipeline := range b.Pipelines {
		for _, name := range b.Commands {
			c := *command(name)
			got, err := b.compare(ctx, nodes, load.Load{Command: c, Clients: b.Clients, Pipeline: pipeline, Time: b.Time})
			if err != nil {
				return nil, fmt.Errorf("%s at pipeline %d: %w", c.Name, pipeline, err)
			}
			f.Speeds = append(f.Speeds, got)
		}
	}
	return f, nil
}

// start starts one node of each driver, with all slots.
func start(ctx context.Context, drivers [2]oracle.Driver, name string) (nodes [2]oracle.Node, err error) {
	for i, d := range drivers {
		if !d.Capabilities().Has(oracle.CapFresh) {
			return nodes, fmt.Errorf("%s is already running and would lose its data; name a server that slotdiff can start", d.Identity())
		}
		// Set the slow log to Redis's default, as a real server has it. slotdiff's other runs turn it off.
		nodes[i], err = d.Start(ctx, oracle.NodeSpec{Name: name, Directives: [][2]string{{"slowlog-log-slower-than", "10000"}}})
		if err != nil {
			return nodes, err
		}
		if err := load.Prepare(ctx, nodes[i]); err != nil {
			return nodes, fmt.Errorf("%s: %w", d.Identity().Short(), err)
		}
	}
	return nodes, nil
}

// collections measures each type on new nodes, because a server keeps the memory of deleted keys. It leaves out a type that a server refuses.
func (b Options) collections(ctx context.Context, drivers [2]oracle.Driver) (map[string]*memoryFigures, error) {
	byType := map[string]*memoryFigures{}
	for _, value := range load.Collections {
		nodes, err := start(ctx, drivers, value.Type)
		if err != nil {
			return nil, err
		}
		m, err := b.memory(ctx, nodes, value)
		if err == nil {
			byType[value.Type] = m
		} else if !errors.Is(err, load.ErrFill) {
			return nil, err
		}
		if err := errors.Join(nodes[0].Stop(), nodes[1].Stop()); err != nil {
			return nil, err
		}
	}
	return byType, nil
}

func (b Options) memory(ctx context.Context, nodes [2]oracle.Node, value load.Small) (m *memoryFigures, err error) {
	m = &memoryFigures{Keys: b.Keys}
	if m.Oracle, err = load.Memory(ctx, nodes[0], value, b.Keys); err != nil {
		return nil, err
	}
	if m.Target, err = load.Memory(ctx, nodes[1], value, b.Keys); err != nil {
		return nil, err
	}
	m.Ratio = m.Target / m.Oracle
	return m, nil
}

// compare runs all rounds of one load, after an unmeasured one in which each server grows its heap and its tables. The servers take turns going first.
func (b Options) compare(ctx context.Context, nodes [2]oracle.Node, l load.Load) (c comparison, err error) {
	for _, n := range nodes {
		if err := load.Reset(ctx, n); err != nil {
			return c, err
		}
		if _, err := load.Run(ctx, n.Addr(), l); err != nil {
			return c, err
		}
	}
	all, err := rounds.Run(ctx, b.Rounds, rounds.Pair[load.Speed]{Measure: func(_, side int) (load.Speed, error) {
		return load.Run(ctx, nodes[side].Addr(), l)
	}})
	if err != nil {
		return c, err
	}
	speed := func(side int) load.Speed {
		return load.Speed{
			Rate: rounds.Median(all[0], func(r round) float64 { return r[side].Rate }),
			P50:  rounds.Median(all[0], func(r round) time.Duration { return r[side].P50 }),
			P99:  rounds.Median(all[0], func(r round) time.Duration { return r[side].P99 }),
			CPU:  rounds.Median(all[0], func(r round) time.Duration { return r[side].CPU }),
		}
	}
	return comparison{
		Command: l.Command.Name, Pipeline: l.Pipeline, Oracle: speed(0), Target: speed(1),
		Ratio: rounds.Median(all[0], func(r round) float64 { return r[1].Rate / r[0].Rate }),
		P99:   rounds.Median(all[0], func(r round) float64 { return float64(r[1].P99) / float64(r[0].P99) }),
		CPU:   rounds.Median(all[0], func(r round) float64 { return float64(r[1].CPU) / float64(max(r[0].CPU, 1)) }),
	}, nil
}

// round is one measurement of the oracle and one of the target.
type round = [2]load.Speed

// WriteText prints a table of the figures.
func (f *Figures) WriteText(w io.Writer) error {
	fmt.Fprintf(w, "%s and %s, alternating, on %s\n", f.Oracle, f.Target, f.Machine)
	fmt.Fprintf(w, "%d connections, medians of %d rounds: commands per second, latency in ms, CPU time in µs per command\n\n",
		f.Clients, f.Rounds)
	tw := tabwriter.NewWriter(w, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintln(tw, "command\tpipeline\trate\t\tratio\tp50\t\tp99\t\tratio\tcpu\t\tratio\t")
	for _, c := range f.Speeds {
		o, t := c.Oracle, c.Target
		fmt.Fprintf(tw, "%s\t%d\t%.0f\t%.0f\t%.2f\t%s\t%s\t%s\t%s\t%.2f\t%.2f\t%.2f\t%.2f\t\n", c.Command, c.Pipeline, o.Rate, t.Rate, c.Ratio,
			ms(o.P50), ms(t.P50), ms(o.P99), ms(t.P99), c.P99, float64(o.CPU)/1e3, float64(t.CPU)/1e3, c.CPU)
	}
	if err := tw.Flush(); err != nil {
		return err
	}
	if m := f.Memory; m != nil {
		fmt.Fprintf(w, "\nresident memory for each of %d keys: %.0f and %.0f bytes, ratio %.2f\n", m.Keys, m.Oracle, m.Target, m.Ratio)
		for _, value := range load.Collections {
			if c := f.Collections[value.Type]; c != nil {
				fmt.Fprintf(w, "with a %s of five elements: %.0f and %.0f bytes, ratio %.2f\n", value.Type, c.Oracle, c.Target, c.Ratio)
			} else {
				fmt.Fprintf(w, "with a %s of five elements: a server refuses to write it\n", value.Type)
			}
		}
	}
	return nil
}

func ms(d time.Duration) string { return fmt.Sprintf("%.2f", float64(d)/1e6) }

// machine names the processor, if the system reports it.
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
