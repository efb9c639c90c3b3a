//go:build slow

package migrationtest

import (
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/bundled"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
	"github.com/slotdiff/slotdiff/slot"
)

var (
	clientRounds = flag.Int("rounds", 1, "how often TestClients moves slots and fails masters over")
	learn        = flag.Bool("learn", false, "TestClients adds what clients say of Redis to testdata/client-errors.txt, and leaves slotnode out")
	slotnode     = flag.String("slotnode", "", "a program of the node for TestClients to run, such as one built with -race")
)

// clientErrors has the errors that clients gave on Redis, "PHASE: WHAT: ERROR", one a line. A single run shows only some of them.
const clientErrors = "testdata/client-errors.txt"

// Clients at their default settings see no error that they would not see with Redis, and find all that was acknowledged, while slots move and
// masters fail over.
func TestClients(t *testing.T) {
	longtest.Skip(t)
	program := filepath.Join(t.TempDir(), "clientload")
	build := exec.Command("go", "build", "-o", program, ".")
	build.Dir = "../../tools/clientload" // a module of its own
	build.Env = append(os.Environ(), "GOWORK=off", "GOFLAGS=")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	text, err := os.ReadFile(clientErrors)
	if err != nil {
		t.Fatal(err)
	}
	allowed := map[string]bool{}
	for line := range strings.SplitSeq(strings.TrimSpace(string(text)), "\n") {
		allowed[line] = true
	}
	t.Run("redis", func(t *testing.T) {
		for e := range runClients(t, program, oracletest.Redis(t)) {
			allowed[e] = true
		}
	})
	if *learn {
		lines := strings.Join(slices.Sorted(maps.Keys(allowed)), "\n") + "\n"
		if err := os.WriteFile(clientErrors, []byte(lines), 0o644); err != nil {
			t.Fatal(err)
		}
		return
	}
	t.Run("slotnode", func(t *testing.T) {
		for e, times := range runClients(t, program, ours(t)) {
			before := "planned" + strings.TrimPrefix(e, "killed") // slots move after a kill too
			if !allowed[e] && !allowed[before] {
				t.Errorf("not with Redis: %s (%d times)", e, times)
			}
		}
	})
}

func ours(t *testing.T) oracle.Driver {
	if *slotnode == "" {
		return oracletest.Bundled(t)
	}
	d, err := bundled.OpenProgram(t.Context(), *slotnode, []string{"GORACE=halt_on_error=1"}, func(line string) { t.Log(line) })
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { d.Close() })
	return d
}

// loadReport is what clientload prints.
type loadReport struct {
	Done, Errors map[string]int
	Wrong        []string
}

// runningClient is one process of clientload.
type runningClient struct {
	name   string
	phases io.WriteCloser
	out    *json.Decoder
	cmd    *exec.Cmd
	stderr bytes.Buffer // go-redis logs every connection that it loses
}

// runClients runs every client on a new cluster and returns their errors.
func runClients(t *testing.T, program string, d oracle.Driver) map[string]int {
	shards := startShards(t, d)
	var clients []*runningClient
	for _, name := range []string{"go-redis", "rueidis", "radix"} {
		clients = append(clients, startClient(t, program, name, shards))
	}
	began := time.Now()
	// work returns when each client has finished some more calls, which count toward the phase.
	work := func(phase string) {
		t.Logf("%v: %s", time.Since(began).Round(time.Millisecond), phase)
		for _, c := range clients {
			if _, err := fmt.Fprintln(c.phases, phase); err != nil {
				t.Fatalf("%s has ended: %v", c.name, err)
			}
		}
		for _, c := range clients {
			if err := c.out.Decode(new(string)); err != nil {
				t.Fatalf("%s has ended: %v", c.name, err)
			}
		}
	}
	a, b := shards[0], shards[1]
	for range *clientRounds {
		work("planned")
		moveSlots(a.nodes[a.master], b.nodes[b.master], 0, 19)
		work("planned")
		importSlots(b.nodes[b.master], 20, 49)
		work("planned")
		a.failOver()
		work("planned")
		work("killed") // the phase includes errors from stale slot maps after the kill
		b.killSynced(t, shards)
		work("killed")
		importSlots(a.nodes[a.master], 0, 49)
		work("killed")
	}
	t.Logf("%v: the end", time.Since(began).Round(time.Millisecond))
	for _, c := range clients {
		if err := c.phases.Close(); err != nil {
			t.Error(err)
		}
	}
	errors := map[string]int{}
	for _, c := range clients {
		r := c.end(t)
		for _, w := range r.Wrong {
			t.Errorf("%s: %s", c.name, w)
		}
		for _, what := range []string{"set", "get", "pipeline", "transaction", "script", "publish", "message"} {
			if r.Done[what] == 0 {
				t.Errorf("%s: no %s has succeeded", c.name, what)
			}
		}
		for e, n := range r.Errors {
			// radix sends READONLY on every connection, so after a failover it may read from a replica, which may lag.
			// A write that is still missing at the end is in r.Wrong.
			if c.name != "radix" || !strings.HasSuffix(e, ": an old value") {
				errors[e] += n
			}
		}
		t.Log(c.name, r.Done, r.Errors)
	}
	return errors
}

// startShards starts a cluster of three masters with a replica each.
func startShards(t *testing.T, d oracle.Driver) (shards []*shard) {
	var all []*server
	for i := range 3 {
		s := &shard{from: i * slot.Count / 3, to: (i+1)*slot.Count/3 - 1}
		for j := range s.nodes {
			s.nodes[j] = start(t, d, fmt.Sprintf("s%d%c", i, 'a'+j), [2]string{"repl-diskless-sync-delay", "0"})
		}
		s.nodes[0].ask("CLUSTER", "ADDSLOTSRANGE", fmt.Sprint(s.from), fmt.Sprint(s.to))
		s.nodes[0].ask("CLUSTER", "SET-CONFIG-EPOCH", fmt.Sprint(i+1))
		shards, all = append(shards, s), append(all, s.nodes[:]...)
	}
	join(t, all[0], all[1:]...)
	for _, s := range shards {
		s.nodes[1].ask("CLUSTER", "REPLICATE", s.nodes[0].id)
	}
	for _, s := range shards {
		s.nodes[1].until("INFO replication", "master_link_status:up")
	}
	return shards
}

func startClient(t *testing.T, program, name string, shards []*shard) *runningClient {
	var words []string
	for _, tag := range tags {
		words = append(words, strings.Trim(tag, "{}"))
	}
	args := []string{"-client", name, "-tags", strings.Join(words, ",")}
	for _, s := range shards {
		args = append(args, s.nodes[0].Addr().String())
	}
	c := &runningClient{name: name, cmd: exec.CommandContext(t.Context(), program, args...)}
	c.cmd.Stderr = &c.stderr
	out, err := c.cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	c.out = json.NewDecoder(out)
	if c.phases, err = c.cmd.StdinPipe(); err != nil {
		t.Fatal(err)
	}
	if err := c.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	return c
}

// end returns the report of a client whose input was closed.
func (c *runningClient) end(t *testing.T) (r loadReport) {
	if err := c.out.Decode(&r); err != nil {
		t.Errorf("%s: %v", c.name, err)
	}
	if err := c.cmd.Wait(); err != nil {
		t.Errorf("%s: %v\n%s", c.name, err, c.stderr.String())
	}
	return r
}

// moveSlots moves slots as redis-cli --cluster reshard does, a few keys at a time.
func moveSlots(from, to *server, first, last int) {
	for s := first; s <= last; s++ {
		n := fmt.Sprint(s)
		to.ask("CLUSTER", "SETSLOT", n, "IMPORTING", from.id)
		from.ask("CLUSTER", "SETSLOT", n, "MIGRATING", to.id)
		for {
			keys := from.ask("CLUSTER", "GETKEYSINSLOT", n, "5").Elems
			if len(keys) == 0 {
				break
			}
			words := []string{"MIGRATE", "127.0.0.1", fmt.Sprint(to.Addr().Port()), "", "0", "60000", "KEYS"}
			for _, k := range keys {
				words = append(words, string(k.Str))
			}
			from.ask(words...)
		}
		to.ask("CLUSTER", "SETSLOT", n, "NODE", to.id)
		from.ask("CLUSTER", "SETSLOT", n, "NODE", to.id)
	}
}

// importSlots moves slots by CLUSTER MIGRATION. It returns when the destination has completed the import.
func importSlots(to *server, first, last int) {
	to.t.Helper()
	id := to.text("CLUSTER", "MIGRATION", "IMPORT", fmt.Sprint(first), fmt.Sprint(last))
	to.until("CLUSTER MIGRATION STATUS ID "+id, "completed")
}

// failOver has the replica take over with the consent of its master. If an earlier election has just expired, Redis gives up after
// five seconds, so the command is repeated.
func (s *shard) failOver() {
	next := s.nodes[1-s.master]
	for began := time.Now(); !next.leads() && time.Since(began) < waitLimit; {
		next.ask("CLUSTER", "FAILOVER")
		for asked := time.Now(); !next.leads() && time.Since(asked) < 6*time.Second; {
			<-time.After(5 * time.Millisecond)
		}
	}
	next.until("ROLE", "master")
	s.nodes[s.master].until("ROLE", "slave", "connected")
	s.master = 1 - s.master
}

func (s *server) leads() bool { return string(s.ask("ROLE").Elems[0].Str) == "master" }

// killSynced kills the master when its replica has every write that it acknowledged, which Redis does not promise otherwise.
func (s *shard) killSynced(t *testing.T, all []*shard) {
	for _, other := range all {
		for _, n := range other.nodes {
			n.ask("CONFIG", "SET", "cluster-node-timeout", "2000")
		}
	}
	master := s.nodes[s.master]
	master.ask("CLIENT", "PAUSE", fmt.Sprint(waitLimit.Milliseconds()), "WRITE")
	master.until("INFO replication", "offset="+infoField(master.text("INFO", "replication"), "master_repl_offset")+",")
	s.kill(t)
	for _, other := range all {
		for _, n := range other.nodes {
			n.ask("CONFIG", "SET", "cluster-node-timeout", "15000")
		}
	}
	for _, other := range all {
		other.nodes[other.master].until("CLUSTER INFO", "cluster_state:ok")
	}
}

func infoField(info, name string) string {
	_, rest, _ := strings.Cut(info, name+":")
	value, _, _ := strings.Cut(rest, "\r\n")
	return value
}
