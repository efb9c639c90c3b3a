// Package doctor tries to build the set-ups of the cases, such as their cluster topologies, on a server. It explains what those trials and the probe
// found: which features the server has, which cases it can run, and what to do next.
package doctor

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"

	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/scenario/profile"
	"github.com/slotdiff/slotdiff/internal/safetext"
	"github.com/slotdiff/slotdiff/oracle"
)

// census counts cases by what the target can do with them.
type census struct {
	// all and runnable count the cases of each profile. A case that needs something the driver cannot do, such as restarting the server, is counted only
	// in skipped.
	all, runnable map[string]int
	skipped       int
	// needing counts the cases that each missing feature blocks. unlocks counts the cases that would run if that feature alone were added.
	needing, unlocks map[feature.Set]int
	// withHook counts the cases that would run if only a topology hook were added.
	withHook int
	// setUps and profiles are those of the cases that need no missing feature.
	setUps   [][]runner.SetUp
	profiles []string
	trials
	// failing counts the cases by why their set-up failed.
	failing map[string]int
}

// count fills in the part of a census that follows from the features.
func count(cfg runner.Config, cases []*scenario.Case) census {
	target, probed := cfg.Target, cfg.Probed
	shown := probed.Server // a copy that also lacks the commands that the probe could not confirm
	shown.Lacks |= probed.Untried & feature.Commands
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
			if demand.Blocking(shown, probed.Hook != "", target) == 0 {
				n.setUps, n.profiles = append(n.setUps, demand.SetUps(probed, target)), append(n.profiles, demand.Profile)
			}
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

// trySetUps completes the census with the cases whose set-ups can be built, and those whose set-ups fail.
func (n *census) trySetUps(ctx context.Context, cfg runner.Config, progress *Progress) {
	n.trials = try(ctx, cfg, slices.Concat(n.setUps...), progress)
	n.failing = map[string]int{}
	for i, own := range n.setUps {
		if at := slices.IndexFunc(own, func(s runner.SetUp) bool { return n.failed[s.Kind] != "" }); at >= 0 {
			n.failing[n.failed[own[at].Kind]]++
		} else {
			n.runnable[n.profiles[i]]++
		}
	}
}

// Problems returns a sentence for each thing that the probe found wrong with a server as a whole. probed may be nil.
func Problems(probed *runner.Probed) (out []string) {
	if probed == nil {
		return nil
	}
	if probed.ClusterOff {
		out = append(out, "Cluster mode is off: the server answers no CLUSTER command. Add what turns it on to the command line, such as "+
			"{conf} or --cluster-enabled yes.")
	}
	return append(out, probed.Problems...)
}

// SlowNote says that waits are longer than usual.
func SlowNote(factor int) string {
	return fmt.Sprintf("slotdiff waits %d times longer than usual for this server; --slowdown sets that.", factor)
}

// writeTLS says whether the target can be tested with TLS, which no default run needs.
func writeTLS(ctx context.Context, w io.Writer, target oracle.Driver) {
	if why := feature.ProbeTLS(ctx, target); why != "" {
		fmt.Fprintf(w, "It has no TLS, which only --tls and --profile tls need: %s.\n", why)
	} else {
		fmt.Fprintln(w, "It has TLS: --tls runs the cases over it, and --profile tls has those about it.")
	}
}

// maxFailures is how many different reasons for a failed set-up the table shows.
const maxFailures = 8

// writeSetUps says how the set-ups went.
func writeSetUps(w io.Writer, n *census) {
	if len(n.failing) == 0 {
		fmt.Fprintf(w, "Set-ups were tried in %d kinds, and all were built.\n", n.kinds)
		return
	}
	fmt.Fprintf(w, "Set-ups were tried in %d kinds. These failed:\n\ncases\tset-up\n", n.kinds)
	reasons := slices.SortedFunc(maps.Keys(n.failing), func(a, b string) int { return cmp.Or(n.failing[b]-n.failing[a], cmp.Compare(a, b)) })
	others := 0
	for i, why := range reasons {
		if i < maxFailures {
			fmt.Fprintf(w, "%d\t%s\n", n.failing[why], safetext.Ellipsis(safetext.Line(why), 150))
		} else {
			others += n.failing[why]
		}
	}
	if others > 0 {
		fmt.Fprintf(w, "%d\tin %d other ways\n", others, len(reasons)-maxFailures)
	}
}

// Write tries the set-ups on cfg.Target, and prints what it has found. run returns the "slotdiff run" command line for that target, with the given flags
// added.
func Write(ctx context.Context, w io.Writer, cfg runner.Config, cases []*scenario.Case, run func(...string) string, p *Progress) error {
	target, probed := cfg.Target, cfg.Probed
	fmt.Fprintf(w, "%s starts and answers PING.\n", target.Identity().Short())
	for _, line := range Problems(probed) {
		fmt.Fprintln(w, line)
	}
	late, err := tryFeatures(ctx, target, probed, p)
	if err != nil {
		return err
	}
	n := count(cfg, cases)
	tw := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	writeFeatures(tw, probed, &n)
	for _, note := range notes(target, probed, &n) {
		fmt.Fprintln(tw, note)
	}
	if err := tw.Flush(); err != nil { // the set-ups may take minutes
		return err
	}
	n.trySetUps(ctx, cfg, p)
	if err := ctx.Err(); err != nil {
		return err
	}
	p.Stage("trying TLS")
	writeTLS(ctx, w, target)
	p.Stage("trying virtual time")
	writeClock(ctx, w, cfg)
	writeSetUps(tw, &n)
	fmt.Fprint(tw, "\nprofile\tcases\tcan run\n")
	for _, name := range profile.Names() {
		if n.all[name] > 0 {
			fmt.Fprintf(tw, "%s\t%d\t%d\n", name, n.all[name], n.runnable[name])
		}
	}
	advice, reference := recommendReference(target.Identity(), probed.Lacks)
	if advice != "" {
		fmt.Fprintf(tw, "\n%s\n", advice)
	}
	if late != 0 { // a run's probe does not notice that these features are missing
		reference = append(reference, "--without", late.String())
	}
	if n.slowdown > 0 {
		fmt.Fprintf(tw, "\nIt is slow: some set-ups work only with --slowdown %d.\n", n.slowdown)
		reference = append(reference, "--slowdown", strconv.Itoa(n.slowdown))
	}
	if probed.ClusterOff {
		fmt.Fprintf(tw, "\nNext: turn cluster mode on, and run doctor again. Until then: %s\n", run(append(reference, "--profile", profile.Server)...))
	} else {
		fmt.Fprintf(tw, "\nNext: %s\n", run(append(reference, nextFlags(probed, &n)...)...))
	}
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
	if probed.ServesLate {
		out = append(out, "A new node answers PING before it serves keys, so slotdiff waits for each.")
	}
	if probed.Slowdown > 1 {
		out = append(out, SlowNote(probed.Slowdown))
	}
	if n.skipped > 0 {
		out = append(out, fmt.Sprintf("%d cases are skipped, because slotdiff cannot restart or configure this target, or reach its "+
			"files. With cmd: it can.", n.skipped))
	}
	switch {
	case probed.ClusterOff:
	case probed.Hook != "" && probed.Lacks&(feature.Admin|feature.Bus|feature.NodesConf|feature.Meet) != 0:
		out = append(out, "Topologies are built by the hook.")
	case probed.Lacks.Has(feature.Meet):
		out = append(out, "Topologies of one node are built with CLUSTER commands. Those of several need CLUSTER MEET.")
	case probed.Lacks&(feature.Bus|feature.NodesConf) != 0 && !probed.Lacks.Has(feature.Admin):
		out = append(out, "Topologies that clients can see are built from real nodes, with CLUSTER commands.")
	}
	if n.withHook > 0 && !probed.ClusterOff {
		out = append(out, fmt.Sprintf("A topology hook (--topology-hook, see docs/reference/porting.md) would unlock %d cases.", n.withHook))
	}
	return out
}

// nextFlags returns the --profile flag to suggest for the first run. A target that speaks the cluster bus but stores no data gets the bus profile. Any
// other target that lacks a feature gets the first profile in which a case can run. A target with every feature needs no flag.
func nextFlags(probed *runner.Probed, n *census) []string {
	if probed.Lacks.Has(feature.Data) && !probed.Lacks.Has(feature.Bus) && n.runnable[profile.Bus] > 0 {
		return []string{"--profile", profile.Bus}
	}
	for _, name := range profile.Names() {
		if probed.Lacks != 0 && n.runnable[name] > 0 {
			return []string{"--profile", name}
		}
	}
	return nil
}
