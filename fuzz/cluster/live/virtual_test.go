//go:build linux && slow

package live

import (
	"bytes"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/cluster/plan"
	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/sim"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
)

func serverOf(t *testing.T, d oracle.Driver, inVirtualTime bool) *Server {
	t.Helper()
	found, err := feature.Of(t.Context(), d)
	if err != nil {
		t.Fatal(err)
	}
	s, err := Probe(t.Context(), d, *found, "")
	if err == nil && inVirtualTime {
		s.library, err = s.Startable(t.Context()).Probe(t.Context())
	}
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func scheduleOf(t *testing.T, text string) *sim.Schedule {
	t.Helper()
	s := new(sim.Schedule)
	if err := s.UnmarshalText([]byte(text)); err != nil {
		t.Fatal(err)
	}
	if err := plan.Validate(s, plan.All); err != nil {
		t.Fatal(err)
	}
	return s
}

func runOn(t *testing.T, side Side, s *sim.Schedule) *record.Run {
	t.Helper()
	run, err := Run(t.Context(), s, side, Options{GoesOn: true})
	if err != nil {
		t.Fatal(err)
	}
	return run
}

func wantTokens(t *testing.T, run *record.Run, tokens ...string) {
	t.Helper()
	for _, token := range tokens {
		if !slices.Contains(run.Tokens, token) {
			t.Errorf("%s has not happened: %q; violations: %v", token, run.Tokens, run.Violations)
		}
	}
}

// Each op that needs virtual time has its effect, and the whole run follows from the seed.
func TestVirtualRunRepeats(t *testing.T) {
	t.Parallel()
	redis := serverOf(t, oracletest.Redis(t), true)
	s := scheduleOf(t, `cluster engine=virtual seed=1 nodes=6 masters=3 timeout=500 config=appendonly:yes,operator:hasty
		+0 retry-move lo=0 hi=0 to=n1
		+900 skew host=n5 jump=300 rate=1000
		+0 half-open from=n4 to=n2
		+0 crash host=n1 point=before-persist
		+0 crash host=n2 point=after-persist
		+0 crash host=n3 point=after-sends
		+0 force-failover host=n3
		+500 start-all`)
	side := Side{Old: redis, New: redis}
	first, again, other := runOn(t, side, s), runOn(t, side, s), runOn(t, side, plan.InVirtualTime(s, 1))
	wantTokens(t, first, "event:migration", "event:crash-before-persist", "event:crash-after-persist", "event:crash-after-sends",
		"op:skew", "op:half-open", "event:restart-with-data")
	if first.Traffic != again.Traffic || !bytes.Equal(first.History, again.History) || first.Operations == 0 {
		t.Errorf("one seed gives the packets %x and %x, and %d and %d operations", first.Traffic, again.Traffic, first.Operations, again.Operations)
	}
	if other.Traffic == first.Traffic {
		t.Error("another seed gives the same packets")
	}
}

// With a slow snapshot, the stream that follows it has the writes that the clients have made in the meantime.
func TestAtomicMigrationStreamsWrites(t *testing.T) {
	t.Parallel()
	redis := serverOf(t, oracletest.Redis(t), true)
	s := plan.Generate(0, plan.Options{Shards: 3, Replicas: 0, Faults: plan.AtomicMigrate}, plan.Means{Virtual: true})
	var logs string
	for _, lane := range runOn(t, Side{Old: redis, New: redis}, s).Lanes {
		logs += lane.Log
	}
	const oneWrite = 100 // bytes, with the SELECT before it
	streams := streamedBytes.FindAllStringSubmatch(logs, -1)
	for _, stream := range streams {
		if size, _ := strconv.Atoi(stream[1]); size < oneWrite {
			t.Errorf("a migration has streamed only %d bytes", size)
		}
	}
	if len(streams) < 2 {
		t.Errorf("want a series of migrations:\n%s", logs)
	}
}

var streamedBytes = regexp.MustCompile(`accumulated buffer for the import task \((\d+) bytes\)`)

func TestUpgradeInVirtualTime(t *testing.T) {
	t.Parallel()
	side := Side{Old: serverOf(t, oracletest.Server(t, "redis", "8.0"), true), New: serverOf(t, oracletest.Redis(t), true)}
	run := runOn(t, side, plan.Generate(1, plan.Options{Shards: 3, Replicas: 1, Upgrade: true}, plan.Means{Virtual: true}))
	wantTokens(t, run, "op:upgrade", "event:manual-failover", "promise:linearizable", "event:restart-with-data")
	for _, lane := range run.Lanes {
		if !strings.Contains(lane.Log, "version=8.0") || !strings.Contains(lane.Log, "version=8.6") {
			t.Errorf("%s has not run both versions", lane.Name)
		}
	}
}

// One node moves, and in the last restart all do.
func TestNodesComeBackAtOtherAddresses(t *testing.T) {
	t.Parallel()
	const rest = " seed=1 nodes=6 masters=3 timeout=5000 config=appendonly:yes,addresses:%s\n+0 kill host=n0\n+0 start host=n0"
	for name, open := range map[string]func(*testing.T) (*Server, string){
		"the bundled node in real time": func(t *testing.T) (*Server, string) {
			return serverOf(t, oracletest.Bundled(t), false), "engine=servers" + fmt.Sprintf(rest, plan.ReusedAddresses)
		},
		"Valkey in virtual time": func(t *testing.T) (*Server, string) {
			return serverOf(t, oracletest.Server(t, "valkey", "9"), true), "engine=virtual" + fmt.Sprintf(rest, plan.NewAddresses)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			server, text := open(t)
			run := runOn(t, Side{Old: server, New: server}, scheduleOf(t, "cluster "+text))
			wantTokens(t, run, "event:new-address", "event:restart-with-data")
			ports := map[string]bool{}
			for _, port := range ownPort.FindAllStringSubmatch(run.Lanes[0].Log, -1) {
				ports[port[1]] = true
			}
			if len(ports) < 2 || run.Violations != nil {
				t.Errorf("n0 has had the ports %v; violations: %v", ports, run.Violations)
			}
		})
	}
}

var ownPort = regexp.MustCompile(`port=(\d+)`)
