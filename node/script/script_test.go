package script

import (
	"bytes"
	"crypto/sha1"
	"encoding/hex"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// answer is a script and what redis 8.6.3 answered. Strings hold each byte as a code point below 256.
type answer struct {
	Script   string   `json:"script"`
	Keys     []string `json:"keys"`
	Args     []string `json:"args"`
	Protocol int      `json:"protocol"`
	Reply    string   `json:"reply"`
}

func bytesOf(s string) []byte {
	b := make([]byte, 0, len(s))
	for _, r := range s {
		b = append(b, byte(r))
	}
	return b
}

func lists(ss []string) [][]byte {
	var out [][]byte
	for _, s := range ss {
		out = append(out, bytesOf(s))
	}
	return out
}

// eval does what EVAL does around a script without a shebang.
func eval(a answer, host Host) string {
	text := string(bytesOf(a.Script))
	sum := sha1.Sum([]byte(text))
	p, err := NewLua().Compile(text)
	if err != nil {
		return string(resp.AppendError(nil, "ERR Error compiling script (new function): "+err.Error()))
	}
	r := p.Run(Input{Name: hex.EncodeToString(sum[:]), Keys: lists(a.Keys), Args: lists(a.Args), Protocol: a.Protocol}, host)
	return string(r.Bytes)
}

func TestRecordedAnswers(t *testing.T) {
	n := 0
	for line := range bytes.Lines(setuptest.Read(t, "testdata/answers.jsonl")) {
		n++
		var a answer
		setuptest.Decode(t, line, &a)
		want, got := string(bytesOf(a.Reply)), eval(a, &testHost{})
		if got != want {
			t.Errorf("%q\n got %q\nwant %q", a.Script, got, want)
		}
	}
	if n < 400 {
		t.Errorf("only %d answers", n)
	}
}

// testHost answers commands by a map of replies.
type testHost struct {
	replies map[string]string // by the joined arguments
	log     []string
}

func (h *testHost) Call(argv [][]byte, protocol int) ([]byte, string) {
	line := string(bytes.Join(argv, []byte(" ")))
	if line == "panic" {
		panic("the host's own")
	}
	if protocol == 3 {
		line += " 3"
	}
	if r, ok := h.replies[line]; ok {
		return []byte(r), ""
	}
	return nil, "This Redis command is not allowed from script"
}

func (h *testHost) MayCall(argv [][]byte) (bool, string) {
	if string(argv[0]) == "nosuch" {
		return false, "Invalid command passed to redis.acl_check_cmd()"
	}
	return string(argv[0]) == "get", ""
}

func (h *testHost) Log(level int, text string) {
	h.log = append(h.log, string(rune('0'+level))+" "+text)
}
func (h *testHost) Clock() float64 { return 1.5 }

// TestReplies converts each type of reply to Lua and back.
func TestReplies(t *testing.T) {
	h := &testHost{replies: map[string]string{
		"int": ":5\r\n", "bulk": "$2\r\na\x00\r\n", "nil": "$-1\r\n", "nilarray": "*-1\r\n", "status": "+FINE\r\n",
		"err": "-CODE text\r\n", "array": "*3\r\n:1\r\n$-1\r\n*1\r\n+x\r\n", "null 3": "_\r\n", "true 3": "#t\r\n", "double 3": ",1.5\r\n",
		"big 3": "(123\r\n", "verbatim 3": "=7\r\ntxt:abc\r\n", "map 3": "%1\r\n$1\r\nk\r\n:1\r\n", "set 3": "~1\r\n$1\r\nm\r\n",
		"args 1 1.5 1e+20 -3": "+OK\r\n", "attr 3": "|1\r\n+a\r\n+b\r\n:7\r\n",
	}}
	const place = " script: NAME, on @user_script:1."
	for _, c := range []struct {
		protocol     int
		script, want string
	}{
		{2, "return redis.call('int')", ":5\r\n"},
		{2, "return redis.call('bulk')", "$2\r\na\x00\r\n"},
		{2, "return redis.call('nil') == false", ":1\r\n"},
		{2, "return redis.call('nilarray') == false", ":1\r\n"},
		{2, "return redis.call('status').ok", "$4\r\nFINE\r\n"},
		{2, "return redis.call('status')", "+FINE\r\n"},
		{2, "return redis.call('array')", "*3\r\n:1\r\n$-1\r\n*1\r\n+x\r\n"},
		{2, "return redis.call('err')", "-CODE text" + place + "\r\n"},
		{2, "return redis.pcall('err')", "-CODE text\r\n"},
		{2, "return redis.call('refused')", "-ERR This Redis command is not allowed from script" + place + "\r\n"},
		{2, "return redis.call('args', 1, 1.5, 1e20, -3)", "+OK\r\n"},
		{2, "redis.setresp(3) return redis.call('null') == nil", ":1\r\n"},
		{3, "redis.setresp(3) return redis.call('true')", "#t\r\n"},
		{2, "redis.setresp(3) return redis.call('true')", ":1\r\n"},
		{3, "return true", ":1\r\n"},
		{3, "return false", "_\r\n"},
		{3, "redis.setresp(3) return redis.call('double')", ",1.5\r\n"},
		{2, "redis.setresp(3) return redis.call('double')", "$3\r\n1.5\r\n"},
		{2, "redis.setresp(3) return redis.call('double').double * 2", ":3\r\n"},
		{3, "redis.setresp(3) return redis.call('big')", "(123\r\n"},
		{3, "redis.setresp(3) return redis.call('verbatim')", "=7\r\ntxt:abc\r\n"},
		{2, "redis.setresp(3) return redis.call('verbatim')", "$3\r\nabc\r\n"},
		{3, "redis.setresp(3) return redis.call('map')", "%1\r\n$1\r\nk\r\n:1\r\n"},
		{2, "redis.setresp(3) return redis.call('map')", "*2\r\n$1\r\nk\r\n:1\r\n"},
		{2, "redis.setresp(3) return redis.call('map').map.k", ":1\r\n"},
		{3, "redis.setresp(3) return redis.call('set')", "~1\r\n$1\r\nm\r\n"},
		{2, "redis.setresp(3) return redis.call('attr')", ":7\r\n"},
		{2, "return redis.acl_check_cmd('get', 'k')", ":1\r\n"},
		{2, "return redis.acl_check_cmd('set', 'k')", "$-1\r\n"},
		{2, "return redis.acl_check_cmd('nosuch')", "-ERR Invalid command passed to redis.acl_check_cmd()" + place + "\r\n"},
		{2, "return os.clock() * 2", ":3\r\n"},
	} {
		p, err := NewLua().Compile(c.script)
		if err != nil {
			t.Fatal(err)
		}
		r := p.Run(Input{Name: "NAME", Protocol: c.protocol}, h)
		if string(r.Bytes) != c.want {
			t.Errorf("%s in RESP%d\n got %q\nwant %q", c.script, c.protocol, r.Bytes, c.want)
		}
		isError := strings.HasPrefix(c.want, "-") && !strings.Contains(c.script, "acl")
		if r.Counted != isError {
			t.Errorf("%s: counted %v", c.script, r.Counted)
		}
	}
}

func TestLog(t *testing.T) {
	h := &testHost{}
	eval(answer{Script: "redis.log(redis.LOG_NOTICE, 'a', 1, {}, 'b')", Protocol: 2}, h)
	if len(h.log) != 1 || h.log[0] != "2 a 1 b" {
		t.Errorf("logged %q", h.log)
	}
}

type legacyHost struct{ testHost }

func (*legacyHost) Legacy() bool { return true }

// The answers are those of Redis 8.6.3 with lua-enable-deprecated-api.
func TestDeprecatedFunctions(t *testing.T) {
	for script, want := range map[string]string{
		"local function f() return x end return setfenv(f, {x = 5})()":                                 ":5\r\n",
		"local function f() setfenv(1, {x = 6}) return (function() return x end)() end return f()":     ":6\r\n",
		"return coroutine.wrap(function() setfenv(0, {x = 7}) return loadstring('return x')() end)()":  ":7\r\n",
		"local p = newproxy(true) getmetatable(p).__len = function() return 8 end return #newproxy(p)": ":8\r\n",
		"return {getfenv() == _G, getfenv(0) == _G, getfenv(type) == _G}":                              "*3\r\n:1\r\n:1\r\n:1\r\n",
		"local function f() return getfenv(2) end local function g() return f() end return {pcall(g)}": "no function environment for tail call at level 2\r\n",
	} {
		if got := eval(answer{Script: script, Protocol: 2}, &legacyHost{}); !strings.HasSuffix(got, want) {
			t.Errorf("%s\n got %q\nwant %q", script, got, want)
		}
	}
	if got := eval(answer{Script: "return getfenv()", Protocol: 2}, &testHost{}); !strings.Contains(got, "nonexistent global variable 'getfenv'") {
		t.Errorf("another host: %q", got)
	}
}

// A panic in the node is not an error that a script can catch.
func TestHostPanic(t *testing.T) {
	defer func() {
		if p := recover(); p != "the host's own" {
			t.Errorf("recovered %v", p)
		}
	}()
	eval(answer{Script: "pcall(redis.call, 'panic') return 1", Protocol: 2}, &testHost{})
	t.Error("the panic was swallowed")
}

// strictHost kills a script after a few polls and gives it little memory.
type strictHost struct {
	testHost
	polls int
}

func (h *strictHost) ScriptMemory() uint64 { return 32 << 20 }

func (h *strictHost) Interrupted() string {
	if h.polls--; h.polls < 0 {
		return "killed"
	}
	return ""
}

// TestEndlessScripts: every way to run forever can be interrupted, and no pcall survives that.
func TestEndlessScripts(t *testing.T) {
	for _, script := range []string{
		"while true do end",
		"repeat until false",
		"for i = 1, 1, 0 do end for i = 1, 1e300 do end",
		"for _ in function() return 1 end do end",
		"for _ in math.abs, 1 do end",
		"local function f() return f() end f()",
		"while true do pcall(function() while true do end end) end",
		"xpcall(function() while true do end end, function() while true do end end)",
		"while true do coroutine.resume(coroutine.create(function() while true do end end)) end",
		"return string.rep('a', 1e6):find('.-.-.-.-b')",
		"table.sort({3, 2, 1}, function() while true do end end)",
		"table.insert({}, -2^31, 1)",
		"load(os.clock)",
		"local t = {} t[1], t[2] = t, t return t",
	} {
		if got := eval(answer{Script: script, Protocol: 2}, &strictHost{polls: 2}); !strings.HasPrefix(got, "-ERR killed script: ") {
			t.Errorf("%s\n got %.200q", script, got)
		}
	}
}

// TestExhaustion: what would fill the memory or the Go stack is an error, and garbage does not count.
func TestExhaustion(t *testing.T) {
	longtest.Slow(t)
	const noMemory = "not enough memory"
	for script, want := range map[string]string{
		"local s = 'x' while true do s = s .. s end":                       noMemory,
		"return string.rep('x', 1e6):rep(2^31 - 1)":                        noMemory,
		"return (string.rep('a', 1e5):gsub('a', string.rep('b', 1e5)))":    noMemory,
		"local t while true do t = {t} end":                                noMemory,
		"local t = {} while true do t[#t + 1] = 1 end":                     noMemory,
		"local t = {('x'):rep(1e6)} t[2], t[3] = t, t return t":            noMemory,
		"return {pcall(string.rep, 'x', 1e9)}":                             "*2\r\n$-1\r\n$17\r\n" + noMemory,
		"for i = 1, 100 do local s = ('x'):rep(1e6) end return 7":          ":7\r\n",
		"local function f() coroutine.wrap(f)() end f()":                   "C stack overflow",
		"local function f() return 1 + f() end return f()":                 "user_script:1: stack overflow",
		"return ('a'):rep(3e5):find(('a?'):rep(3e5))":                      "user_script:1: pattern too complex",
		"local a = 1 return a" + strings.Repeat("+a", 99_999):              ":100000\r\n",
		"local t = {} t.t = t return #t" + strings.Repeat(".t", 100_000):   ":0\r\n",
		"local a return a" + strings.Repeat(" or a", 100_000) + " or 'ok'": "ok",
	} {
		if got := eval(answer{Script: script, Protocol: 2}, &strictHost{polls: 1 << 20}); !strings.Contains(got, want) {
			t.Errorf("%.100s\n got %.200q\nwant %q", script, got, want)
		}
	}
}

// A run leaves nothing behind for the next.
func TestRunsAreRepeatable(t *testing.T) {
	p, err := NewLua().Compile("KEYS[1] = 'changed' table.insert(ARGV, 'x') return {KEYS[1], #ARGV, math.random(1000000)}")
	if err != nil {
		t.Fatal(err)
	}
	in := Input{Name: "x", Protocol: 2, Keys: lists([]string{"k"}), Seed: [2]uint64{1, 2}}
	first := string(p.Run(in, &testHost{}).Bytes)
	if again := string(p.Run(in, &testHost{}).Bytes); again != first {
		t.Errorf("first %q, then %q", first, again)
	}
	in.Seed[0]++
	if other := string(p.Run(in, &testHost{}).Bytes); other == first {
		t.Error("another seed gives the same number")
	}
}

// TestNothingIsLeft: scripts share a Lua, and see no trace of each other.
func TestNothingIsLeft(t *testing.T) {
	look := answer{Script: "return {cjson.encode_number_precision(), pcall(loadstring('return left')), #KEYS, redis.call('ping')}", Protocol: 2}
	host := &testHost{replies: map[string]string{"ping": "-ERR no\r\n"}}
	want := eval(look, host)
	for _, script := range []string{
		"cjson.encode_number_precision(3) return 1",
		"pcall(function() left = 1 end) pcall(rawset, _G, 'left', 1) return 1",
		"KEYS[1] = 'left' return 1",
		"return #loadstring('return {}', '=user_script')()",
		"return coroutine.wrap(function() coroutine.yield(1) end)()",
	} {
		for range 2 {
			if got := eval(answer{Script: script, Protocol: 2}, host); got != ":1\r\n" && got != ":0\r\n" {
				t.Errorf("%s: %q", script, got)
			}
			if got := eval(look, host); got != want {
				t.Errorf("after %s\n got %q\nwant %q", script, got, want)
			}
		}
	}
	if !strings.Contains(want, "ERR no script: ") || !strings.Contains(want, "@user_script:1") {
		t.Errorf("the look answers %q", want)
	}
}

// The reply for a table that contains itself ends where it does in Redis 8.6.3.
func TestEndlessReply(t *testing.T) {
	for script, levels := range map[string]int{
		"local t = {} t[1] = t return t":                7995,
		"local t = {1, 2} t[3] = t return t":            7995,
		"local t = {} t.map = {} t.map[1] = t return t": 2665,
		"local t = {} t.set = {} t.set[t] = 1 return t": 2665,
	} {
		got := eval(answer{Script: script, Protocol: 2}, &testHost{})
		if n := strings.Count(got, "*"); n != levels || !strings.HasSuffix(got, "-ERR reached lua stack limit\r\n") {
			t.Errorf("%s: %d levels, want %d", script, n, levels)
		}
	}
}

func FuzzScript(f *testing.F) {
	for _, s := range []string{
		"return redis.call('get', KEYS[1])", "local t = {} for k, v in pairs({a = 1}) do t[#t + 1] = k .. v end return t",
		"return {string.gsub('hello', '(l)(.)', '%2%1')}", "return pcall(error, {err = 'x'})", "return coroutine.wrap(function() coroutine.yield(1) end)()",
		"return string.format('%5.2f %q', 1.5, 'x')", "--[[ x ]] return [==[ y ]==]", "return loadstring('return ' .. 1)()",
	} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, text string) {
		p, err := NewLua().Compile(text)
		if err != nil {
			if !strings.HasPrefix(err.Error(), "user_script:") {
				t.Errorf("%q: %v", text, err)
			}
			return
		}
		r := p.Run(Input{Name: "x", Protocol: 3}, &strictHost{polls: 20})
		if strings.Contains(string(r.Bytes), "-ERR reached lua stack limit") {
			return // deeper than replies are read
		}
		if _, n, err := resp.Parse(r.Bytes); err != nil || n != len(r.Bytes) {
			t.Errorf("%q answers %q: %v", text, r.Bytes, err)
		}
	})
}

func BenchmarkScript(b *testing.B) {
	h := &testHost{replies: map[string]string{"ping": "+PONG\r\n"}}
	for name, text := range map[string]string{
		"empty": "return 1",
		"call":  "return redis.call('ping')",
		"loop":  "local n, t = 0, {} for i = 1, 1e5 do local k = i % 16 + 1 t[k] = (t[k] or 0) + 1 n = n + math.floor(i / 2) * t[k] end return n",
		"fib":   "local function f(n) if n < 2 then return n end return f(n - 1) + f(n - 2) end return f(22)",
		"table": "local t, n = {}, 0 for i = 1, 1e4 do t[#t + 1] = {id = i, name = 'k' .. i} end for _, v in ipairs(t) do n = n + #v.name end return n",
	} {
		p, err := NewLua().Compile(text)
		if err != nil {
			b.Fatal(err)
		}
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				p.Run(Input{Name: "x", Protocol: 2}, h)
			}
		})
	}
}
