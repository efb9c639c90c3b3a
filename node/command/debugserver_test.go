package command

import "testing"

// The replies are those of Redis 8.6.3, except for memory sizes.
func TestDebugServer(t *testing.T) {
	r := newRig(t)
	r.run(`
		a SET b hello => +OK
		a DEBUG HTSTATS 9 => -ERR Out of range database
		a DEBUG HTSTATS x => -ERR value is not an integer or out of range
		a DEBUG SDSLEN {b}none => -ERR no such key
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
