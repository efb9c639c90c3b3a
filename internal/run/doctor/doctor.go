// Package doctor explains what the probe found: which features a server has, which cases it can run, and what to do next.
package doctor

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/target/feature"
	"github.com/slotdiff/slotdiff/internal/target/profile"
	"github.com/slotdiff/slotdiff/oracle"
)

// census counts cases by what the target can do with them.
type census struct {
	// all and runnable count the cases of each profile. Those that the driver cannot run, whatever the server has, are only in skipped.
	all, runnable map[string]int
	skipped       int
	// needing counts the cases that each missing feature blocks, unlocks those that would run if only it were added.
	needing, unlocks map[feature.Set]int
	// withHook counts the cases that would run if only a topology hook were added.
	withHook int
}

func count(target oracle.Driver, probed *runner.Probed, cases []*scenario.Case) census {
	n := census{all: map[string]int{}, runnable: map[string]int{}, needing: map[feature.Set]int{}, unlocks: map[feature.Set]int{}}
	for _, c := range cases {
		if needs, err := runner.Needs(c); err != nil || !target.Capabilities().Has(needs) {
			n.skipped++
			continue
		}
		demand := runner.DemandOf(c)
		n.all[demand.Profile]++
		blocking := demand.Blocking(probed.Server, probed.Hook != "", target)
		if blocking == 0 {
			n.runnable[demand.Profile]++
			continue
		}
		for f := range probed.Lacks.Each() {
			better := probed.Server
			better.Lacks &^= f
			if demand.Blocking(better, probed.Hook != "", target) == 0 {
				n.unlocks[f]++
			}
			if blocking.Has(f) {
				n.needing[f]++
			}
		}
		if demand.Blocking(probed.Server, true, target) == 0 {
			n.withHook++
		}
	}
	return n
}

// Write prints the findings. run returns the command line of slotdiff run for the target, with more flags.
func Write(w io.Writer, target oracle.Driver, probed *runner.Probed, cases []*scenario.Case, run func(flags ...string) string) error {
	n := count(target, probed, cases)
	tw := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintf(tw, "%s starts and answers PING.\n\n", target.Identity().Short())
	if has := feature.All &^ probed.Lacks; has != 0 {
		fmt.Fprintf(tw, "It has: %s.\n", has.Title())
	}
	if probed.Lacks != 0 {
		fmt.Fprint(tw, "\nit lacks\tname\tblocks\tunlocks\tthe probe saw\n")
		for f := range probed.Lacks.Each() {
			fmt.Fprintf(tw, "%s\t%s\t%d\t%d\t%s\n", f.Title(), f, n.needing[f], n.unlocks[f], probed.Evidence[f])
		}
		fmt.Fprint(tw, "\nblocks: cases that need the feature. unlocks: cases that would run if it alone were added.\n")
	}
	for _, note := range notes(target, probed, &n) {
		fmt.Fprintln(tw, note)
	}
	fmt.Fprint(tw, "\nprofile\tcases\tcan run\n")
	for _, name := range profile.Names() {
		if n.all[name] > 0 {
			fmt.Fprintf(tw, "%s\t%d\t%d\n", name, n.all[name], n.runnable[name])
		}
	}
	fmt.Fprintf(tw, "\nNext: %s\n", run(nextFlags(probed, &n)...))
	return tw.Flush()
}

func notes(target oracle.Driver, probed *runner.Probed, n *census) (out []string) {
	leftOut := probed.Refused
	if c, ok := target.(oracle.Configurable); ok && c.TakesConf() {
		leftOut = append(c.LeftOut(), leftOut...)
	}
	if len(leftOut) > 0 {
		out = append(out, "It is started without the directives "+strings.Join(slices.Compact(slices.Sorted(slices.Values(leftOut))),
			", ")+".")
	}
	if probed.Missing != 0 {
		out = append(out, "Set-up and the checks between steps do without "+probed.Missing.String()+".")
	}
	if n.skipped > 0 {
		out = append(out, fmt.Sprintf("%d cases are skipped, because slotdiff cannot restart or configure this target, or reach its "+
			"files. With cmd: it can.", n.skipped))
	}
	switch {
	case probed.Hook != "" && probed.Lacks&(feature.Admin|feature.Bus|feature.NodesConf) != 0:
		out = append(out, "Topologies are built by the hook.")
	case n.withHook > 0 && probed.Lacks.Has(feature.Admin):
		out = append(out, fmt.Sprintf("A topology hook (--topology-hook, see docs/porting.md) would unlock %d cases.", n.withHook))
	case probed.Lacks&(feature.Bus|feature.NodesConf) != 0 && !probed.Lacks.Has(feature.Admin):
		out = append(out, "Topologies that clients can see are built from real nodes, with CLUSTER commands.")
	}
	return out
}

// nextFlags select the first profile in which something can run, unless the target has everything.
func nextFlags(probed *runner.Probed, n *census) []string {
	for _, name := range profile.Names() {
		if probed.Lacks != 0 && n.runnable[name] > 0 {
			return []string{"--profile", name}
		}
	}
	return nil
}
