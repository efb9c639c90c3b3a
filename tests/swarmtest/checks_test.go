//go:build slow

package swarmtest

import (
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/fuzz/swarm/drive"
	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/oracle/crash"
)

const (
	lone  = "nodes master\n"
	pair  = "nodes master replica\n"
	split = "nodes master other\n"
	write = "master/c do SET {b}k v\n"
	read  = "master/c do STRLEN {b}k\n"
	count = "master/c do INCR {b}acknowledged\n"
)

var (
	ping       = []string{"PING"}
	losesCount = instead("INCR", []string{"INCRBY", trace.Counter, "0"})
)

var planted = []struct {
	check record.Check
	cause string
	trace string
	fault fault
}{
	{record.Crash, "exit status 0", lone + read, instead("STRLEN", []string{"SHUTDOWN", "NOSAVE"})},
	{record.Hang, "does not answer", lone + read, besides("STRLEN", func(s *session) { _ = s.node.Pause() })},
	{record.Logged, "overflow", lone + read, besides("STRLEN", func(s *session) {
		s.node.report.Store(crash.All("t_string.c:7:3: runtime error: signed integer overflow: 1 + 2147483647 cannot be represented\n")[0])
	})},
	{record.Replies, "has no reply", lone + read, instead("STRLEN")},
	{record.Replies, "more than one reply", lone + read, instead("STRLEN", ping, ping)},
	{record.Replies, "not well formed", lone + read, besides("STRLEN", func(s *session) { _, _ = s.client.Write([]byte("$x\r\n")) })},
	{record.Replies, "never comes", lone + read, besides("STRLEN", func(s *session) { s.stuck = true })},
	{record.Replies, "never comes", lone + "master/c do SUBSCRIBE a b\nmaster/c do GET {b}k\n", instead("end-of-trace")},
	{record.Blocked, "ready", lone + "master/c do BLPOP {b}l 0\nmaster/d do RPUSH {b}l a\n", fault{"BLPOP", func(s *session, args []string) [][]string {
		if s.previous != "MULTI" {
			args[1] += "-elsewhere"
		}
		return [][]string{args}
	}}},
	{record.Clients, "watching_clients", lone + "master/c do WATCH {b}k\n", besides("WATCH", func(s *session) { s.leaks = true })},
	{record.Converges, "does not serve", lone + read, instead("STRLEN", []string{"CLUSTER", "DELSLOTS", "3300"})},
	{record.Replicas, "expiry time of a string", pair + write + "master/c do EXPIRE {b}k 9000\n", unreplicated("EXPIRE")},
	{record.Replicas, "groups of a stream", pair + "master/c do XADD {b}x 1 a b\nmaster/c do XGROUP CREATE {b}x g 0\n", unreplicated("XGROUP")},
	{record.Replicas, "fails on a command", pair + write + read, instead("STRLEN", []string{"DEBUG", "REPLICATE", "LPUSH", "{b}k", "a"})},
	{record.Restarts, "RDB file changes the set of keys", lone + write + "check restart\n", instead("SHUTDOWN", []string{"SHUTDOWN", "NOSAVE"})},
	{record.Restarts, "append-only file changes the value", lone + "start appendonly yes\n" + write + "master/c do APPEND {b}k w\ncheck reload\n", unreplicated("APPEND")},
	{record.Migrates, "MIGRATE changes", split + write + "check handover\n", instead("MIGRATE", []string{"DEL", "{b}k"})},
	{record.Placement, "outside its slots", split + "other/c do STRLEN {b}k\n", besides("STRLEN", func(s *session) {
		for _, l := range client.NodeLines(string(s.directly([]string{"CLUSTER", "NODES"})[0].Str)) {
			if !l.Has("myself") {
				s.directly([]string{"CLUSTER", "SETSLOT", "3300", "IMPORTING", l.ID}, []string{"ASKING"}, []string{"SET", "{b}k", "v"},
					[]string{"CLUSTER", "SETSLOT", "3300", "STABLE"})
			}
		}
	})},
	// A key that stays hidden outlasts the wait for a trim, which the request for a failover turns on.
	{record.Placement, "has a key", split + write + "master/c do CLUSTER FAILOVER\n", instead("KEYS", []string{"KEYS", "none"})},
	{record.LostWrites, "lost", lone + count, losesCount},
}

func poolWith(t *testing.T, f fault) *drive.Pool {
	t.Helper()
	return poolOf(t, serverWith(t, f), nil)
}

// poolOf returns a pool that is closed after the test. reference may be nil.
func poolOf(t testing.TB, s, reference *drive.Server) *drive.Pool {
	t.Helper()
	s.Prepare(t.Context())
	if reference != nil {
		reference.Prepare(t.Context())
	}
	p := drive.NewPool(t.Context(), s, reference)
	t.Cleanup(func() {
		if err := p.Close(); err != nil {
			t.Error(err)
		}
	})
	return p
}

// Each fault fails its own check and no other, and the same trace passes without it. The rows mostly wait, so all run at once.
func TestEachCheckFindsItsFault(t *testing.T) {
	sound := poolWith(t, fault{})
	var rows sync.WaitGroup
	defer rows.Wait()
	for _, row := range planted {
		tr, faulty := parse(t, row.trace), poolWith(t, row.fault)
		rows.Go(func() {
			if res, err := sound.Run(t.Context(), tr, drive.Options{Queued: true}); err != nil || res.Violations != nil || res.Facts[outcome.Equal] == 0 {
				t.Errorf("%s, without the fault: %v, %v, %v", row.cause, res.Violations, res.Facts, err)
			}
			res, err := faulty.Run(t.Context(), tr, drive.Options{Patience: 5 * time.Second})
			if v := res.Violations; err != nil || len(v) != 1 || v[0].Check != row.check || !strings.Contains(v[0].Cause, row.cause) {
				t.Errorf("%s: want only the check %s, got %v, %v", row.cause, row.check, v, err)
			}
		})
	}
}

// A step that releases the server from a check hides a fault from it, and that is counted.
func TestWhatIsNotPromisedIsMissed(t *testing.T) {
	t.Parallel()
	p := poolWith(t, losesCount)
	for _, step := range []string{
		"PING", "FLUSHALL", "CONFIG SET maxmemory 100000000", "CLUSTER BUMPEPOCH", "CONFIG SET cluster-slot-migration-write-pause-timeout 1",
	} {
		t.Run(step, func(t *testing.T) {
			t.Parallel()
			res, err := p.Run(t.Context(), parse(t, lone+"master/c do "+step+"\n"+count), drive.Options{})
			if promised := step == "PING"; err != nil || (res.Violations != nil) != promised || (res.Facts[outcome.NotPromised] == 0) != promised {
				t.Error(res.Violations, res.Facts, err)
			}
		})
	}
}

// A client that could not learn its id is still unblocked at the end, and gets its reply. The check that it misses is counted.
func TestBlockedClientWithoutAnID(t *testing.T) {
	t.Parallel()
	p := poolWith(t, fault{"CLIENT", func(_ *session, args []string) [][]string {
		if args[1] == "ID" {
			args = append(args, "refused")
		}
		return [][]string{args}
	}})
	res, err := p.Run(t.Context(), parse(t, lone+"master/c do BLPOP {b}l 0\n"), drive.Options{})
	if err != nil || res.Violations != nil || res.Facts[outcome.Undecided] != 1 {
		t.Error(res.Violations, res.Facts, err)
	}
}

// A master that is paused for a failover deletes the keys of a migrated slot only afterward. The third election gets no votes so soon.
func TestTrimWaitsForAnAbandonedFailover(t *testing.T) {
	t.Parallel()
	const failover = "/op do CLUSTER FAILOVER\nsleep 200\nsync\n"
	tr := parse(t, "nodes master replica other spare\n"+write+"replica"+failover+"master"+failover+"replica"+failover+"check migration\n")
	res, err := poolWith(t, fault{}).Run(t.Context(), tr, drive.Options{})
	if err != nil || slices.ContainsFunc(res.Violations, func(v *record.Violation) bool { return v.Check == record.Placement }) {
		t.Error(res.Violations, err)
	}
}

// A cluster serves one trace after another, and none sees what the last has done.
func TestClustersAreReset(t *testing.T) {
	t.Parallel()
	seen := make(chan []string, 2)
	p := poolWith(t, besides("STRLEN", func(s *session) {
		r := s.directly([]string{"CLUSTER", "MYID"}, []string{"CONFIG", "GET", "hash-max-listpack-entries"}, []string{"TYPE", "{b}k"})
		seen <- []string{string(r[0].Str), string(r[1].Elems[1].Str), string(r[2].Str)}
	}))
	tr := parse(t, split+read+write+"all/c do CONFIG SET hash-max-listpack-entries 1\nhandover\nmaster/c do ACL SETUSER default resetkeys\n")
	for range 2 {
		if res, err := p.Run(t.Context(), tr, drive.Options{}); err != nil || res.Violations != nil {
			t.Fatal(res.Violations, err)
		}
	}
	if first, second := <-seen, <-seen; !slices.Equal(first, second) || first[2] != "none" {
		t.Errorf("the first run saw %q, and the second %q", first, second)
	}
}

// A command that names another machine does not reach a node.
func TestAddressesStayOnLoopback(t *testing.T) {
	t.Parallel()
	p := poolWith(t, fault{"MIGRATE", func(*session, []string) [][]string {
		t.Error("the proxy has got the command")
		return [][]string{ping}
	}})
	res, err := p.Run(t.Context(), parse(t, lone+"master/c do MIGRATE 192.0.2.1 7000 {b}k 0 1\n"), drive.Options{})
	if err != nil || res.Facts[outcome.Held] != 1 {
		t.Errorf("%v, %v", res.Facts, err)
	}
}

func TestMisspelledDirectiveIsNamed(t *testing.T) {
	t.Parallel()
	lines := serverWith(t, fault{}).LeftOut(parse(t, lone+"start appendonly yes\nstart io-thread 4\n"))
	if len(lines) != 1 || !strings.Contains(lines[0], "start io-thread") {
		t.Errorf("got %q", lines)
	}
}
