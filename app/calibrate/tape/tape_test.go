package tape

import (
	"bytes"
	"encoding/json"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/wire/bus"
)

const now cluster.Time = 1_700_000_000_000

// record drives a core and records its inputs, as the patched code would.
func record(t *testing.T, dir string) {
	t.Helper()
	cfg := cluster.Config{Rand: rand.NewPCG(1, 2), Now: now, Settings: cluster.DefaultSettings(7000)}
	Start(dir, &cfg)
	n, err := cluster.New(cfg)
	if err != nil {
		t.Fatal(err)
	}
	r := cfg.Rand.(*Recorder)
	turn := func() {
		r.Note("turn", 0)
		for n.HasReady() {
			r.Note("turn", 0)
			n.Ready()
		}
	}
	step := func(ev cluster.Event) {
		r.Note(ev, now)
		if err := n.Step(now, ev); err != nil {
			t.Fatal(err)
		}
		turn()
	}
	turn()
	r.Note(cluster.AddSlots{Slots: []int{5, 6}}, now)
	if _, err := n.Do(now, cluster.AddSlots{Slots: []int{5, 6}}); err != nil {
		t.Fatal(err)
	}
	turn()
	r.Note("view", 0)
	r.Note("info", 0)
	step(cluster.LinkUp{Link: 1})
	step(cluster.Recv{Link: 1, Frame: (&bus.Packet{Type: bus.TypePing, Sender: bus.ID([]byte(strings.Repeat("a", 40)))}).Seal().Append(nil)})
	step(cluster.Tick{})
	q := cluster.Query{Keys: [][]byte{[]byte("foo")}, Present: func([]byte) bool { return true }}
	r.Note(&q, 0)
	r.Note("nodes", 0)
	r.Note("info", 0)
}

// A tape replays as it was recorded, and a difference is ranked by how visible it is.
func TestCompare(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*tape)
		want   Difference
	}{
		"as it was":          {func(*tape) {}, None},
		"another slot":       {func(tp *tape) { tp.find(t, isRequest).request = cluster.AddSlots{Slots: []int{5, 7}} }, Asked},
		"other random draws": {func(tp *tape) { tp.draws = tp.draws[1:] }, Asked},
		"a tick less":        {func(tp *tape) { tp.find(t, isTick).event = cluster.LinkDown{Link: 1} }, Plain},
		"a packet less":      {func(tp *tape) { tp.find(t, isRecv).event = cluster.Tick{} }, Asked},
		"it panics":          {func(tp *tape) { tp.find(t, isTick).event = cluster.LinkUp{Link: 1} }, Asked},
		"a frame it refuses": {func(tp *tape) { tp.find(t, isRecv).event = cluster.Recv{Link: 1, Frame: []byte("GET / HT")} }, Asked},
	} {
		dir := t.TempDir()
		record(t, dir)
		tapes, err := loadDir(dir)
		if err != nil || len(tapes) != 1 {
			t.Fatal(tapes, err)
		}
		if len(tapes[0].ops) < 10 {
			t.Fatalf("%d ops", len(tapes[0].ops))
		}
		c.change(tapes[0])
		if got := tapes[0].compare(); got != c.want {
			t.Errorf("%s: %d, want %d", name, got, c.want)
		}
	}
}

func isRequest(o *op) bool { return o.request != nil }
func isTick(o *op) bool    { return o.event == cluster.Event(cluster.Tick{}) }
func isRecv(o *op) bool    { return o.Recv != nil }

func (t *tape) find(test *testing.T, is func(*op) bool) *op {
	for i := range t.ops {
		if is(&t.ops[i]) {
			return &t.ops[i]
		}
	}
	test.Fatal("no such op")
	return nil
}

func TestServe(t *testing.T) {
	dir, empty := t.TempDir(), t.TempDir()
	record(t, dir)
	var in, out bytes.Buffer
	if err := json.NewEncoder(&in).Encode(Question{Fault: 3, Folders: []string{dir, empty}}); err != nil {
		t.Fatal(err)
	}
	var chosen []int
	if err := Serve(&in, &out, func(fault int) { chosen = append(chosen, fault) }); err != nil {
		t.Fatal(err)
	}
	if out.String() != "[0,0]\n" || chosen[0] != 0 || chosen[len(chosen)-1] != 3 {
		t.Errorf("%q, faults %v", out.String(), chosen)
	}
}
