package crash

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/internal/setuptest"
)

func fixture(t testing.TB, name string) string {
	t.Helper()
	return string(setuptest.Read(t, filepath.Join("testdata", name+".log")))
}

func keys(reports []*Report) (out []string) {
	for _, r := range reports {
		out = append(out, r.Key())
	}
	return out
}

const (
	useAfterFree = "heap-use-after-free in read_link < process_packet"
	rustIndex    = "panic index out of bounds in bus::read_count < bus::process_packet"
	misaligned   = "undefined behavior: load of misaligned address N"
	overflow     = "undefined behavior: signed integer overflow"
)

// firstKeys has the key of the first report in each fixture.
var firstKeys = map[string]string{
	"asan-use-after-free": useAfterFree,
	"asan-color":          useAfterFree,
	"asan-unsymbolized":   "heap-use-after-free in asan+0x22a6 < asan+0x2470",
	"asan-double-free":    "double-free in free_link < process_packet",
	"asan-overflow":       "heap-buffer-overflow in copy_name < process_packet",
	"asan-null":           "SEGV in read_link < process_packet",
	"asan-recursion":      "stack-overflow in descend",
	"asan-cxx":            "heap-buffer-overflow in bus::Parser::Unchecked < bus::Process",
	"lsan":                "memory leak in new_link",
	"tsan":                "data race in count_packet < process_packet",
	"ubsan":               misaligned + " at bus.c:15",
	"ubsan-stack":         misaligned + " in read_count < process_packet",
	"glibc-assert":        "assertion bus.c l->fd > 0",
	"glibc-double-free":   "free(): double free detected in tcache N",
	"cxx-terminate":       "uncaught std::out_of_range",
	"glog-terminate":      "uncaught std::out_of_range in bus::Parser::Entry < bus::Process",
	"glog-check":          "check failed: length >= N in bus::Parser::CheckLength < bus::Process",
	"glog-fatal":          "fatal log message in bus::Parser::Reject < bus::Process",
	"glog-null":           "SIGSEGV in bus::Parser::Sender < bus::Process",
	"rust-index":          rustIndex,
	"rust-full":           rustIndex,
	"rust-thread":         rustIndex,
	"rust-no-backtrace":   "panic index out of bounds at bus.rs:2",
	"rust-unwrap":         "panic called `Result::unwrap()` on an `Err` value in bus::read_name < bus::process_packet",
	"rust-nounwind":       "panic index out of bounds in bus::read_count < bus::callback",
	"rust-recursion":      "stack overflow",
	"rust-allocation":     "memory allocation failed in bus::process_packet < bus::main",
	"go-index":            "panic runtime error: index out of range [N] with length N in main.readLength < main.processPacket",
	"go-nil":              "panic runtime error: invalid memory address or nil pointer dereference in main.(*link).count < main.processPacket",
	"go-unlock":           "panic sync: unlock of unlocked mutex in main.processPacket < main.main",
	"go-race":             "data race in main.(*link).count",
	"java-main":           "uncaught java.lang.IndexOutOfBoundsException in Bus.readLength < Bus.processPacket",
	"java-thread":         "uncaught java.lang.IndexOutOfBoundsException in Bus.readLength < Bus.lambda$main$0",
	"java-native":         "JVM crash: SIGSEGV in Unsafe_PutInt",
	"java-handled":        "",
	"mono":                "uncaught System.ArgumentException in Bus.ReadLength < Bus.ProcessPacket",
	"dotnet":              "uncaught System.ArgumentOutOfRangeException in Bus.ReadLength < Bus.ProcessPacket",
	"dotnet-access":       "fatal error System.AccessViolationException in Bus.ReadLength < Bus.ProcessPacket",
	"dotnet-recursion":    "stack overflow in Bus.Descend < Bus.ProcessPacket",
	"dotnet-assert":       "assertion failed in Bus.ReadLength < Bus.ProcessPacket",
	"dotnet-logged":       "",
	"kvrocks":             "signal 11 in bus::Parser::Entry < bus::Process",
	"kvrocks-terminate":   "uncaught std::out_of_range in bus::Parser::Entry < bus::Process",
	"redis-assertion":     "assertion pubsub.c de != NULL",
	"redis-panic":         "panic debug.c DEBUG PANIC called at Unix time N",
	"redis-renamed":       "signal 11 in debugCommand < call",
}

func firstKey(log string) string {
	if reports := All(log); reports != nil {
		return reports[0].Key()
	}
	return ""
}

func TestIdentityHasFrames(t *testing.T) {
	const unsubscribe = " (in pubsubUnsubscribeChannel < pubsubUnsubscribeAllChannelsInternal)"
	assertion, innermost := fixture(t, "redis-assertion"), "redis-server(pubsubUnsubscribeChannel+"
	withoutStack, _, _ := strings.Cut(assertion, "------ STACK TRACE")
	for name, row := range map[string]struct{ log, frames string }{
		"an assertion":               {assertion, unsubscribe},
		"a build without tail calls": {strings.Replace(assertion, innermost, "redis-server(_serverAssertWithInfo+0x1) [0x1]\n"+innermost, 1), unsubscribe},
		"a report without a stack":   {withoutStack, ""},
		"a panic":                    {fixture(t, "redis-panic"), " (in debugCommand < call)"},
		"a key that has its frames":  {fixture(t, "redis-renamed"), ""},
	} {
		r := Final(row.log)
		if got := r.Identity(); got != r.Key()+row.frames || KeyOf(got) != r.Key() || Final(r.Excerpt()).Identity() != got {
			t.Errorf("%s: the identity is %q, and that of the excerpt %q", name, got, Final(r.Excerpt()).Identity())
		}
	}
}

func TestFixtures(t *testing.T) {
	if files, _ := filepath.Glob("testdata/*.log"); len(files) != len(firstKeys) {
		t.Errorf("%d fixtures, but %d keys", len(files), len(firstKeys))
	}
	for name, want := range firstKeys {
		log := fixture(t, name)
		if got := firstKey(log); got != want {
			t.Errorf("%s:\n got %s\nwant %s", name, got, want)
		}
		if got := firstKey(strings.ReplaceAll(log, "\n", "\r\n")); got != want {
			t.Errorf("%s with CRLF: %s", name, got)
		}
		if want == "" {
			continue
		}
		excerpt := All(log)[0].Excerpt()
		if got := firstKey(excerpt); got != want || containsAny(excerpt, "listening", "still serving", "Shadow", "/rustc/") {
			t.Errorf("%s: the excerpt reads as %q:\n%s", name, got, excerpt)
		}
		if r := Final(log); !strings.Contains(log, "still serving") && (r == nil || r.Key() != want) {
			t.Errorf("%s: the final report is %+v", name, r)
		}
	}
}

// These lines are written in the formats of other compilers and versions.
func TestOtherVersions(t *testing.T) {
	for log, want := range map[string]string{
		"thread 'main' panicked at 'index out of bounds: the len is 4', src/bus.rs:2:38": "panic index out of bounds at src/bus.rs:2",
		"thread 'w' panicked at src/a.rs:1:1:\nboom\nstack backtrace:\n   0: <alloc::vec::Vec<T> as core::ops::index::Index<I>>::index\n" +
			"   1: <kv::bus::Codec<T> as tokio_util::codec::Decoder>::decode\n   2: <kv::bus::Link>::read": "panic boom in " +
			"kv::bus::Codec::decode < kv::bus::Link::read",
		"==1==ERROR: AddressSanitizer: heap-buffer-overflow on address 0x1\n    #0 0x1 in __asan_memcpy (/bin/kv+0x1) (BuildId: ab)\n" +
			"    #1 0x2 in void kv::(anonymous namespace)::Read<int, char>(int, char) const /src/a.cc:3:4\n" +
			"    #2 0x3 in handle (/bin/kv+0x3) (BuildId: ab)": "heap-buffer-overflow in kv::Read < handle",
		"libc++abi: terminating due to uncaught exception of type std::runtime_error: bad":                                        "uncaught std::runtime_error",
		"crashed by signal: 11\n-- STACK TRACE --\n7 kv *\n/lib/libc.so.6(gsignal+0x1) [0x1]\nkv *:7000 [cluster](f+0x1) [0x1]\n": "signal 11 in f",
		"1:M # slotnode crashed by panic: boom 7 goroutine 9 [running]:\nx.org/slotdiff/node/server.own.func1()\n\ta.go:1\npanic({0x1})\n" +
			"\tb.go:1\nx.org/slotdiff/node/cluster.step()\n\tc.go:1\nx.org/slotdiff/node/server.own()\n\ta.go:2": "panic boom N in cluster.step",
		"1:M # === REDIS BUG REPORT START: Cut & paste starting from here ===\n1:M # slotnode crashed by panic: boom\n" +
			"1:M # goroutine 1 [running, locked to thread]:\npanic({0x1})\n\tb.go:1\nx.org/slotdiff/wire/bus.check()\n\tc.go:1": "panic boom in bus.check",
		"1:M # === REDIS BUG REPORT START: Cut & paste starting from here ===\n1:M # slotnode crashed by panic: boom " +
			`goroutine 1 [running, locked to thread]:\npanic({0x1})\n	b.go:1\nx.org/slotdiff/wire/bus.check()\n	c.go:1\n`: "panic boom in bus.check",
	} {
		if got := firstKey(log); got != want {
			t.Errorf("%s\n got %s\nwant %s", log, got, want)
		}
	}
}

func TestOrdinaryLinesAreNoReports(t *testing.T) {
	log := `1:M 27 Nov 2026 10:00:00.000 # Received SIGTERM scheduling shutdown...
1:M 27 Nov 2026 10:00:00.000 # Unrecoverable error: corrupted cluster config file "x".
1:M 27 Nov 2026 10:00:00.000 * script says: panic: runtime error: no
E20261225 23:23:47.110889 22611 bus.cc:31] Check failed: it is only an error
==7==WARNING: ASan doesn't fully support makecontext/swapcontext functions
Unhandled exception: none so far`
	if got := keys(All(log)); got != nil {
		t.Errorf("found %q", got)
	}
}

func TestFinalIgnoresWhatWasSurvived(t *testing.T) {
	survived := fixture(t, "ubsan") + fixture(t, "rust-thread") + strings.Repeat("serving\n", 10)
	if r, shown := Explain(survived + "out of disk\n"); r != nil || !strings.HasSuffix(shown, "out of disk") {
		t.Errorf("got %+v and %q", r, shown)
	}
	if r := Final(survived + fixture(t, "asan-use-after-free")); r == nil || r.Key() != useAfterFree {
		t.Errorf("got %+v", r)
	}
	if r, shown := Explain(fixture(t, "lsan")); r == nil || r.Class != Leak || shown != "listening\nstill serving\n"+r.Excerpt() {
		t.Errorf("got %+v and %q", r, shown)
	}
}

func TestWatcher(t *testing.T) {
	t.Parallel()
	panicked := fixture(t, "rust-thread")
	cut := strings.Index(panicked, "bus::process")
	pieces := []string{"ready\n", panicked[:cut], "", panicked[cut:], "", panicked, fixture(t, "ubsan-stack") + "panic: only a word\n"}
	w := NewWatcher(nil, func() (piece string) {
		if len(pieces) > 0 {
			piece, pieces = pieces[0], pieces[1:]
		}
		return piece
	}, nil)
	var got []string
	for range 6 {
		key := ""
		if r := w.Next(); r != nil {
			key = r.Key()
		}
		got = append(got, key)
	}
	want := []string{"", rustIndex, "", misaligned + " in read_count < process_packet", overflow + " in bump_epoch < process_packet", ""}
	if !slices.Equal(got, want) {
		t.Errorf("got %q\nwant %q", got, want)
	}
}

func TestWatcherLeavesAnEndedProcessToItsExit(t *testing.T) {
	ended := make(chan struct{})
	close(ended)
	if r := NewWatcher(nil, func() string { return fixture(t, "go-nil") }, ended).Next(); r != nil {
		t.Errorf("got %s", r.Key())
	}
}

func TestEnvKeepsTheUsersSettings(t *testing.T) {
	const mayFail = "_OPTIONS=allocator_may_return_null=1"
	got := Env([]string{"RUST_BACKTRACE=0", "ASAN_OPTIONS=replaced=1", "ASAN_OPTIONS=detect_leaks=0", "TSAN_OPTIONS="})
	if !slices.Equal(got, []string{"UBSAN_OPTIONS=print_stacktrace=1", "ASAN" + mayFail + ":detect_leaks=0", "MSAN" + mayFail, "TSAN" + mayFail}) {
		t.Errorf("got %q", got)
	}
}

// A process can be killed at any byte of its report.
func TestTruncatedReports(t *testing.T) {
	for name := range firstKeys {
		log := fixture(t, name)
		for n := 0; n < min(len(log), 1200); n += 13 {
			if r, shown := Explain(log[:n]); r != nil && r.Class != Leak && shown == "" {
				t.Errorf("%s cut at %d: a report with nothing to show", name, n)
			}
		}
	}
}

func TestRedisReportWithoutItsStack(t *testing.T) {
	const head = "=== VALKEY BUG REPORT START ===\n# crashed by signal: 8, si_code: 1\n\n------ STACK TRACE ------\nEIP:\nserver(divide+0x1ec)[0x1]\n"
	for _, rest := range []string{
		"\n7 server *\nlibc.so.6(+0x3c050)[0x2]\nserver(invalidFunctionWasCalled+0x0)[0x3]\n",
		"7:signal-handler (1) Crashed running signal handler.\n------ STACK TRACE ------\nserver(runOnThreads+0x9)[0x4]\n",
	} {
		if got := firstKey(head + rest); got != "signal 8 in divide" {
			t.Errorf("got %q for\n%s", got, rest)
		}
	}
}

// The report has the form that Valkey prints with USE_LIBBACKTRACE.
func TestLibbacktrace(t *testing.T) {
	const log = `=== VALKEY BUG REPORT START: Cut & paste starting from here ===
7:M 31 Dec 2026 10:56:45.395 # valkey 255.255.255 crashed by signal: 11, si_code: 2

------ STACK TRACE ------
EIP:
valkey-server 127.0.0.1:21001 [cluster](debugCommand+0x439)[0x5640562392bb]

9 bio_close_file
#0 0x5640562fdf30 mutexQueuePop at /src/mutexqueue.c:122

7 valkey-server *
#0 0x5640562455e8 sigsegvHandler at /src/debug.c:2289
#1 0x7f71e625a050 <unknown>
#2 0x7f71e62a3f16 strlen_avx2 at ../sysdeps/x86_64/strlen.S:76
#3 0x5640562392bb debugCommand at /src/debug.c:536
#4 0x5640563ef44b call
`
	const want = "signal 11 in debugCommand < call"
	if r := Final(log); r.Key() != want || firstKey(r.Excerpt()) != want {
		t.Errorf("got %q from\n%s", r.Key(), r.Excerpt())
	}
}
