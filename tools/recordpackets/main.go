// Command recordpackets records which packets of the matrix are unsafe for Redis 8.6, into harness/step/packetmatrix/unsafe. Run it at the
// root of a checkout, and then let gencases sort the packets into their sheets:
//
//	go run ./tools/recordpackets [FAMILY...]
//
// Each packet goes to two new servers, whose allocator fills new memory with zeros and with junk. It is unsafe if one of them fails, or if they
// answer or log it differently, which shows a read beyond the packet. Some effects need more than one packet to show, so a packet is also unsafe
// if the table of bugs describes it.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/hazard/quirks"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/packetmatrix"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/fileutil"
	"github.com/slotdiff/slotdiff/internal/parallel"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/process"
	"github.com/slotdiff/slotdiff/oracle/provision"
	"github.com/slotdiff/slotdiff/oracle/references"
)

func main() {
	if err := record(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "recordpackets:", err)
		os.Exit(1)
	}
}

func record(families []string) error {
	if !fileutil.InCheckout() {
		return errors.New("run it at the root of a checkout")
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	server, err := provision.Debian(ctx, provision.Baseline, func(line string) { fmt.Fprintln(os.Stderr, line) })
	if err != nil {
		return err
	}
	var redis [2]oracle.Driver
	for i, fill := range []string{"zero:true", "junk:true"} {
		binary := process.Binary{Argv: server.Argv, Env: []string{"MALLOC_CONF=" + fill}}
		if redis[i], err = process.Open(ctx, process.Options{Binary: binary}); err != nil {
			return err
		}
		defer redis[i].Close()
	}
	files, err := filepath.Glob(filepath.Join(packetmatrix.SafeDir, "*"+scenario.Ext))
	for _, file := range files {
		if name := filepath.Base(file); err == nil && (len(families) == 0 || slices.Contains(families, strings.TrimSuffix(name, scenario.Ext))) {
			err = recordFamily(ctx, redis, name)
		}
	}
	return err
}

// leavesNoTrace matches the packets for which Redis reads beyond the end without a visible effect, because it does not use the value here. One such
// value is the id of a node to forget, which is unknown whatever bytes complete it (clusterProcessPingExtensions). The other is the type of a message
// for a module that is not loaded (clusterProcessPacket).
var leavesNoTrace = regexp.MustCompile(`^p inject a (\w+ (gossip=\S+ )?ext=2:(\{b\*32\})? (ext=77: )?show=pong|MODULE bytes=moduleid u32=4294967295)$`)

// recordFamily tries every packet of one group, from both its safe and its unsafe sheet, and rewrites the unsafe sheet. redis[0] fills new memory
// with zeros, and redis[1] with junk.
func recordFamily(ctx context.Context, redis [2]oracle.Driver, file string) error {
	sheet, err := scenario.LoadFile(filepath.Join(packetmatrix.SafeDir, file))
	if err != nil {
		return err
	}
	unsafeFile := filepath.Join(packetmatrix.UnsafeDir, file)
	if old, err := scenario.LoadFile(unsafeFile); err == nil {
		sheet.Sections = append(sheet.Sections, old.Sections[len(old.Sections)-1])
	} else if !errors.Is(err, os.ErrNotExist) {
		return err
	}
	sheet.Header.TargetOnly, sheet.Header.ProbeAtEnd = true, false
	sheet.StepList()[0].SetOption("loglevel", "verbose")
	packets := packetmatrix.Packets(sheet)
	singles := make([]*scenario.Case, len(packets))
	for i, st := range packets {
		if singles[i], err = verb.Validate(packetmatrix.Single(sheet, st)); err != nil {
			return err
		}
	}
	withZeros, withJunk := runAll(ctx, redis[0], singles), runAll(ctx, redis[1], singles)
	table, err := quirks.Load()
	if err = errors.Join(err, ctx.Err()); err != nil {
		return err
	}
	var unsafe []*scenario.Step
	for i, st := range packets {
		if st.Expect, err = harm(withZeros[i], withJunk[i]); err != nil {
			return fmt.Errorf("%s: %s: %w", file, st.Text(), err)
		}
		if st.Expect == nil && leavesNoTrace.MatchString(st.Text()) {
			st.Expect = []string{packetmatrix.ReadsBeyond, "by its source; neither zeros nor junk show it"}
		}
		if q := table.MatchCase(references.DefaultVersion, singles[i]); q != nil {
			st.Expect = append(st.Expect, packetmatrix.BugWord+q.Name)
		}
		if st.Expect != nil {
			unsafe = append(unsafe, st)
		}
	}
	fmt.Printf("%s: %d of %d packets are unsafe\n", file, len(unsafe), len(packets))
	if unsafe == nil {
		return os.RemoveAll(unsafeFile)
	}
	out := packetmatrix.Only(sheet, unsafe...)
	out.Header.Recorded = redis[0].Identity().Short()
	return os.WriteFile(unsafeFile, scenario.Format(out), 0o644)
}

// runAll runs each case on a new server.
func runAll(ctx context.Context, redis oracle.Driver, cases []*scenario.Case) []*verdict.Result {
	cfg := runner.Config{Target: redis, Seed: 1, Mode: verdict.Strict, Proven: new(runner.Proven)}
	const atOnce = 12 // a case mostly waits for its handshake
	return parallel.Repeat(ctx, len(cases), atOnce, func(i int) *verdict.Result { return runner.Run(ctx, cases[i], cfg) })
}

// harm returns the expected block that says what a packet does to Redis, such as a crash. It judges by the packet's two runs, with zeros and with
// junk in new memory. It returns nil if the packet is safe.
func harm(withZeros, withJunk *verdict.Result) ([]string, error) {
	var traces [][]string
	for _, res := range []*verdict.Result{withZeros, withJunk} {
		last := res.Steps[len(res.Steps)-1].Target
		switch {
		case res.Verdict == verdict.Pass:
			traces = append(traces, traceOf(res))
		case res.Verdict != verdict.Fail || last.Fault == nil:
			return nil, errors.New(res.Cause)
		case last.Fault.Kind == verdict.FaultInvariant:
			traces = append(traces, append(traceOf(res), packetmatrix.Corrupts))
		default:
			return []string{packetmatrix.Fails}, nil
		}
	}
	switch {
	case !slices.Equal(traces[0], traces[1]):
		return []string{packetmatrix.ReadsBeyond}, nil
	case slices.Contains(traces[0], packetmatrix.Corrupts):
		return []string{packetmatrix.Corrupts}, nil
	}
	return nil, nil
}

// traceOf returns the answer to the packet, and the lines of the log that are about packets.
func traceOf(res *verdict.Result) (trace []string) {
	for _, st := range res.Steps {
		if strings.Contains(st.Text, packetmatrix.Verb) {
			trace = append(trace, st.Target.Lines...)
		}
	}
	for line := range strings.Lines(res.Sides[verdict.Target].NodeLogs["a"]) {
		if _, message, found := strings.Cut(line, " Received "); found {
			trace = append(trace, message)
		}
	}
	return trace
}
