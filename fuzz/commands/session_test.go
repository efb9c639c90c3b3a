package commands

import (
	"bytes"
	"io"
	"net"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
	"github.com/slotdiff/slotdiff/harness/peer/client"
)

// replyingAfter returns a connection to an in-memory server that ignores its input, and sends replies after a delay.
func replyingAfter(t *testing.T, delay time.Duration, replies string) *client.Conn {
	near, far := net.Pipe()
	go func() { _, _ = io.Copy(io.Discard, far) }()
	time.AfterFunc(delay, func() { _, _ = io.WriteString(far, replies) })
	c := client.New(near, replyTimeout)
	t.Cleanup(c.Close)
	return c
}

// Coverage steers the generator. If it depended on how a window was compared, one seed would send different streams on a busy machine.
func TestLateOrMaskedRepliesDoNotChangeTheStream(t *testing.T) {
	type result struct {
		tokens []string
		next   []byte // the window that is generated afterward
	}
	const oracleID = "1"
	run := func(t *testing.T, mode cmdgen.Mode, delay time.Duration, targetID string) (r result) {
		synctest.Test(t, func(t *testing.T) {
			replies := func(clientID string) string {
				return "%2\r\n$6\r\nserver\r\n$5\r\nredis\r\n$2\r\nid\r\n:" + clientID + "\r\n+PONG\r\n$6\r\nmark:1\r\n"
			}
			p := New(Options{}).newEpisode(1).p
			p.bed.sides[oracleSide].conns[0] = replyingAfter(t, 0, replies(oracleID))
			p.bed.sides[targetSide].conns[0] = replyingAfter(t, delay, replies(targetID))
			w := &cmdgen.Window{}
			w.Reset(0, mode)
			for _, argv := range [][][]byte{cmdgen.Texts("HELLO", "3"), cmdgen.Texts("PING")} {
				w.Add(p.coverage.cat.IDOf(argv), argv...)
			}
			p.pass = nil
			p.send(w)
			if d, err := p.receive(t.Context()); d != nil || err != nil || p.compared() != 2 {
				t.Fatalf("compared %d commands: %+v, %v", p.compared(), d, err)
			}
			p.gen.Next(w)
			r = result{p.coverage.tokens(), w.Buf}
		})
		return r
	}
	for name, mode := range map[string]cmdgen.Mode{"pipeline": cmdgen.ModeCount, "up to a mark": cmdgen.ModeMark} {
		t.Run(name, func(t *testing.T) {
			want := run(t, mode, 0, oracleID)
			for how, got := range map[string]result{"late": run(t, mode, 2*headStart, oracleID), "masked": run(t, mode, 0, "2")} {
				if !slices.Equal(got.tokens, want.tokens) {
					t.Errorf("a %s reply covers %q, want %q", how, got.tokens, want.tokens)
				}
				if !bytes.Equal(got.next, want.next) {
					t.Errorf("a %s reply changes the next window", how)
				}
			}
		})
	}
}
