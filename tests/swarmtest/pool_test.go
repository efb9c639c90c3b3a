//go:build slow

package swarmtest

import (
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/swarm/drive"
	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/tests/fuzztest"
)

// sanitizerBuild is a driver whose servers look for leaks.
type sanitizerBuild struct{ oracle.Driver }

func (d sanitizerBuild) Identity() oracle.Identity {
	id := d.Driver.Identity()
	id.FindsLeaks = true
	return id
}

// leaking is a node that reports a leak, named after its role, if it is ended cleanly.
type leaking struct {
	oracle.Node
	exited atomic.Bool
}

func (n *leaking) Exit()                 { n.exited.Store(true) }
func (n *leaking) Killed() bool          { return !n.exited.Load() }
func (n *leaking) Gone() <-chan struct{} { return n.Done() }

func (n *leaking) Log() string {
	if !n.exited.Load() {
		return n.Node.Log()
	}
	return n.Node.Log() + `
==7==ERROR: LeakSanitizer: detected memory leaks

Direct leak of 44 byte(s) in 1 object(s) allocated from:
    #0 0x550000000004 in ` + n.Name() + `Cron /src/cluster.c:10

SUMMARY: AddressSanitizer: 44 byte(s) leaked in 1 allocation(s).
`
}

func TestEachNodeOfAFreshClusterIsCheckedForLeaks(t *testing.T) {
	t.Parallel()
	s := serverWith(t, fault{})
	s.Driver = sanitizerBuild{fuzztest.Wrapping(s.Driver, func(n oracle.Node) oracle.Node { return &leaking{Node: n} })}
	res, err := poolOf(t, s, nil).Run(t.Context(), parse(t, pair+write), drive.Options{Fresh: true})
	var causes []string
	for _, v := range res.Violations {
		causes = append(causes, v.Cause)
	}
	if err != nil || !slices.Equal(causes, []string{"memory leak in masterCron", "memory leak in replicaCron"}) {
		t.Error(res.Violations, err)
	}
}

// A node that ends while its cluster waits is reported once, with the trace that it has run last.
func TestLateCrash(t *testing.T) {
	t.Parallel()
	used := make(chan oracle.Node, 1)
	p := poolWith(t, besides("STRLEN", func(s *session) { used <- s.node.Node }))
	if res, err := p.Run(t.Context(), parse(t, lone+read), drive.Options{}); err != nil || res.Violations != nil || p.Late() != nil {
		t.Fatal(res.Violations, err)
	}
	n := <-used
	conn, err := client.Dial(t.Context(), n.Addr(), time.Minute)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if reply, err := conn.Do("SHUTDOWN", "NOSAVE"); err == nil {
		t.Fatalf("the node answers %s", reply.Str)
	}
	<-n.Done()
	late := p.Late()
	if len(late) != 1 || late[0].Violations[0].Check != record.Crash || !strings.Contains(string(late[0].Trace.Text()), read) {
		t.Errorf("got %+v", late)
	}
	if again := p.Late(); again != nil {
		t.Errorf("it is reported again: %+v", again)
	}
}

func TestMixedClusterHasBothBuilds(t *testing.T) {
	t.Parallel()
	seen := make(chan string, 2)
	build := func(name string) *drive.Server {
		return serverWith(t, besides("STRLEN", func(s *session) { seen <- s.node.Name() + " runs the " + name }))
	}
	p := poolOf(t, build("target"), build("reference"))
	res, err := p.Run(t.Context(), parse(t, pair+"reference replica\nall/c do STRLEN {b}k\n"), drive.Options{})
	if err != nil || res.Violations != nil {
		t.Fatal(res.Violations, err)
	}
	got := []string{<-seen, <-seen}
	slices.Sort(got)
	if !slices.Equal(got, []string{"master runs the target", "replica runs the reference"}) {
		t.Errorf("got %q", got)
	}
}

// The value changes after the first reading, just before the slot leaves.
func TestDataIsComparedAfterAnAtomicMigration(t *testing.T) {
	t.Parallel()
	var owner atomic.Pointer[session]
	p := poolWith(t, fault{"CLUSTER", func(s *session, args []string) [][]string {
		if args[1] == "KEYSLOT" {
			owner.Store(s)
		} else if slices.Contains(args, "IMPORT") {
			owner.Load().directly([]string{"APPEND", "{b}k", "w"})
		}
		return [][]string{args}
	}})
	res, err := p.Run(t.Context(), parse(t, split+write+"master/c do CLUSTER KEYSLOT {b}k\ncheck migration\n"), drive.Options{})
	if v := res.Violations; err != nil || len(v) != 1 || v[0].Cause != "an atomic migration changes the value of a string" {
		t.Error(v, err)
	}
}
