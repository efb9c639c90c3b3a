package command

import (
	_ "embed"
	"fmt"
	"strings"
	"testing"
)

// infoOfRedis are the sections and fields of INFO EVERYTHING of a master without keys, redis 8.6.3.
//
//go:embed testdata/info.txt
var infoOfRedis string

// leftOut are the INFO fields of Redis that this node omits, with the reason.
var leftOut = map[string]string{
	"module":                   "there are no modules",
	"used_cpu_sys_main_thread": "the test's host has no thread of its own", "used_cpu_user_main_thread": "the same",
}

// INFO has the fields of Redis in their order, and no others.
func TestInfoFields(t *testing.T) {
	r := newRig(t)
	var got, want []string
	for line := range strings.SplitSeq(string(r.e.appendInfo(nil, []string{"everything"})), "\r\n") {
		name, _, _ := strings.Cut(line, ":")
		if name != "" && !strings.HasPrefix(name, "cmdstat_") && !strings.HasPrefix(name, "latency_percentiles_") {
			got = append(got, name)
		}
	}
	for name := range strings.Lines(infoOfRedis) {
		if name = strings.TrimSpace(name); leftOut[name] == "" {
			want = append(want, name)
		}
	}
	for i := range max(len(got), len(want)) {
		if i >= len(got) || i >= len(want) || got[i] != want[i] {
			t.Fatalf("field %d:\n got %q\nwant %q", i, got[min(i, len(got)):min(i+3, len(got))], want[min(i, len(want)):min(i+3, len(want))])
		}
	}
}

// testGauges report a fixed usage. Their clock moves by step microseconds at each reading.
type testGauges struct {
	now, step int64
	usage     Usage
	resident  int64
}

func (g *testGauges) Micros() int64  { g.now += g.step; return g.now }
func (g *testGauges) Usage() Usage   { return g.usage }
func (g *testGauges) Traffic() Usage { return g.usage }

func (g *testGauges) Memory() (resident, machine int64) { return g.resident, 0 }

// Execution time is charged to the command and to the slot of its keys.
func TestCommandTimes(t *testing.T) {
	r := newRig(t)
	r.e.env.Gauges = envGauges{&testGauges{step: 5, resident: 1 << 20, usage: Usage{UserCPU: 1_500_000, Received: 1000}}}
	r.eval("CONFIG", "SET", "cluster-slot-stats-enabled", "cpu")
	for range 3 {
		r.eval("SET", "b", "v")
	}
	r.expect("INFO everything", "cmdstat_set:calls=3,usec=15,usec_per_call=5.00,rejected_calls=0,failed_calls=0",
		"latency_percentiles_usec_set:p50=5.", "used_cpu_user:1.500000", "used_memory_rss_human:1.00M")
	r.expect("CLUSTER SLOT-STATS SLOTSRANGE 3300 3300", "cpu-usec\r\n:15\r\n")
	for _, words := range [][]string{{"MULTI"}, {"SET", "b", "v"}, {"GET", "b"}, {"EXEC"}} { // only EXEC's time is charged
		r.eval(words...)
	}
	r.expect("CLUSTER SLOT-STATS SLOTSRANGE 3300 3300", "cpu-usec\r\n:40\r\n")
}

// A replica counts what its master sends for the slot of the keys.
func TestAppliedBytes(t *testing.T) {
	r := newRig(t)
	r.eval("CONFIG", "SET", "cluster-slot-stats-enabled", "net")
	r.apply([]byte("*3\r\n$3\r\nSET\r\n$1\r\nb\r\n$1\r\nv\r\n"))
	r.expect("CLUSTER SLOT-STATS SLOTSRANGE 3300 3300", "network-bytes-in\r\n:27\r\n", "network-bytes-out\r\n:0\r\n")
}

// MEMORY DOCTOR judges an almost empty node by its keys, and otherwise reports the issues that the node has.
func TestMemoryDoctor(t *testing.T) {
	r := newRig(t)
	expect := func(text string, want bool) {
		t.Helper()
		if got := r.eval("MEMORY", "DOCTOR"); strings.Contains(got, text) != want {
			t.Errorf("got %q, want %q in it: %t", got, text, want)
		}
	}
	expect("this instance is empty", true)
	r.eval("SETRANGE", "b", "6000000", "x")
	expect("this instance is empty", false)

	expect("High total RSS", false)
	r.e.env.Gauges = envGauges{&testGauges{resident: 1 << 40}}
	expect("High total RSS: The process holds 1.00T", true)

	expect("Many scripts", false)
	for i := range 1001 {
		r.eval("SCRIPT", "LOAD", fmt.Sprint("return ", i))
	}
	expect("Many scripts: 1001 scripts are cached", true)
}

// INFO reports what happened, and nothing that did not.
func TestInfoValues(t *testing.T) {
	r := newRig(t)
	r.e.Facts.Supervisor = "systemd"
	r.run(`
		a SET {b}1 v PX 10000 => +OK
		a SET {b}2 four PX 30000 => +OK
		a APPEND {b}1 v => :2
		a RPUSH {b}3 a b c => :3
		a MODULE LIST => *0
		advance 1000`)
	info := string(r.e.appendInfo(nil, nil))
	for _, want := range []string{
		"process_supervised:systemd", "lazyfreed_objects:0", "# Modules\r\n",
		"db0:keys=3,expires=2,avg_ttl=19000,subexpiry=0", "db0_distrib_strings_sizes:2=1,4=1", "db0_distrib_lists_items:2=1",
	} {
		if !strings.Contains(info, "\n"+want+"\r\n") {
			t.Errorf("INFO lacks %q", want)
		}
	}
}

// Scripts can invent any number of error codes. INFO lists at most 128, and then none until CONFIG RESETSTAT.
func TestErrorCodesHaveAnEnd(t *testing.T) {
	r := newRig(t)
	fail := func(from, to int) {
		for i := from; i <= to; i++ {
			r.run(fmt.Sprintf("a EVAL return{err=ARGV[1]..string.char(32)..ARGV[1]} 0 E%d => -E%[1]d E%[1]d", i))
		}
	}
	codes := func() int {
		info := r.eval("INFO", "errorstats")
		if n := strings.Count(info, "errorstat_E"); !strings.Contains(info, "errorstat_ERRORSTATS_DISABLED:count=1\r\n") {
			return n
		}
		return -strings.Count(info, "errorstat_")
	}
	fail(1, 128)
	if n := codes(); n != 128 {
		t.Errorf("%d codes, want 128", n)
	}
	fail(129, 140)
	if n := codes(); n != -1 {
		t.Errorf("%d, want only the word that there are no more", n)
	}
	r.run("a CONFIG RESETSTAT => +OK")
	fail(1, 2)
	if n := codes(); n != 2 {
		t.Errorf("%d codes after CONFIG RESETSTAT, want 2", n)
	}
}
