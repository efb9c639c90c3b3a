package command

import (
	"fmt"
	"maps"
	"runtime"
	runtimedebug "runtime/debug"
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/node/internal/stats"
	"github.com/slotdiff/slotdiff/node/store"
)

// For each measure of a key's use, one key is the worst. Those that begin with "v-" have an expiry, and their use is later.
var (
	lastingKeys  = []string{"unwritten", "unused", "rare"}
	volatileKeys = []string{"v-unwritten", "v-unused", "v-rare", "v-soon"}
)

// fillForEviction replaces all keys by lastingKeys and volatileKeys, and uses each as its name says.
func fillForEviction(r *rig) {
	use := func(key string, times int) {
		for range times {
			r.eval("GET", "{b}"+key)
		}
		r.run("advance 2000")
	}
	r.run("a FLUSHALL => +OK")
	for _, key := range lastingKeys {
		r.run("a SET {b}" + key + " v => +OK\nadvance 2000")
	}
	for _, key := range volatileKeys {
		r.run("a SET {b}" + key + " v EX 1000 => +OK\nadvance 2000")
	}
	r.run("a EXPIRE {b}v-soon 100 => :1")
	use("unused", 5)
	use("unwritten", 5)
	use("rare", 1)
	use("v-unused", 5)
	use("v-unwritten", 5)
	use("v-rare", 2)
	use("v-soon", 5)
}

// No two policies evict the same keys first.
func TestEvictionPolicies(t *testing.T) {
	// In randomRounds, a random policy misses one of its keys less than once in ten million times. The others only must not look random.
	const randomRounds, orderedRounds = 300, 10
	all := slices.Concat(lastingKeys, volatileKeys)
	for policy, want := range map[string][]string{
		"allkeys-lrm": {"unwritten"}, "allkeys-lru": {"unused"}, "allkeys-lfu": {"rare"}, "allkeys-random": all,
		"volatile-lrm": {"v-unwritten"}, "volatile-lru": {"v-unused"}, "volatile-lfu": {"v-rare"}, "volatile-random": volatileKeys,
		"volatile-ttl": {"v-soon"},
	} {
		r := newRig(t, "maxmemory-samples 64", "lfu-log-factor 0", "lfu-decay-time 0", "cluster-node-timeout 86400000", "maxmemory-policy "+policy)
		rounds := orderedRounds
		if len(want) > 1 {
			rounds = randomRounds
		}
		evicted := map[string]bool{}
		for round := range rounds {
			fillForEviction(r)
			if !r.e.evict(1) || r.e.DB.Len() != len(all)-1 || r.e.stats.Evicted != int64(round+1) {
				t.Fatalf("%s: %d keys are left, and %d evictions counted in round %d", policy, r.e.DB.Len(), r.e.stats.Evicted, round)
			}
			gone := slices.IndexFunc(all, func(key string) bool { return !r.e.DB.Holds("{b}" + key) })
			evicted[all[gone]] = true
		}
		if got := slices.Sorted(maps.Keys(evicted)); !slices.Equal(got, slices.Sorted(slices.Values(want))) {
			t.Errorf("%s evicts %q first, want %q", policy, got, want)
		}
	}
}

// Keys of slots being imported are not evicted, because they would be lost for good.
func TestImportedKeysAreNotEvicted(t *testing.T) {
	for _, policy := range []string{"allkeys-lru", "allkeys-random", "volatile-ttl"} {
		r := newRig(t, "maxmemory-policy "+policy)
		r.e.DB.Put([]byte("a"), &store.Object{Kind: store.String, Str: []byte("v")}, r.now+1000) // slot 15495 is the other node's
		r.run("x SET b v EX 100 => +OK")
		if r.e.evict(1<<30) || r.e.DB.Holds("b") || !r.e.DB.Holds("a") {
			t.Errorf("%s: b is there: %v, a is there: %v", policy, r.e.DB.Holds("b"), r.e.DB.Holds("a"))
		}
	}
}

// maxmemory is enforced by eviction, or by an OOM error under noeviction.
func TestMaxmemory(t *testing.T) {
	r := newRig(t, "maxmemory-policy allkeys-lru")
	runtime.GC() // collect the garbage of other tests
	limit := stats.UsedMemory() + 8<<20
	r.eval("CONFIG", "SET", "maxmemory", fmt.Sprint(limit))
	value := strings.Repeat("x", 100_000)
	for i := range 300 {
		if got := r.eval("SET", fmt.Sprintf("{b}%d", i), value); got != "+OK\r\n" {
			t.Fatalf("write %d: %s", i, got)
		}
	}
	if n := r.e.DB.Len(); n < 20 || n > 100 {
		t.Errorf("%d keys of 100 kB are left of 300 under a limit of 8 MB", n)
	}
	r.eval("CONFIG", "SET", "maxmemory", "1")
	if n := r.e.DB.Len(); n > 0 { // CONFIG SET itself evicts
		t.Errorf("%d keys stay under a limit of 1 byte", n)
	}
	r.expect("SET b v", "-OOM") // nothing is left to evict
	r.eval("CONFIG", "SET", "maxmemory-policy", "noeviction")
	r.expect("SET b v", "-OOM")
}

var garbage []byte

func TestUsedMemoryLeavesOutGarbage(t *testing.T) {
	r := newRig(t)
	r.e.SetOwnHeap(true)
	const size = 8 << 20
	r.eval("SETRANGE", "b", fmt.Sprint(size-1), "x")
	runtime.GC()
	if !r.e.stats.Heap.CheapToCollect() {
		t.Fatal("other tests have left too much on the heap")
	}
	before := r.e.reportedMemory()
	r.eval("DEL", "b")
	if after := r.e.reportedMemory(); after > before-size/2 {
		t.Errorf("used_memory is %d, and was %d with %d bytes more", after, before, size)
	}
}

func TestInfoNeverCollects(t *testing.T) {
	r := newRig(t)
	r.e.SetOwnHeap(true)
	runtime.GC()
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	for i := range 600 {
		r.eval("SET", fmt.Sprint("{b}", i), "v")
		r.eval("INFO", "memory")
	}
	runtime.ReadMemStats(&after)
	if n := after.NumForcedGC - before.NumForcedGC; n > 0 {
		t.Errorf("%d collections", n)
	}
}

// On a nearly empty node, used_memory follows the keys, whatever garbage is made meanwhile.
func TestUsedMemoryCountsKeys(t *testing.T) {
	r := newRig(t)
	r.e.SetOwnHeap(true)
	runtime.GC()
	defer runtimedebug.SetGCPercent(runtimedebug.SetGCPercent(-1))
	const size = 1 << 20
	before := r.e.reportedMemory()
	for range 4 {
		r.eval("DEL", "b")
		r.eval("SETRANGE", "b", fmt.Sprint(size-100), "x")
	}
	if grown := r.e.reportedMemory() - before; grown < size || grown > size+size/10 {
		t.Errorf("used_memory has grown by %d bytes for a value of %d", grown, size)
	}
}

// Under a tight limit, working buffers cause no eviction, but data still counts.
func TestWorkingBuffersDoNotCount(t *testing.T) {
	r := newRig(t)
	r.e.SetOwnHeap(true)
	runtime.GC()
	r.eval("CONFIG", "SET", "maxmemory", fmt.Sprint(r.e.reportedMemory()+200<<10))
	garbage = make([]byte, 2<<20)
	defer func() { garbage = nil }()
	r.run("a SETRANGE b 4000000 x => :4000001")
	if got := r.eval("SET", "b", "v"); !strings.HasPrefix(got, "-OOM") {
		t.Errorf("with 4 MB of data SET says %q", got)
	}
}

// Copies that share their bytes are larger in sum than the heap. That must not pass for a negative overhead, which would outlive them.
func TestSharedBytesLeaveNoCredit(t *testing.T) {
	r := newRig(t)
	r.e.SetOwnHeap(true)
	r.run("a CONFIG SET maxmemory 1gb => +OK\na SETRANGE b 999999 x => :1000000")
	for i := range 100 {
		r.eval("COPY", "b", fmt.Sprint("{b}", i))
	}
	r.e.stats.Heap.Collect()
	r.eval("FLUSHALL")
	if used := r.e.reportedMemory(); used <= 0 {
		t.Errorf("used_memory is %d", used)
	}
}

// A manual failover needs the dataset to stay unchanged (evict.c:isSafeToPerformEvictions).
func TestNoEvictionInAPause(t *testing.T) {
	newRig(t, "maxmemory-policy allkeys-lru").run(`a SET b v => +OK
		a CLIENT PAUSE 60000 WRITE => +OK
		a CONFIG SET maxmemory 1 => +OK
		a DBSIZE => :1
		a CLIENT UNPAUSE => +OK
		a DBSIZE => :0`)
}
