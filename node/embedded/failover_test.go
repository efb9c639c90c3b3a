//go:build slow

package embedded_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/node/embedded"
)

// failOver stops a master and waits until its replica serves.
func failOver(t testing.TB, cluster *embedded.Cluster, master, replica string) (restart func()) {
	t.Helper()
	if err := cluster.Stop(master); err != nil {
		t.Fatal(err)
	}
	c := connect(t, replica)
	await(t, "the replica takes a write", func() bool { return c.Set(t.Context(), "{06S}", "v", 0).Err() == nil }) // slot 0
	return func() {
		if err := cluster.Restart(master); err != nil {
			t.Fatal(err)
		}
	}
}

// The timeout is so long that only the cluster's own report can cause a failover. The third one needs a second vote about the first master.
func TestFailoversDoNotWaitForTheNodeTimeout(t *testing.T) {
	t.Parallel()
	cluster := embedded.Start(t, 3, 1)
	addrs := cluster.Addrs()
	master, replica := addrs[0], addrs[3]
	for range 3 {
		for _, addr := range addrs {
			if err := connect(t, addr).ConfigSet(t.Context(), "cluster-node-timeout", "3600000").Err(); err != nil {
				t.Fatal(err)
			}
		}
		failOver(t, cluster, master, replica)()
		checkListed(t, addrs)
		master, replica = replica, master
	}
}

func TestNodeTimeoutStaysLong(t *testing.T) {
	t.Parallel()
	got := connect(t, embedded.Start(t, 1, 0).Addrs()[0]).ConfigGet(t.Context(), "cluster-node-timeout")
	if !strings.Contains(got.String(), ":15000") {
		t.Errorf("%v: a shorter timeout fails nodes on a busy machine", got)
	}
}

// BenchmarkNew starts and closes a cluster of 6 nodes, and one of 60.
func BenchmarkNew(b *testing.B) {
	for _, masters := range []int{3, 30} {
		b.Run(fmt.Sprint(2*masters), func(b *testing.B) {
			for b.Loop() {
				c, err := embedded.New(masters, 1)
				if err == nil {
					err = c.Close()
				}
				if err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

// BenchmarkFailover measures the time from Stop until the replica takes a write, with 6 nodes and with 60.
func BenchmarkFailover(b *testing.B) {
	for _, masters := range []int{3, 30} {
		b.Run(fmt.Sprint(2*masters), func(b *testing.B) {
			cluster := embedded.Start(b, masters, 1)
			master, replica := cluster.Addrs()[0], cluster.Addrs()[masters]
			for b.Loop() {
				restart := failOver(b, cluster, master, replica)
				b.StopTimer()
				restart()
				master, replica = replica, master
				b.StartTimer()
			}
		})
	}
}
