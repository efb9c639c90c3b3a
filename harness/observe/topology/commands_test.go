//go:build slow

package topology

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
	"github.com/slotdiff/slotdiff/slot"
)

func slots(t *testing.T, text string) slot.Set {
	t.Helper()
	s, err := slot.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// Each topology is built on top of the one before it, and every node of real Redis must then say exactly that.
// A master loses all its slots in one transaction, or without one if the server refuses that.
func TestCommands(t *testing.T) {
	t.Parallel()
	for rule, transactions := range map[string]int{"+@all": 1, "-multi": 0, "-exec": 0} {
		t.Run(rule, func(t *testing.T) {
			t.Parallel()
			testCommands(t, rule, transactions)
		})
	}
}

func testCommands(t *testing.T, aclRule string, transactions int) {
	redis := oracletest.Redis(t)
	var cluster Topology
	var members []*member
	for _, name := range []string{"a", "b", "c"} {
		directives := [][2]string{{"repl-diskless-sync-delay", "0"}, {"user", "default on nopass ~* &* +@all " + aclRule}}
		n := oracletest.Start(t, redis, oracle.NodeSpec{Name: name, Directives: directives})
		conn, err := client.Dial(t.Context(), n.Addr(), 10*time.Second)
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		id, err := conn.Text("CLUSTER", "MYID")
		if err != nil {
			t.Fatal(err)
		}
		cluster = append(cluster, Node{Name: id, ID: id, Addr: n.Addr(), Bus: n.BusAddr()})
		members = append(members, &member{Node: &Node{ID: id}, conn: conn})
	}
	a, b, c := &cluster[0], &cluster[1], &cluster[2]
	for i, change := range []func(){
		func() { a.Slots, b.Slots, c.Master = slots(t, "0-99"), slots(t, "100-199"), a.Name },
		func() { a.Migrating, b.Importing = map[uint16]string{5: b.Name}, map[uint16]string{5: a.Name} },
		func() {
			a.Slots, b.Slots, a.Migrating, b.Importing = slots(t, "6-99"), slots(t, "0-5,100-199"), nil, nil
		},
		func() { a.Slots, b.Hostname = slots(t, "6-98,300"), "b.example" },
		func() { a.Slots, b.Slots, a.Master, c.Master = slot.Set{}, slots(t, "0-300"), b.Name, b.Name },
	} {
		change()
		if err := (Commands{}).Build(t.Context(), cluster); err != nil {
			t.Fatalf("topology %d: %v", i, err)
		}
		for j, m := range members {
			v, self, err := m.look(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			for _, want := range cluster {
				if got := v.Node(want.ID); got.Slots != want.Slots || got.Master != want.Master || got.Hostname != want.Hostname {
					t.Errorf("topology %d: node %d sees slots %s and master %q, want %s and %q", i, j, got.Slots, got.Master, want.Slots, want.Master)
				}
			}
			if got, want := fmt.Sprint(self.Migrating, self.Importing), fmt.Sprint(cluster[j].Migrating, cluster[j].Importing); got != want {
				t.Errorf("topology %d: node %d has the open slots %s, want %s", i, j, got, want)
			}
		}
	}
	stats, err := members[1].conn.Text("INFO", "commandstats")
	if got := strings.Count(stats, "cmdstat_exec:calls=1,"); err != nil || got != transactions {
		t.Errorf("want %d transactions on the claiming node: %v\n%s", transactions, err, stats)
	}
}

// A single node is asked for its view once before it gets its slots, and once afterwards.
func TestSingleNodeIsReadTwice(t *testing.T) {
	t.Parallel()
	n := oracletest.Start(t, oracletest.Redis(t), oracle.NodeSpec{Name: "a"})
	conn, err := client.Dial(t.Context(), n.Addr(), 10*time.Second)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	replies, err := conn.Pipeline([]string{"CLUSTER", "MYID"}, []string{"CONFIG", "RESETSTAT"})
	if err != nil {
		t.Fatal(err)
	}
	lone := Node{Name: "a", ID: string(replies[0].Str), Addr: n.Addr(), Slots: slots(t, "0-99")}
	if err := (Commands{}).Build(t.Context(), Topology{lone}); err != nil {
		t.Fatal(err)
	}
	stats, err := conn.Text("INFO", "commandstats")
	if err != nil || !strings.Contains(stats, "cluster|nodes:calls=2,") || !strings.Contains(stats, "cluster|addslotsrange:calls=1,") {
		t.Errorf("%v\n%s", err, stats)
	}
}
