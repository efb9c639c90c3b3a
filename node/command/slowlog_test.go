package command

import (
	"strings"
	"testing"
)

// The expected texts are those of redis 8.6.3, with the times of a stopwatch.
func TestSlowlogAndLatency(t *testing.T) {
	r := newRig(t)
	r.e.env.Gauges = envGauges{&stopwatch{}}
	long := strings.Repeat("x", 200)
	for _, c := range []struct {
		argv []string
		want string
	}{
		{[]string{"CONFIG", "SET", "slowlog-log-slower-than", "0", "slowlog-max-len", "3", "masterauth", "secret"}, "+OK"},
		{[]string{"SLOWLOG", "LEN"}, ":1"},
		{[]string{"SLOWLOG", "RESET"}, "+OK"},
		{[]string{"CONFIG", "SET", "masterauth", "secret"}, "+OK"},
		{[]string{"SET", "b", long}, "+OK"},
		{[]string{"SLOWLOG", "GET", "2"}, "*2|*6|:4|:1006|:5|*3|$3|SET|$1|b|$147|" + long[:128] + "... (72 more bytes)|$14|127.0.0.1:5000|$0||*6|:3|:1006|:5|*4|$6|CONFIG|$3|SET|$10|masterauth|$10|(redacted)|$14|127.0.0.1:5000|$0||"},
		{[]string{"SLOWLOG", "GET", "-2"}, "-ERR count should be greater than or equal to -1"},
		{[]string{"CONFIG", "SET", "slowlog-max-len", "0"}, "+OK"},
		{[]string{"SLOWLOG", "LEN"}, ":3"},
		{[]string{"LATENCY", "LATEST"}, "*0"},
		{[]string{"LATENCY", "HISTOGRAM", "set", "nonsense"}, "*2|$3|set|*4|$5|calls|:1|$14|histogram_usec|*2|:8|:1"},
		{[]string{"LATENCY", "HISTORY", "nonsense"}, "*0"},
	} {
		if got := strings.TrimSuffix(strings.ReplaceAll(r.eval(c.argv...), "\r\n", "|"), "|"); got != strings.TrimSuffix(c.want, "|") {
			t.Errorf("%.60q\n got %s\nwant %s", c.argv, got, c.want)
		}
	}
	r.eval("CONFIG", "SET", "latency-monitor-threshold", "10")
	r.runSlowCommand(9)
	r.runSlowCommand(20)
	r.runSlowCommand(15)
	if got := strings.ReplaceAll(r.eval("LATENCY", "LATEST"), "\r\n", "|"); got != "*1|*4|$7|command|:1006|:20|:20|" {
		t.Error(got)
	}
	if got := r.eval("LATENCY", "RESET", "x", "command"); got != ":1\r\n" {
		t.Error(got)
	}
}

// MONITOR shows commands in Redis's order: a script before the commands that it calls.
func TestMonitor(t *testing.T) {
	r := newRig(t)
	r.e.Execute(r.client("m"), [][]byte{[]byte("MONITOR")})
	if got := r.take("m"); got != "+OK\r\n" {
		t.Fatal(got)
	}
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
