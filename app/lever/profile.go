package lever

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"runtime/pprof"
	"slices"
	"strings"
	"time"

	"github.com/google/pprof/profile"

	"github.com/slotdiff/slotdiff/node/embedded"
	"github.com/slotdiff/slotdiff/node/server"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// Profile is the CPU profile of a complete node, with its sockets, while a client pipelines reads and writes.
type Profile struct {
	Commands int     `json:"commands"`
	Samples  int     `json:"samples"`
	NSPer    float64 `json:"ns_per_command"`
	// Routing is how much of the node's time it takes to decide where commands run, in percent.
	Routing   float64    `json:"routing_percent"`
	Functions []Function `json:"functions"` // the most expensive, first
}

// Function is a function's share of the node's CPU time in percent, without and with its callees.
type Function struct {
	Name string  `json:"name"`
	Own  float64 `json:"own_percent"`
	All  float64 `json:"all_percent"`
}

const (
	routing  = "command.(*Engine).route" // the function whose share is [Profile].Routing
	shown    = 25                        // the number of functions that a Profile lists
	window   = 256                       // the number of commands in one pipelined batch
	turn     = 50                        // the number of batches that one node gets before it is the other's turn
	distinct = 8                         // the number of different batches
)

// ProfileNodes profiles a node with the cache and one without it, which take turns in this process.
func ProfileNodes(ctx context.Context, span time.Duration) (out map[Variant]*Profile, err error) {
	out = map[Variant]*Profile{Without: {}, With: {}}
	conns := map[Variant]net.Conn{}
	for v := range out {
		cluster, err := startNode(ctx, v)
		if err != nil {
			return nil, err
		}
		defer func() { err = errors.Join(err, cluster.Close()) }()
		c, err := net.Dial("tcp", cluster.Addrs()[0])
		if err != nil {
			return nil, err
		}
		defer c.Close()
		conns[v] = c
	}
	windows := pipelines()
	var raw bytes.Buffer
	if err := pprof.StartCPUProfile(&raw); err != nil {
		return nil, err
	}
	for end := time.Now().Add(span); time.Now().Before(end) && err == nil; {
		for _, v := range []Variant{Without, With} {
			for i := range turn {
				if err = errors.Join(err, exchange(conns[v], windows[i%distinct])); err != nil {
					break
				}
				out[v].Commands += window
			}
		}
		err = errors.Join(err, ctx.Err())
	}
	pprof.StopCPUProfile()
	if err != nil {
		return nil, err
	}
	p, err := profile.Parse(&raw)
	if err != nil {
		return nil, err
	}
	for v := range out {
		out[v].read(p, v)
	}
	return out, nil
}

// startNode starts a node whose goroutines are labeled with the variant.
func startNode(ctx context.Context, v Variant) (c *embedded.Cluster, err error) {
	if err := os.Setenv(server.RememberEnv, string(v)); err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.Unsetenv(server.RememberEnv)) }()
	pprof.Do(ctx, pprof.Labels(Label, string(v)), func(context.Context) { c, err = embedded.New(1, 0) })
	return c, err
}

// pipelines returns the batches of commands in RESP. Half of each batch are SETs, and half are GETs.
func pipelines() (out [distinct][]byte) {
	for i := range out {
		for j := range window / 2 {
			key := fmt.Sprintf("key:%d:%d", i, j)
			out[i] = resp.AppendCommandStrings(out[i], "SET", key, "value")
			out[i] = resp.AppendCommandStrings(out[i], "GET", key)
		}
	}
	return out
}

// answers is the total length in bytes of the replies to one batch.
const answers = window / 2 * (len("+OK\r\n") + len("$5\r\nvalue\r\n"))

func exchange(c net.Conn, in []byte) error {
	if _, err := c.Write(in); err != nil {
		return err
	}
	var out [answers]byte
	_, err := io.ReadFull(c, out[:])
	return err
}

// read takes the samples of one variant from a profile.
func (p *Profile) read(from *profile.Profile, v Variant) {
	own, all := map[string]int64{}, map[string]int64{}
	var total int64
	for _, s := range from.Sample {
		if !slices.Contains(s.Label[Label], string(v)) {
			continue
		}
		p.Samples += int(s.Value[0])
		spent := s.Value[1]
		total += spent
		seen := map[string]bool{}
		for i, l := range s.Location {
			for j, line := range l.Line {
				name := strings.TrimPrefix(line.Function.Name, "github.com/slotdiff/slotdiff/node/")
				if i == 0 && j == 0 {
					own[name] += spent
				}
				if !seen[name] {
					seen[name] = true
					all[name] += spent
				}
			}
		}
	}
	if total == 0 {
		return
	}
	percent := func(ns int64) float64 { return float64(ns*1000/total) / 10 }
	p.NSPer = float64(total / int64(max(p.Commands, 1)))
	p.Routing = percent(all[routing])
	for name := range all {
		p.Functions = append(p.Functions, Function{Name: name, Own: percent(own[name]), All: percent(all[name])})
	}
	slices.SortFunc(p.Functions, func(a, b Function) int {
		return cmp.Or(cmp.Compare(b.Own, a.Own), cmp.Compare(b.All, a.All), cmp.Compare(a.Name, b.Name))
	})
	p.Functions = p.Functions[:min(shown, len(p.Functions))]
}
