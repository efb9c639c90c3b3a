package command

import (
	"fmt"
	"strings"
	"testing"
)

func TestDebugRefusesWhatItCannotDo(t *testing.T) {
	newRig(t).run(`
		a DEBUG DICT-RESIZING 1 => +OK
		a DEBUG DICT-RESIZING 0 => -ERR slotnode does not execute 'debug|dict-resizing': hash tables cannot be kept from resizing
		a DEBUG REPLY-COPY-AVOIDANCE 0 => +OK
		a DEBUG REPLY-COPY-AVOIDANCE 1 => -ERR slotnode does not execute 'debug|reply-copy-avoidance': replies are always copied
		a DEBUG ALLOCSIZE-SLOTS-ASSERT 0 => +OK`)
}

func TestKeySizesAssertionCanFail(t *testing.T) {
	r := newRig(t)
	r.run(`
		a DEBUG KEYSIZES-HIST-ASSERT 1 => +OK
		a RPUSH b x => :1`)
	r.e.DB.Held("b").PushTail([]byte("uncounted"))
	defer func() {
		if p := recover(); !strings.Contains(fmt.Sprint(p), "after ping the key size histograms") {
			t.Errorf("got %.100v, want a failed assertion", p)
		}
	}()
	r.run(`a PING => +PONG`)
}

func TestDebugReplyBuffer(t *testing.T) {
	r := newRig(t)
	idle := r.client("idle")
	r.advance(1000)
	for _, tc := range []struct {
		words string
		want  int64
	}{
		{"PEAK-RESET-TIME 100", 1024}, {"RESIZING 0", 16384}, {"RESIZING 1", 1024}, {"PEAK-RESET-TIME never", 16384},
	} {
		r.run("a DEBUG REPLYBUFFER " + tc.words + " => +OK")
		if got := r.e.clients.Buffers(idle.conn()).Reply; got != tc.want {
			t.Errorf("after %s rbs is %d, want %d", tc.words, got, tc.want)
		}
	}
}
