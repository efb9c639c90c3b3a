//go:build slow

package doctor

import (
	"context"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/slowdown"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/faketest"
	"github.com/slotdiff/slotdiff/tests/casetest"
)

// examine returns what doctor says of a scripted server, for two cases that it can set up and two that wait for its cluster to be up.
func examine(t *testing.T, answers map[string]string) string {
	t.Helper()
	return examineSlow(t, answers, 0)
}

// slow is a server that does not start in time unless the limits are stretched by a factor.
type slow struct {
	oracle.Driver
	factor int
}

func (s slow) Start(ctx context.Context, spec oracle.NodeSpec) (oracle.Node, error) {
	if slowdown.Factor(ctx) < s.factor {
		addr := netip.MustParseAddrPort("127.0.0.1:16400") // it says that the server was launched, and is never dialed
		return nil, &oracle.StartError{Node: spec.Name, Stage: "wait for readiness", Cause: context.DeadlineExceeded, Addr: addr}
	}
	return s.Driver.Start(ctx, spec)
}

// examineSlow is examine for a server that has become slow by a factor after the probe.
func examineSlow(t *testing.T, answers map[string]string, factor int) string {
	t.Helper()
	const (
		start = "node a\n----\nok\n\n"
		form  = "a CLUSTER ADDSLOTSRANGE 0 16383\n----\n+OK\n\nwait a within=10s\nCLUSTER INFO | cluster_state\n----\ncluster_state:ok\n\n"
		ask   = "a CLUSTER KEYSLOT k\n----\n:7629\n"
	)
	var cases []*scenario.Case
	for _, text := range []string{start + ask, start + ask, start + form + ask, start + form + ask} {
		cases = append(cases, casetest.Parse(t, "x.case", text))
	}
	target := faketest.New(answers)
	server, err := feature.Probe(t.Context(), target, nil)
	if err != nil {
		t.Fatal(err)
	}
	server.StartsFull = false // the scripted server serves keys whatever its slots
	var out strings.Builder
	run := func(flags ...string) string { return "run " + strings.Join(flags, " ") }
	progress := NewProgress(func(string) {})
	defer progress.Stop()
	if err := Write(t.Context(), &out, runner.Config{Target: slow{target, factor}, Probed: &runner.Probed{Server: *server}}, cases, run, progress); err != nil {
		t.Fatal(err)
	}
	return strings.Join(strings.Fields(out.String()), " ")
}

func TestPromisesOnlyWhatItHasSetUp(t *testing.T) {
	got := examine(t, map[string]string{"CLUSTER ADDSLOTS 0": "+OK\r\n", "CLUSTER ADDSLOTSRANGE 0 16383": "-ERR not yet\r\n"})
	for _, want := range []string{`2 a CLUSTER ADDSLOTSRANGE 0 16383 says "-ERR not yet", not "+OK"`, "routing 4 2"} {
		if !strings.Contains(got, want) {
			t.Errorf("want %s in: %s", want, got)
		}
	}
}

func TestClusterModeIsOff(t *testing.T) {
	const off = "-ERR This instance has cluster support disabled\r\n"
	got := examine(t, map[string]string{"CLUSTER NODES": off, "CLUSTER MYID": off})
	if !strings.Contains(got, "Cluster mode is off") || strings.Contains(got, "topology hook") {
		t.Error(got)
	}
}

// A server that routes even unknown commands has not shown a feature by routing its command.
func TestTakesNoFeatureForGranted(t *testing.T) {
	const down = "-CLUSTERDOWN Hash slot not served\r\n"
	got := examine(t, map[string]string{"CLUSTER ADDSLOTS 0": "+OK\r\n", "SLOTDIFFNOSUCH SLOTDIFF:PROBE": down, "ACL WHOAMI": down})
	if !strings.Contains(got, "saw no effect of, and does not count on: scripts, ACL, CONFIG.") { // EVAL and CONFIG GET are stubs
		t.Error(got)
	}
	server := feature.Server{Untried: feature.ACL | feature.Scripts}
	lacks, err := server.AskWithSlots(t.Context(), faketest.New(map[string]string{"EVAL RETURN 6*7 0": ":42\r\n"}), func(feature.Set) {})
	if lacks != feature.ACL || server.Lacks != lacks || server.Untried&(feature.ACL|feature.Scripts) != 0 || err != nil {
		t.Errorf("it lacks %q and %q, and %q is untried: %v", lacks, server.Lacks, server.Untried, err)
	}
}

func TestCrashIsNoSetUp(t *testing.T) {
	got := examine(t, map[string]string{"CLUSTER ADDSLOTS 0": "+OK\r\n", "CLUSTER ADDSLOTSRANGE 1 16383": "+OK\r\n", "CLUSTER ADDSLOTSRANGE 0 16383": "die"})
	if !strings.Contains(got, "2 crash at a CLUSTER ADDSLOTSRANGE") || !strings.Contains(got, "routing 4 2") {
		t.Error(got)
	}
}

// Only a server that more patience helps is called slow, and the next command then has the flag.
func TestNamesSlowdownForASlowServer(t *testing.T) {
	answers := map[string]string{"CLUSTER ADDSLOTS 0": "+OK\r\n", "CLUSTER ADDSLOTSRANGE 0 16383": "+OK\r\n", "CLUSTER INFO": "$18\r\ncluster_state:ok\r\n\r\n"}
	named := regexp.MustCompile(`all were built.* It is slow: some set-ups work only with --slowdown 5\. Next: run .*--slowdown 5`)
	for factor, helps := range map[int]bool{0: false, 3: true, 100: false} {
		if got := examineSlow(t, answers, factor); named.MatchString(got) != helps || strings.Contains(got, "--slowdown") != helps {
			t.Errorf("%d times slower: %s", factor, got)
		}
	}
}

func TestServerThatOnlyReadsHasGet(t *testing.T) {
	const unknown = "-ERR unknown command\r\n"
	target := faketest.New(map[string]string{"SET {SLOTDIFF}PROBE SLOTDIFF_VALUE": unknown})
	probed := &runner.Probed{Lacks: feature.All &^ feature.Data, StartsFull: true}
	var lines []string
	progress := NewProgress(func(line string) { lines = append(lines, line) })
	_, err := tryFeatures(t.Context(), target, probed, progress)
	progress.Stop()
	var out strings.Builder
	writeFeatures(&out, probed, &census{})
	if err != nil || !strings.Contains(out.String(), "It has: GET.") || !slices.Contains(lines, "saw no effect of data commands") {
		t.Errorf("%v\n%q\n%s", err, lines, &out)
	}
}

// Without CLUSTER MYID and CLUSTER NODES, a node has an id that slotdiff has made up.
func TestBlamesNoNodeForAMadeUpID(t *testing.T) {
	const unknown = "-ERR unknown subcommand\r\n"
	target := faketest.New(map[string]string{"CLUSTER NODES": unknown, "CLUSTER MYID": unknown})
	probed := &runner.Probed{Lacks: feature.Bus, StartsFull: true, Missing: client.NoClusterNodes | client.NoClusterMyID}
	c := casetest.Parse(t, "x.case", "node a\n----\nok\n\na CLUSTER ADDSLOTSRANGE 0 16383\n----\n+OK\n\na GET k\n----\n$-1\n")
	setUp := runner.DemandOf(c).SetUps(probed, target)[0]
	if why := setUp.Try(t.Context(), runner.Config{Target: target, Probed: probed}); why != "CLUSTER NODES is refused" {
		t.Errorf("the set-up fails with %q", why)
	}
}
