//go:build slow

package migrationtest

import (
	"flag"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
)

var idle = flag.Int("idle", 10_000, "how many clients BenchmarkIdleClients connects")

// sides are the two that a benchmark compares in one run.
func sides(b *testing.B) map[string]oracle.Driver {
	return map[string]oracle.Driver{"redis": oracletest.Redis(b), "slotnode": oracletest.Bundled(b)}
}

// BenchmarkFailover measures how long a replica takes to replace its master with default settings: on command, and when the master is
// killed. Both clusters run at once.
func BenchmarkFailover(b *testing.B) {
	for b.Loop() {
		var wg sync.WaitGroup
		var mu sync.Mutex
		for name, d := range sides(b) {
			var n []*server
			for i := range 4 {
				n = append(n, start(b, d, name+strconv.Itoa(i), [2]string{"repl-diskless-sync-delay", "0"}))
			}
			for i, s := range n[:3] {
				s.ask("CLUSTER", "ADDSLOTSRANGE", strconv.Itoa(i*5000), strconv.Itoa(i*5000+4999+i/2*1384))
				s.ask("CLUSTER", "SET-CONFIG-EPOCH", strconv.Itoa(i+1))
			}
			join(b, n[0], n[1:]...)
			n[3].ask("CLUSTER", "REPLICATE", n[0].id)
			n[3].until("INFO replication", "master_link_status:up")
			for _, s := range n {
				s.until("CLUSTER NODES", "slave "+n[0].id)
			}
			wg.Go(func() {
				took := func(what string, s *server, begin func()) {
					from := time.Now()
					begin()
					s.until("ROLE", "master")
					mu.Lock()
					defer mu.Unlock()
					b.ReportMetric(float64(time.Since(from).Milliseconds()), name+"-"+what+"-ms")
				}
				took("manual", n[3], func() { n[3].ask("CLUSTER", "FAILOVER") })
				n[0].until("INFO replication", "master_link_status:up")
				took("automatic", n[0], func() {
					if err := n[3].Kill(); err != nil {
						b.Error(err)
					}
				})
			})
		}
		wg.Wait()
	}
}

// BenchmarkIdleClients measures the memory of an idle client, and the latency of an active one among them.
func BenchmarkIdleClients(b *testing.B) {
	for b.Loop() {
		for name, d := range sides(b) {
			s := start(b, d, name, [2]string{"maxclients", strconv.Itoa(*idle + 100)})
			resident := func() float64 {
				_, rest, _ := strings.Cut(s.text("INFO", "memory"), "used_memory_rss:")
				text, _, _ := strings.Cut(rest, "\r")
				n, err := strconv.ParseFloat(text, 64)
				if err != nil {
					b.Fatal(err)
				}
				return n
			}
			before := resident()
			clients := make([]*client.Conn, 0, *idle)
			for range *idle {
				c, err := dial(s.Addr())
				if err != nil {
					b.Fatal(err)
				}
				clients = append(clients, c)
				if v, err := c.Do("PING"); err != nil || string(v.Str) != "PONG" {
					b.Fatal(v, err)
				}
			}
			b.ReportMetric((resident()-before)/1024/float64(*idle), name+"-KB/client")
			const asks = 2000
			from := time.Now()
			for range asks {
				s.ask("PING")
			}
			b.ReportMetric(float64(time.Since(from).Microseconds())/asks, name+"-us/PING")
			for _, c := range clients {
				c.Close()
			}
		}
	}
}
