package command

import (
	"crypto/sha1"
	"fmt"
	"regexp"
	"strings"
	"testing"
)

// The texts are those of redis 8.6.3.
func TestScriptCommands(t *testing.T) {
	r := newRig(t)
	for _, c := range []struct {
		argv []string
		want string
	}{
		{[]string{"EVAL", "return redis.call('set', KEYS[1], ARGV[1])", "1", "b", "v"}, "+OK"},
		{[]string{"EVAL", "return redis.call('get', KEYS[1])", "1", "b"}, "$1|v"},
		{[]string{"EVAL", "return 1", "x"}, "-ERR value is not an integer or out of range"},
		{[]string{"EVAL", "return 1", "-1"}, "-ERR Number of keys can't be negative"},
		{[]string{"EVAL", "return 1", "2", "b"}, "-ERR Number of keys can't be greater than number of args"},
		{[]string{"EVAL", "return 1", "1", "world"}, "-MOVED 9059 127.0.0.1:7001"},
		{[]string{"EVAL", "return redis.pcall('get', 'world')", "0"}, "-ERR Script attempted to access a non local key in a cluster node"},
		{[]string{"EVAL", "return redis.pcall('mget', 'b', 'c')", "0"}, "-ERR Command 'mget' in script attempted to access keys that don't hash to the same slot"},
		{
			[]string{"EVAL", "return redis.pcall('xread', 'streams', 'b', 'c', 0, 0, 0)", "0"},
			"-ERR Unbalanced 'xread' list of streams: for each stream key an ID, '+', or '$' must be specified.",
		},
		{[]string{"EVAL", "#!lua\nredis.call('get', 'b') return redis.pcall('get', '{hello}1')", "0"}, "-ERR Script attempted to access a non local key in a cluster node"},
		{[]string{"EVAL", "#!lua\nredis.call('get', 'b') return redis.pcall('get', 'c')", "0"}, "-ERR Script attempted to access keys that do not hash to the same slot"},
		{[]string{"EVAL", "#!lua flags=allow-cross-slot-keys\nredis.call('get', 'b') return redis.pcall('get', 'c')", "0"}, "$-1"},
		{[]string{"EVAL", "#!lua flags=no-cluster\nreturn 1", "0"}, "-ERR Can not run script on cluster, 'no-cluster' flag is set."},
		{[]string{"EVAL", "#!lua flags=\nreturn 1", "0"}, ":1"},
		{[]string{"EVAL", "#!lua flags=no-writes,x\nreturn 1", "0"}, "-ERR Unexpected flag in script shebang: x"},
		{[]string{"EVAL", "#!lua x\nreturn 1", "0"}, "-ERR Unknown lua shebang option: x"},
		{[]string{"EVAL", "#!x\nreturn 1", "0"}, "-ERR Unexpected engine in script shebang: #!x"},
		{[]string{"EVAL", "#!lua", "0"}, "-ERR Invalid script shebang"},
		{[]string{"EVAL_RO", "#!lua\nreturn 1", "0"}, "-ERR Can not execute a script with write flag using *_ro command."},
		{[]string{"EVAL_RO", "return redis.pcall('set', 'b', '1')", "0"}, "-ERR Write commands are not allowed from read-only scripts."},
		{[]string{"EVAL_RO", "return redis.pcall('publish', 'b', '1')", "0"}, "-ERR Write commands are not allowed from read-only scripts."},
		{[]string{"EVAL", "return redis.pcall('eval', 'return 1', 0)", "0"}, "-ERR This Redis command is not allowed from script"},
		{[]string{"EVAL", "return redis.call('blpop', KEYS[1], 0)", "1", "{b}none"}, "$-1"},
		{[]string{"EVAL", "x = = 1", "0"}, "-ERR Error compiling script (new function): user_script:1: unexpected symbol near '='"},
		{[]string{"EVALSHA", "x", "0"}, "-NOSCRIPT No matching script. Please use EVAL."},
		{[]string{"SCRIPT", "LOAD", "return 42"}, "$40|1fa00e76656cc152ad327c13fe365858fd7be306"},
		{[]string{"EVALSHA", "1FA00E76656CC152AD327C13FE365858FD7BE306", "0"}, ":42"},
		{[]string{"SCRIPT", "EXISTS", "x", "1fa00e76656cc152ad327c13fe365858fd7be306"}, "*2|:0|:1"},
		{[]string{"SCRIPT", "KILL"}, "-NOTBUSY No scripts in execution right now."},
		{[]string{"SCRIPT", "FLUSH", "x"}, "-ERR SCRIPT FLUSH only support SYNC|ASYNC option"},
		{[]string{"SCRIPT", "FLUSH"}, "+OK"},
		{[]string{"EVALSHA", "1fa00e76656cc152ad327c13fe365858fd7be306", "0"}, "-NOSCRIPT No matching script. Please use EVAL."},
		{[]string{"FCALL", "f", "0"}, "-ERR Function not found"},
	} {
		if got := strings.TrimSuffix(strings.ReplaceAll(r.eval(c.argv...), "\r\n", "|"), "|"); got != c.want {
			t.Errorf("%q\n got %s\nwant %s", c.argv, got, c.want)
		}
	}
}

// An error that a script passes on is counted only once, by the command that raised it.
func TestScriptErrorsCountOnce(t *testing.T) {
	r := newRig(t)
	r.eval("EVAL", "return redis.call('nosuch')", "0")
	r.eval("EVAL", "return redis.pcall('set')", "0")
	r.eval("EVAL", "error('x')", "0")
	if n := r.e.stats.Errors; n != 3 {
		t.Errorf("%d errors counted, want 3", n)
	}
	r.eval("EVAL", "redis.pcall('set') return 1", "0")
	if stats := r.eval("INFO", "commandstats"); !regexp.MustCompile(`cmdstat_eval:calls=4,.*failed_calls=3\b`).MatchString(stats) {
		t.Errorf("every EVAL that ends in an error has failed, and no other: %s", stats)
	}
}

// The numbers are those of Redis 8.6.3.
func TestErrorsInsideAReplyAreCounted(t *testing.T) {
	r := newRig(t)
	r.eval("EVAL", "return {{err='A b'}, {err='B c'}, redis.pcall('nosuch')}", "0")
	r.expect("INFO commandstats errorstats", "failed_calls=2", "errorstat_A:count=1", "errorstat_B:count=1", "errorstat_ERR:count=1")
}

// TestScriptsShareAState: as in Redis 8.6.3, cjson keeps its settings until SCRIPT FLUSH, and math.random continues a fixed sequence.
func TestScriptsShareAState(t *testing.T) {
	r := newRig(t)
	const look = "return cjson.encode(1/3) .. ' ' .. math.random(1000000)"
	r.eval("EVAL", "cjson.encode_number_precision(3)", "0")
	got := r.eval("EVAL", look, "0")
	r.eval("SCRIPT", "FLUSH")
	if got += r.eval("EVAL", look, "0"); got != "$12\r\n0.333 396465\r\n$23\r\n0.33333333333333 840486\r\n" {
		t.Errorf("got %q", got)
	}
}

// TestScriptsDoNotNest: the Lua state is in use even when DEBUG lets scripts call every command.
func TestScriptsDoNotNest(t *testing.T) {
	r := newRig(t)
	r.e.debug.allowAllInScripts = true
	if got := r.eval("EVAL", "return {redis.pcall('EVAL', 'return 1', 0), 2}", "0"); got != "*2\r\n-ERR A script cannot run another script\r\n:2\r\n" {
		t.Errorf("EVAL in a script: %q", got)
	}
	r.eval("FUNCTION", "LOAD", "#!lua name=a\nredis.register_function('f', function(_, a) return redis.call('FUNCTION', 'LOAD', a[1]) end)")
	r.eval("FCALL", "f", "0", "#!lua name=b\nredis.register_function('g', function() return 7 end)")
	if got := r.eval("FCALL", "g", "0"); got != ":7\r\n" {
		t.Errorf("a library that a function loaded: %q", got)
	}
}

// A script has the permissions of its caller.
func TestScriptsPermissions(t *testing.T) {
	r := newRig(t)
	r.eval("ACL", "SETUSER", "alice", "on", ">secret", "~b", "+@all", "-set")
	r.eval("AUTH", "alice", "secret")
	for script, want := range map[string]string{
		"return redis.pcall('set', 'b', '1')":    "-ERR ACL failure in script: User alice has no permissions to run the 'set' command\r\n",
		"return redis.pcall('get', 'c')":         "-ERR ACL failure in script: No permissions to access a key\r\n",
		"return redis.acl_check_cmd('get', 'b')": ":1\r\n",
		"return redis.acl_check_cmd('get', 'c')": "$-1\r\n",
		"return redis.pcall('acl', 'whoami')":    "-ERR This Redis command is not allowed from script\r\n",
	} {
		if got := r.eval("EVAL", script, "0"); got != want {
			t.Errorf("%s\n got %q\nwant %q", script, got, want)
		}
	}
}

// The cache keeps the last 500 scripts from EVAL, and all from SCRIPT LOAD.
func TestScriptCache(t *testing.T) {
	const maxEvaluated = 500
	r := newRig(t)
	r.eval("SCRIPT", "LOAD", "return 'loaded'")
	for i := range maxEvaluated + 1 {
		r.eval("EVAL", fmt.Sprintf("return %d", i), "0")
		r.eval("EVAL", "return 0", "0")
	}
	if n := r.e.scripts.MemoryUse().Scripts; n != maxEvaluated+1 {
		t.Errorf("%d scripts are kept", n)
	}
	for text, want := range map[string]bool{"return 'loaded'": true, "return 0": true, "return 1": false, "return 2": true} {
		if got := r.eval("SCRIPT", "EXISTS", fmt.Sprintf("%x", sha1.Sum([]byte(text)))); (got == "*1\r\n:1\r\n") != want {
			t.Errorf("%s: kept %v", text, !want)
		}
	}
}
