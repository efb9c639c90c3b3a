package command

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/command/config"
	"github.com/slotdiff/slotdiff/node/nodesconf"
	"github.com/slotdiff/slotdiff/node/store"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// The two nodes of every test: me owns the lower half of the slots. Slot 866
// ({hello}) is migrating to the other, slot 12182 ({foo}) is imported from it.
const (
	me    = "1111111111111111111111111111111111111111"
	other = "2222222222222222222222222222222222222222"
	world = me + " 127.0.0.1:7000@17000,,tls-port=0,shard-id=" + me + " myself,master - 0 0 1 connected 0-8191 [866->-" + other + "] [12182-<-" + other + "]\n" +
		other + " 127.0.0.1:7001@17001,,tls-port=0,shard-id=" + other + " master - 0 0 2 connected 8192-16000\n" +
		"vars currentEpoch 2 lastVoteEpoch 0\n"
)

// testHost is a DataHost that records the log.
type testHost struct {
	plainHost
	log   []string
	users string // the text of the ACL file
}

func (h *testHost) Log(_ cluster.Level, text string)     { h.log = append(h.log, text) }
func (h *testHost) Save() error                          { return nil }
func (h *testHost) SaveInBackground()                    {}
func (h *testHost) StopSaving()                          {}
func (h *testHost) LogState() LogState                   { return LogState{} }
func (h *testHost) RewriteLog() error                    { return nil }
func (h *testHost) SaveNodes() error                     { return nil }
func (h *testHost) SendSnapshot(*Client, Snapshot)       {}
func (h *testHost) Transfer(*Transfer) ([]string, error) { return nil, ErrTransferConnect }

// rig is an engine with its core and named clients.
type rig struct {
	t       testing.TB
	e       *Engine
	host    *testHost
	now     int64 // ms
	clients map[string]*Client
}

func newRig(t testing.TB, directives ...string) *rig {
	t.Helper()
	saved, err := nodesconf.Parse([]byte(world))
	if err != nil {
		t.Fatal(err)
	}
	cfg := config.New()
	text := "cluster-enabled yes\ncluster-node-timeout 60000\ncluster-require-full-coverage no\nenable-debug-command yes\nport 7000\n" + strings.Join(directives, "\n")
	if err := cfg.Load(text, nil); err != nil {
		t.Fatal(err)
	}
	r := &rig{t: t, host: &testHost{}, now: 1_000_000, clients: map[string]*Client{}}
	random := rand.NewPCG(1, 2)
	core, err := cluster.New(cluster.Config{Now: r.now, Rand: random, Saved: saved, Settings: Settings(cfg)})
	if err != nil {
		t.Fatal(err)
	}
	r.e = New(Options{Cluster: core, DB: store.New(), Config: cfg, Host: r.host, Rand: random})
	r.advance(6000) // past the delay after which a restarted master writes
	if !strings.Contains(string(core.AppendInfo(nil)), "cluster_state:ok") {
		t.Fatalf("the cluster is not up:\n%s", core.AppendInfo(nil))
	}
	return r
}

// advance advances the time, one cron tick after another.
func (r *rig) advance(ms int64) {
	for end := r.now + ms; r.now < end; {
		r.now = min(r.now+100, end)
		r.e.SetNow(r.now * 1000)
		if err := r.e.Cluster.Step(r.now, cluster.Tick{}); err != nil {
			r.t.Fatal(err)
		}
		r.e.Tick()
		r.settle()
	}
}

// settle performs the core's effects as a driver does.
func (r *rig) settle() {
	for r.e.Cluster.HasReady() {
		for _, op := range r.e.Cluster.Ready().Data {
			r.e.Perform(op)
		}
	}
}

func (r *rig) client(name string) *Client {
	if r.clients[name] == nil {
		r.clients[name] = r.e.Connect("127.0.0.1:5000", "127.0.0.1:7000")
	}
	return r.clients[name]
}

// take returns and clears a client's output.
func (r *rig) take(name string) string {
	c := r.client(name)
	out := string(c.Out)
	c.Out = nil
	return out
}

// execute runs a command in an event loop iteration of its own. The reply stays in the client's output.
func (r *rig) execute(who string, argv [][]byte) {
	r.e.SetNow(r.now * 1000)
	r.e.Execute(r.client(who), argv)
	r.settle()
}

// eval runs a command given as an argument vector, since scripts contain spaces.
func (r *rig) eval(argv ...string) string {
	r.execute("a", bytesOf(argv))
	return r.take("a")
}

// expect checks that the reply to a command contains each of some texts.
func (r *rig) expect(command string, texts ...string) {
	r.t.Helper()
	got := r.eval(strings.Fields(command)...)
	for _, want := range texts {
		if !strings.Contains(got, want) {
			r.t.Errorf("%s: no %q in %q", command, want, got)
		}
	}
}

// apply passes bytes of a master's stream to the engine.
func (r *rig) apply(stream []byte) {
	r.t.Helper()
	if err := r.e.Apply(stream); err != nil {
		r.t.Fatal(err)
	}
}

func bytesOf(words []string) (argv [][]byte) {
	for _, w := range words {
		argv = append(argv, []byte(w))
	}
	return argv
}

// countReplies returns how many complete replies out consists of.
func countReplies(out []byte) (replies int, err error) {
	for ; len(out) > 0; replies++ {
		_, n, err := resp.ParseLimited(out, resp.NoLimits())
		if err != nil {
			return replies, fmt.Errorf("%w in %.200q", err, out)
		}
		out = out[n:]
	}
	return replies, nil
}

// run executes lines of the form "client ARGS... => reply". In the reply, "|" stands for CRLF, and empty means no reply. "client <= reply"
// only reads, and "advance MS" lets time pass.
func (r *rig) run(script string) {
	r.t.Helper()
	for line := range strings.SplitSeq(script, "\n") {
		line = strings.TrimSpace(line)
		if line == "" {
			continue
		}
		if ms, ok := strings.CutPrefix(line, "advance "); ok {
			n, err := strconv.ParseInt(ms, 10, 64)
			if err != nil {
				r.t.Fatal(err)
			}
			r.advance(n)
			continue
		}
		who, rest, _ := strings.Cut(line, " ")
		words, want, sends := strings.Cut(rest, " =>")
		if !sends {
			_, want, _ = strings.Cut(rest, "<=")
		} else {
			argv, ok := resp.SplitArgs([]byte(words))
			if !ok {
				r.t.Fatalf("unbalanced quotes: %s", line)
			}
			r.execute(who, argv)
		}
		want = strings.TrimPrefix(want, " ")
		if want != "" && !strings.HasSuffix(want, "|") {
			want += "|"
		}
		if got := strings.ReplaceAll(r.take(who), "\r\n", "|"); got != want {
			r.t.Fatalf("%s\n got %s\nwant %s", line, got, want)
		}
	}
}

// The recorded cases have the other refusals of a transaction, and the other checks that come before NOAUTH.
func TestUnknownCommandsAndArity(t *testing.T) {
	newRig(t, "requirepass secret").run(`
		a nosuch => -ERR unknown command 'nosuch'
		a GET => -ERR wrong number of arguments for 'get' command
		a AUTH secret => +OK
		a MULTI => +OK
		a nosuch => -ERR unknown command 'nosuch'
		a EXEC => -EXECABORT Transaction discarded because of previous errors.
		a MULTI => +OK
		a EXEC 1 => -EXECABORT Transaction discarded because of: wrong number of arguments for 'exec' command
		a EXEC => -ERR EXEC without MULTI
	`)
}

// Blocked clients are served in order of arrival, after a transaction has ended. A timeout ends at the first tick after it.
func TestBlocking(t *testing.T) {
	newRig(t).run(`
		a BLPOP b {b}2 0 =>
		c BLPOP b 0 =>
		d RPUSH b 1 => :1
		a <= *2|$1|b|$1|1
		c <=
		d MULTI => +OK
		d RPUSH b 2 => +QUEUED
		d LPUSH b 3 => +QUEUED
		d EXEC => *2|:1|:2
		c <= *2|$1|b|$1|3
		a BRPOP b 0 => *2|$1|b|$1|2
		a BLPOP b 0.25 =>
		c XREAD BLOCK 300 STREAMS b $ =>
		advance 200
		a <=
		c <=
		advance 100
		a <= *-1
		c <= *-1
	`)
}

func TestPause(t *testing.T) {
	newRig(t).run(`
		a CLIENT PAUSE 250 WRITE => +OK
		a GET b => $-1
		a SET b 1 =>
		c PUBLISH ch x =>
		advance 200
		a <=
		advance 100
		a <= +OK
		c <= :0
		a CLIENT PAUSE 1000 ALL => +OK
		c PING =>
		advance 1000
		c <= +PONG
	`)
}

func TestReplyModes(t *testing.T) {
	newRig(t).run(`
		a CLIENT REPLY OFF =>
		a PING =>
		a CLIENT REPLY ON => +OK
		a CLIENT REPLY SKIP =>
		a PING =>
		a PING => +PONG
	`)
}

// TestReplica checks what a replica without data answers.
func TestReplica(t *testing.T) {
	newRig(t).run(`
		a CLUSTER DELSLOTSRANGE 0 8191 => +OK
		a CLUSTER REPLICATE ` + other + ` => +OK
		a ROLE => *5|$5|slave|$9|127.0.0.1|:7001|$10|connecting|:-1
		a CONFIG SET replica-serve-stale-data no => +OK
		a CLUSTER KEYSLOT foo => :12182
	`)
}

// TestRoleChangesAtOnce asks for the role before the core's effects are performed, as a pipeline does.
func TestRoleChangesAtOnce(t *testing.T) {
	r := newRig(t)
	r.run("a CLUSTER DELSLOTSRANGE 0 8191 => +OK")
	c := r.client("a")
	for _, words := range []string{"CLUSTER REPLICATE " + other, "ROLE", "FLUSHALL", "CLUSTER RESET", "ROLE"} {
		r.e.Execute(c, bytes.Fields([]byte(words)))
	}
	want := "+OK|*5|$5|slave|$9|127.0.0.1|:7001|$7|connect|:-1|-READONLY You can't write against a read only replica.|+OK|*3|$6|master|:0|*0|"
	if got := strings.ReplaceAll(r.take("a"), "\r\n", "|"); got != want {
		t.Errorf("got %s\nwant %s", got, want)
	}
}

// TestEveryCommandAnswers runs each command with several argument counts, and expects one complete reply and no panic.
func TestEveryCommandAnswers(t *testing.T) {
	r := newRig(t) // shared, so that later commands meet what earlier ones left
	for _, s := range Supported() {
		if name := s.Name; s.Refused == "" && !slices.Contains([]string{"shutdown", "client|reply", "sync"}, name) {
			testAnswers(t, r, name)
		}
	}
	for _, d := range []string{"xadd", "eval", "georadius", "migrate", "vadd", "function|load", "xgroup|create"} {
		testAnswers(t, r, d)
	}
}

func testAnswers(t *testing.T, r *rig, name string) {
	for extra := range 6 {
		for _, word := range []string{"1", "b", "", "-1", "\xff\r\n"} {
			argv := bytesOf(append(strings.Split(name, "|"), slices.Repeat([]string{word}, extra)...))
			c := r.e.Connect("127.0.0.1:1", "127.0.0.1:2")
			r.e.Execute(c, argv)
			if c.Blocked() {
				r.e.Disconnect(c)
				continue
			}
			replies, err := countReplies(c.Out)
			want := 1
			if strings.HasSuffix(name, "subscribe") && len(c.Out) > 0 && c.Out[0] == '*' {
				want = max(extra, 1)
			}
			if err != nil || replies != want {
				t.Fatalf("%s with %d times %q: %d replies in %q, %v", name, extra, word, replies, c.Out, err)
			}
			r.e.Disconnect(c)
		}
	}
}

func BenchmarkRoute(b *testing.B) {
	r := newRig(b)
	for _, bm := range []struct{ name, words string }{
		{"moved", "GET foo"}, {"get", "GET b"}, {"mget", "MGET b {b}1 {b}2 {b}3"}, {"set", "SET b 1"},
	} {
		b.Run(bm.name, func(b *testing.B) {
			argv := bytes.Fields([]byte(bm.words))
			c := r.client("a")
			b.ReportAllocs()
			for b.Loop() {
				c.Out = c.Out[:0]
				r.e.Execute(c, argv)
			}
		})
	}
}
