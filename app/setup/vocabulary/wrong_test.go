//go:build slow

package vocabulary

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/matrix"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
)

// Each sample has the encoding that it is named after, and its payload is the same on every instance.
func TestPayloadsOfRedis(t *testing.T) {
	t.Parallel()
	oracletest.Release(t, "redis", "8.6")
	first := payloadsOf(t.Context(), oracletest.Redis(t))
	types := map[string]byte{}
	for name, p := range first {
		types[name] = p.Body[0]
	}
	want := map[string]byte{
		"compressed": 0, "string": 0, "integer": 0, "list_listpack": 18, "list_quicklist": 18,
		"set_intset": 11, "set_listpack": 20, "set_hashtable": 2, "zset_listpack": 17, "zset_skiplist": 5,
		"hash_listpack": 16, "hash_listpack_expiring": 25, "hash_hashtable": 4, "hash_hashtable_expiring": 24,
		"stream": 26, "stream_groups": 26,
	}
	if diff := cmp.Diff(want, types); diff != "" {
		t.Error(diff)
	}
	for range 5 {
		if diff := cmp.Diff(first, payloadsOf(t.Context(), oracletest.Redis(t))); diff != "" {
			t.Fatal(diff)
		}
	}
}

// strictTrial counts its calls, and never replaces its node.
type strictTrial struct {
	t     *testing.T
	conn  *client.Conn
	calls int
}

func (s *strictTrial) Configure(command []string) {
	if _, err := s.conn.Text(command...); err != nil {
		s.t.Fatalf("%s: %v", command, err)
	}
}

func (s *strictTrial) Survives(send func(*client.Conn) bool) bool {
	s.calls++
	return send(s.conn)
}

func heldRows(sheet *scenario.Case) (reasons []string) {
	for _, st := range sheet.Steps() {
		if matrix.IsRow(st) && strings.HasPrefix(st.Input[0], "held ") {
			reasons = append(reasons, st.Input[0])
		}
	}
	return reasons
}

// The node gets Redis's payloads and its own, also those that crash Redis.
func TestBundledNodeSurvivesEveryPayload(t *testing.T) {
	t.Parallel()
	node := oracletest.Bundled(t)
	sheets, err := Sheets(t.Context(), [2]oracle.Driver{oracletest.Redis(t), node}, 0)
	if sheets = slices.DeleteFunc(sheets, func(c *scenario.Case) bool { return !matrix.HasUnsafe(c) }); len(sheets) != len(samples()) {
		t.Fatalf("%d sheets for %d samples: %v", len(sheets), len(samples()), err)
	}
	for _, sheet := range sheets {
		t.Run(strings.TrimPrefix(sheet.Name(), LivePrefix), func(t *testing.T) {
			conn, err := client.Dial(t.Context(), oracletest.Start(t, node, standalone).Addr(), time.Minute)
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close()
			trial := &strictTrial{t: t, conn: conn}
			tried, err := matrix.HoldFatal(sheet, trial)
			if err != nil || trial.calls == 0 {
				t.Fatalf("%d calls: %v", trial.calls, err)
			}
			if held := heldRows(tried); held != nil {
				t.Errorf("the first failure: %s", held[0])
			}
		})
	}
}

func TestDebugIsHeldBySubcommand(t *testing.T) {
	t.Parallel()
	redis := oracletest.Redis(t)
	sheets := sheetsOf(t, redis, redis)
	for _, want := range []string{"row DEBUG SEGFAULT\nheld ", "row DEBUG RESTART\nheld ", "\nDEBUG PROTOCOL map\n", "type=stream live\nDEBUG OBJECT @k\n"} {
		if !strings.Contains(sheets["debug"], want) {
			t.Errorf("the sheet lacks %q", want)
		}
	}
	if strings.Contains(sheets["calls"], " row DEBUG\n") {
		t.Error("DEBUG is also held back as a whole")
	}
}

// Redis 8.6 crashes on some payloads of a stream if it does not check them.
func TestSweepHoldsBackFatalPayloads(t *testing.T) {
	t.Parallel()
	oracletest.Release(t, "redis", "8.6")
	builds := [2]oracle.Driver{oracletest.Redis(t), oracletest.Redis(t)}
	all := ForSweep(t.Context(), builds, 0).Sheets
	both, _ := askBoth(t.Context(), builds)
	wrong := 0
	for _, template := range matrix.Templates(sheetHeader, sweepStartText, wrongText) {
		wrong += len(variantsOf(template, both, kindsOf(both), 0))
	}
	held := map[string]int{}
	for _, draw := range all[len(all)-wrong:] {
		sheet, err := draw()
		if err != nil || matrix.HasUnsafe(sheet) {
			t.Fatalf("a sheet has not been tried: %v", err)
		}
		held[strings.TrimPrefix(sheet.Name(), LivePrefix)] = len(heldRows(sheet))
	}
	if n, drawn := held["payloads_string"]; !drawn || n > 0 || held["payloads_stream"] == 0 {
		t.Errorf("held rows: %v", held)
	}
}
