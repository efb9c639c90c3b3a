//go:build slow

package main

import (
	"bytes"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/harness/peer/capture"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
)

// timedCommand is a row of BenchmarkCommand. Its scripts run in a folder with the files of [writeInputs], and find their size in $N.
type timedCommand struct {
	name string // it begins with the command's name
	n    int    // the size of the small input; it is zero if the command has no input that grows
	// before is not timed. Both scripts must succeed.
	before, timed string
	redis         []string // the series of Redis that the scripts start
}

const (
	importCommands = "slotdiff import commands.txt --limit 0 -o long.case"
	recordCommands = importCommands + " && slotdiff record long.case --oracle process --times 1"
	runCases       = "slotdiff run cases/*.case --oracle recorded --out run"
)

var timedCommands = []timedCommand{
	{name: "version", timed: "slotdiff --version"},
	{name: "help", timed: "slotdiff --help"},
	{name: "completion", timed: "slotdiff __complete run redirect/"},
	{name: "man", timed: "slotdiff man"},
	{name: "oracle", timed: "slotdiff oracle list"},
	{name: "coverage", timed: "slotdiff coverage"},
	{name: "doctor", timed: "slotdiff doctor"},
	{name: "calibrate", timed: `cd "$CHECKOUT" && slotdiff calibrate --list`},
	{name: "verify-pack", timed: `cd "$CHECKOUT" && slotdiff verify-pack --run-replays=false`},
	{name: "list/built-in", timed: "slotdiff list"},
	{name: "list/files", n: 200, timed: "slotdiff list cases/*.case"},
	{name: "import", n: 1000, timed: "slotdiff import report.md --limit 0"},
	{name: "decode", n: 5000, timed: "slotdiff decode capture.pcapng"},
	{name: "run/built-in", timed: "slotdiff run redirect/moved_after_claim --oracle recorded"},
	{name: "run/cases", n: 50, timed: runCases},
	// These cases check their invariants after each step. The longer cases of replay check them only at the end.
	{name: "run/steps", n: 99, before: recordCommands, timed: "slotdiff run long.case --oracle recorded", redis: []string{"8.6"}},
	{name: "replay", n: 2000, before: recordCommands, timed: "slotdiff replay long.case --oracle process", redis: []string{"8.6"}},
	{name: "record", n: 100, before: importCommands, timed: "slotdiff record long.case --oracle process --dry-run", redis: []string{"8.6"}},
	{name: "control", n: 10, timed: "slotdiff control cases/*.case --oracle process", redis: []string{"8.6"}},
	{name: "merge", n: 50, before: runCases, timed: "slotdiff merge run --out merged"},
	{name: "report", n: 50, before: runCases, timed: "slotdiff report run/latest"},
	{name: "fuzz", n: 2, timed: "slotdiff fuzz commands --oracle process --batch 5000 --execs $N", redis: []string{"8.6"}},
	{
		name: "reduce", n: 50, before: importCommands, redis: []string{"7.0", "8.6"},
		timed: "slotdiff reduce long.case --oracle debian:redis@7.0 --target process --max-time 5m -o small.case",
	},
}

func TestEveryCommandIsTimed(t *testing.T) {
	areMeasurements := []string{"bench", "lever"} // they run for as long as they are told to
	for _, c := range root().Commands() {
		isTimed := slices.ContainsFunc(timedCommands, func(row timedCommand) bool { return strings.Split(row.name, "/")[0] == c.Name() })
		if !isTimed && !slices.Contains(areMeasurements, c.Name()) {
			t.Errorf("timedCommands has no row for %s", c.Name())
		}
	}
}

// BenchmarkCommand times each command as a user starts it, on a small input and on one ten times as large. cpu-ms/op includes the servers. growth is
// the ratio of the two processor times, so more than 10 means that the command is superlinear.
func BenchmarkCommand(b *testing.B) {
	bin := b.TempDir()
	setuptest.Build(b, bin, "../slotdiff")
	setuptest.Build(b, bin, "../slotnode")
	checkout, err := filepath.Abs(checkoutDir)
	if err != nil {
		b.Fatal(err)
	}
	b.Setenv("PATH", bin+string(os.PathListSeparator)+os.Getenv("PATH"))
	b.Setenv("CHECKOUT", checkout)
	for _, row := range timedCommands {
		if row.n == 0 {
			b.Run(row.name, func(b *testing.B) { row.measure(b, 0) })
			continue
		}
		var small time.Duration // it stays zero if -bench selects only the large input
		b.Run(fmt.Sprint(row.name, "/", row.n), func(b *testing.B) { small = row.measure(b, row.n) })
		b.Run(fmt.Sprint(row.name, "/", 10*row.n), func(b *testing.B) {
			if large := row.measure(b, 10*row.n); small > 0 {
				b.ReportMetric(float64(large)/float64(small), "growth")
			}
		})
	}
}

// measure returns the processor time of one run on an input of size n.
func (row timedCommand) measure(b *testing.B, n int) (cpu time.Duration) {
	for _, series := range row.redis {
		oracletest.Server(b, "redis", series) // or the benchmark is skipped
	}
	dir := b.TempDir()
	writeInputs(b, dir, n, strings.Contains(row.before+row.timed, "cases/"))
	run := func(script string) time.Duration {
		cmd := exec.CommandContext(b.Context(), "sh", "-c", script)
		cmd.Dir, cmd.Env = dir, append(os.Environ(), "N="+strconv.Itoa(n))
		if out, err := cmd.CombinedOutput(); err != nil {
			b.Fatalf("%s: %v\n%s", script, err, out)
		}
		return cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
	}
	run(row.before)
	for b.Loop() {
		cpu += run(row.timed)
	}
	cpu /= time.Duration(b.N)
	b.ReportMetric(cpu.Seconds()*1000, "cpu-ms/op")
	return cpu
}

// writeInputs writes n commands as a list (commands.txt), as a transcript (report.md) and as traffic (capture.pcapng). With cases, each is also a
// case in the folder cases. In the middle of the list is a command that Redis 7.0 answers in another way than 8.6.
func writeInputs(b *testing.B, dir string, n int, cases bool) {
	var list, transcript, traffic bytes.Buffer
	packets, err := capture.NewWriter(&traffic, "a benchmark", "target")
	if err != nil {
		b.Fatal(err)
	}
	send := func(from, to netip.AddrPort, text string) {
		if err := packets.Write(capture.Event{Kind: capture.Data, Side: "target", At: time.Now(), From: from, To: to, Bytes: []byte(text)}); err != nil {
			b.Fatal(err)
		}
	}
	client, node := netip.MustParseAddrPort("127.0.0.1:40000"), netip.MustParseAddrPort("127.0.0.1:7000")
	for i := range n {
		key := fmt.Sprint("{a}k", i)
		if i == n/2 {
			list.WriteString("RPUSH {a}l x\nOBJECT ENCODING {a}l\n")
		}
		fmt.Fprintf(&list, "INCR %s\n", key)
		fmt.Fprintf(&transcript, "%s> INCR %s\n(integer) 1\n", node, key)
		send(client, node, fmt.Sprintf("*2\r\n$4\r\nINCR\r\n$%d\r\n%s\r\n", len(key), key))
		send(node, client, ":1\r\n")
		if cases {
			setuptest.Write(b, filepath.Join(dir, "cases", fmt.Sprint(i, ".case")), fmt.Sprintf("node a\n----\nok\n\na ECHO %s\n----\n%[1]q\n", key))
		}
	}
	if err := packets.Flush(); err != nil {
		b.Fatal(err)
	}
	for name, text := range map[string]*bytes.Buffer{"commands.txt": &list, "report.md": &transcript, "capture.pcapng": &traffic} {
		setuptest.Write(b, filepath.Join(dir, name), text.Bytes())
	}
}
