package command

import (
	"strings"
	"testing"
)

// The expected texts are those of redis 8.6.3, where every command takes 5 microseconds.
func TestSlowlogAndLatency(t *testing.T) {
	r := newRig(t)
	r.e.env.Gauges = envGauges{&testGauges{step: 5}}
	long := strings.Repeat("x", 200)
	r.run(`
		a CONFIG SET slowlog-log-slower-than 0 slowlog-max-len 3 masterauth secret => +OK
		a SLOWLOG LEN => :1
		a SLOWLOG RESET => +OK
		a CONFIG SET masterauth secret => +OK
		a SET b ` + long + ` => +OK
		a SLOWLOG GET 2 => *2|*6|:4|:1006|:5|*3|$3|SET|$1|b|$147|` + long[:128] + `... (72 more bytes)|$14|127.0.0.1:5000|$0||*6|:3|:1006|:5|*4|$6|CONFIG|$3|SET|$10|masterauth|$10|(redacted)|$14|127.0.0.1:5000|$0||
		a SLOWLOG GET -2 => -ERR count should be greater than or equal to -1
		a CONFIG SET slowlog-max-len 0 => +OK
		a SLOWLOG LEN => :3
		a LATENCY LATEST => *0
		a LATENCY HISTOGRAM set nonsense => *2|$3|set|*4|$5|calls|:1|$14|histogram_usec|*2|:8|:1
		a LATENCY HISTORY nonsense => *0`)
	r.eval("CONFIG", "SET", "latency-monitor-threshold", "10")
	r.runSlowCommand(9)
	r.runSlowCommand(20)
	r.runSlowCommand(15)
	r.run(`
		a LATENCY LATEST => *1|*4|$7|command|:1006|:20|:20
		a LATENCY RESET x command => :1`)
}

// MONITOR shows commands in Redis's order: a script before the commands that it calls.
func TestMonitor(t *testing.T) {
	r := newRig(t)
	r.run("m MONITOR => +OK")
	r.eval("EVAL", "return redis.call('SET', KEYS[1], 'v')", "1", "b")
	r.eval("AUTH", "secret")
	r.eval("CONFIG", "GET", "port")
	var got []string
	for line := range strings.Lines(r.take("m")) {
		_, rest, _ := strings.Cut(line, " ")
		got = append(got, strings.TrimSpace(rest))
	}
	want := []string{
		`[0 127.0.0.1:5000] "EVAL" "return redis.call('SET', KEYS[1], 'v')" "1" "b"`, `[0 lua] "SET" "b" "v"`, `[0 127.0.0.1:5000] "AUTH" "(redacted)"`,
	}
	if strings.Join(got, "\n") != strings.Join(want, "\n") {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

func TestLatencyReport(t *testing.T) {
	r := newRig(t)
	r.expect("LATENCY DOCTOR", "latency-monitor-threshold")
	r.eval("CONFIG", "SET", "latency-monitor-threshold", "5", "slowlog-log-slower-than", "-1")
	r.runSlowCommand(20)
	r.expect("LATENCY DOCTOR", "1. command: 1 spikes, 20 ms on average", "CONFIG SET slowlog-log-slower-than 5000")
}

// runSlowCommand runs a command that is not marked as fast and seems to take ms.
func (r *rig) runSlowCommand(ms int64) {
	before := r.e.env.Gauges
	r.e.env.Gauges = envGauges{&testGauges{step: ms * 1000}}
	r.eval("KEYS", "nothing")
	r.e.env.Gauges = before
}

// MONITOR shows a blocking command once, when it arrives.
func TestMonitorOfWaiting(t *testing.T) {
	r := newRig(t)
	r.run(`
		m MONITOR => +OK
		a BLPOP b 0 =>
		d RPUSH b 1 => :1
		a <= *2|$1|b|$1|1
	`)
	var received []string
	for line := range strings.Lines(string(r.clients["m"].Out)) {
		_, words, _ := strings.Cut(strings.TrimSpace(line), "] ")
		received = append(received, words)
	}
	if got, want := strings.Join(received, "\n"), "\"BLPOP\" \"b\" \"0\"\n\"RPUSH\" \"b\" \"1\""; got != want {
		t.Errorf("got:\n%s\nwant:\n%s", got, want)
	}
}
