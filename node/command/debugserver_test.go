package command

import (
	"fmt"
	"strings"
	"testing"
)

// The replies are those of Redis 8.6.3, except for memory sizes.
func TestDebugServer(t *testing.T) {
	r := newRig(t)
	r.run(`
		a SET b hello => +OK
		a DEBUG HTSTATS 9 => -ERR Out of range database
		a DEBUG HTSTATS x => -ERR value is not an integer or out of range
		a DEBUG SDSLEN {b}none => -ERR no such key
		a DEBUG OBJECT b packed => -ERR unknown subcommand or wrong number of arguments for 'OBJECT'. Try DEBUG HELP.
		a SET {b}n 12 => +OK
		a DEBUG SDSLEN {b}n => -ERR Not an sds encoded string.
		a DEBUG SCRIPT LIST => +OK
		a DEBUG SCRIPT ffffffffffffffffffffffffffffffffffffffff => -NOSCRIPT No matching script. Please use EVAL.
		a DEBUG STRINGMATCH-TEST => +Apparently Redis did not crash: test passed
		a RESTORE {b}r 0 "\xc0\x01\x0c\x00xxxxxxxx" => -ERR DUMP payload version or checksum are wrong
		a DEBUG SET-SKIP-CHECKSUM-VALIDATION 1 => +OK
		a RESTORE {b}r 0 "\x00\xc0\x01\x0c\x00xxxxxxxx" => +OK
		a GET {b}r => $1|1
		a RESTORE {b}s 0 "\x00\xc0\x01\xff\xffxxxxxxxx" => -ERR DUMP payload version or checksum are wrong
		a DEBUG SET-SKIP-CHECKSUM-VALIDATION 0 => +OK
		a RESTORE {b}s 0 "\x00\xc0\x01\x0c\x00xxxxxxxx" => -ERR DUMP payload version or checksum are wrong
		a DEBUG PAUSE-CRON 1 => +OK
		a SET {b}e v PX 10 => +OK
		advance 1000
		a DBSIZE => :4
		x BLPOP {b}q 1 =>
		advance 1100
		x <= *-1
		a DEBUG PAUSE-CRON 0 => +OK
		advance 1000
		a DBSIZE => :3
	`)
	id := r.e.downstream.Backlog.ID
	r.run("a DEBUG CHANGE-REPL-ID => +OK")
	if r.e.downstream.Backlog.ID == id {
		t.Error("the id is what it was")
	}
}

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
