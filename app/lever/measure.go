package lever

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"runtime"
	"strings"

	"github.com/slotdiff/slotdiff/app/lever/inprocess"
	"github.com/slotdiff/slotdiff/internal/rounds"
	"github.com/slotdiff/slotdiff/node/command"
)

// Variant says whether the node runs with the route cache or without it. It is the value of the label [Label] in CPU profiles.
type Variant string

// The variants.
const (
	Without Variant = "off"
	With    Variant = "on"
)

// Label is the profile label that distinguishes the variants.
const Label = "lever"

// Speed is the CPU time of one kind of command, without sockets.
type Speed struct {
	Workload string  `json:"workload"`
	Commands string  `json:"commands"`
	Off      float64 `json:"off_ns"` // of processor time, median
	On       float64 `json:"on_ns"`
	// Ratio is the median of On/Off over consecutive pairs of measurements. Low and High are its 95 % confidence interval.
	Ratio float64 `json:"ratio"`
	Low   float64 `json:"low"`
	High  float64 `json:"high"`
}

// workloads include some that the cache does not speed up, to show its overhead for them.
var workloads = []struct{ name, command, format string }{ // format takes the number of the key
	{"read", "GET k", "GET k%d"},
	{"write", "SET k value", "SET k%d value"},
	{"count", "INCR n", "INCR n%d"},
	{"several keys", "MGET {k}1 {k}2 {k}3", "MGET {k%d}1 {k%[1]d}2 {k%[1]d}3"},
	{"redirected", "GET other", "GET other%d"},
}

// conf is a cluster of two: the node has the lower half of the slots.
const conf = `aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa 127.0.0.1:7000@17000,,tls-port=0 myself,master - 0 0 1 connected 0-8191
bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb 127.0.0.1:7001@17001,,tls-port=0 master - 0 0 2 connected 8192-16383
vars currentEpoch 2 lastVoteEpoch 0
`

// batch is how many commands are timed in one measurement. Each has different keys.
const batch = 4000

// bench is an engine with the commands of all workloads.
type bench struct {
	node   *inprocess.Node
	client *command.Client
	argv   [][][][]byte // by workload
}

func newBench() (*bench, error) {
	n, err := inprocess.New(inprocess.Options{Conf: conf, Directives: "cluster-node-timeout 60000", Rand: rand.NewPCG(1, 1)})
	if err != nil {
		return nil, fmt.Errorf("lever: %w", err)
	}
	b := &bench{node: n, client: n.Connect()}
	for _, w := range workloads {
		var list [][][]byte
		for i := 0; len(list) < batch; i++ {
			line := fmt.Sprintf(w.format, i)
			if moved := strings.HasPrefix(n.Do(b.client, strings.Fields(line)...), "-MOVED"); moved == (w.name == "redirected") {
				list = append(list, bytes.Fields([]byte(line)))
			}
		}
		b.argv = append(b.argv, list)
	}
	return b, nil
}

// time returns the CPU time of one command of a workload, in nanoseconds. A first pass warms all caches.
func (b *bench) time(workload int, v Variant) float64 {
	b.node.Core.SetRemember(v == With)
	b.run(workload)
	start := processorTime()
	b.run(workload)
	return float64(processorTime()-start) / batch
}

func (b *bench) run(workload int) {
	for _, argv := range b.argv[workload] {
		b.client.Out = b.client.Out[:0]
		b.node.Engine.Execute(b.client, argv)
	}
}

// Measure times every workload with and without the route cache. It alternates between the two, for n rounds.
func Measure(ctx context.Context, n int) ([]Speed, error) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	variants := []Variant{Without, With}
	b, err := newBench()
	if err != nil {
		return nil, err
	}
	var pairs []rounds.Pair[float64]
	for w := range workloads {
		pairs = append(pairs, rounds.Pair[float64]{Measure: func(_, side int) (float64, error) { return b.time(w, variants[side]), nil }})
	}
	times, err := rounds.Run(ctx, n, pairs...)
	if err != nil {
		return nil, err
	}
	off := func(r [2]float64) float64 { return r[0] }
	on := func(r [2]float64) float64 { return r[1] }
	ratio := func(r [2]float64) float64 { return r[1] / r[0] }
	out := make([]Speed, len(workloads))
	for i, w := range workloads {
		out[i] = Speed{
			Workload: w.name, Commands: w.command,
			Off: rounds.Median(times[i], off), On: rounds.Median(times[i], on), Ratio: rounds.Median(times[i], ratio),
		}
		out[i].Low, out[i].High = rounds.Interval(times[i], ratio)
	}
	return out, nil
}
