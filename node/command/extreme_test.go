package command

import (
	goflag "flag"
	"maps"
	"math/rand/v2"
	runtimedebug "runtime/debug"
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/fixtures/commands"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/node/command/config"
	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/wire/resp"
)

var extremeSeeds = goflag.Int("extreme-seeds", 8, "streams that TestExtremeArguments sends by each route")

var (
	extremeNumbers = strings.Fields(`0 0 1 1 1 2 2 3 -1 -1 -2 65536 -2147483649 4611686018427387904
		9223372036854775807 9223372036854775806 -9223372036854775808 -9223372036854775807 18446744073709551615`)
	extremeWords = append(strings.Fields(`f f g g m m c * - + $ > ( [ (1 [m 0-0 1-1 1-* 18446744073709551615-18446744073709551615
		inf -inf nan 1e308 0.5 -0 i64 u63 #1 default 1111111111111111111111111111111111111111`), "", "\x00", "a\r\nb", strings.Repeat("x", 70000))
	// typedKeys makes a key of each type in one slot.
	typedKeys = map[string]string{
		"{b}string": "SET {b}string 12", "{b}list": "RPUSH {b}list m f 1", "{b}set": "SADD {b}set m 1", "{b}zset": "GEOADD {b}zset 1 1 m 2 2 f",
		"{b}hash": "HSETEX {b}hash PX 300 FIELDS 2 f 1 m 2", "{b}stream": "XADD {b}stream * f 1", "{b}hll": "PFADD {b}hll m",
		"{b}none": "XGROUP CREATE {b}stream g 0",
	}
)

// extremeCommand follows the syntax of a random command, with values at the ends of their ranges.
func extremeCommand(r *rand.Rand, names, keys []string) []string {
	pick := func(from []string) string { return from[r.IntN(len(from))] }
	name := pick(names)
	argv := strings.Split(name, "|")
	var add func(a commands.Arg)
	add = func(a commands.Arg) {
		if slices.Contains(a.Flags, "optional") && r.IntN(2) == 0 {
			return
		}
		if a.Token != nil {
			argv = append(argv, *a.Token)
		}
		for more := true; more; more = slices.Contains(a.Flags, "multiple") && r.IntN(3) == 0 {
			switch a.Type {
			case "pure-token":
			case "oneof":
				add(a.Arguments[r.IntN(len(a.Arguments))])
			case "block":
				for _, inner := range a.Arguments {
					add(inner)
				}
			case "key":
				argv = append(argv, pick(keys))
			case "integer", "unix-time":
				argv = append(argv, pick(extremeNumbers))
			default:
				argv = append(argv, pick([][]string{extremeNumbers, extremeWords}[r.IntN(2)]))
			}
		}
	}
	switch name {
	case "config|set":
		return append(argv, allDirectives[r.IntN(len(allDirectives))].Name, pick(slices.Concat(extremeNumbers, []string{"yes", "no", ""})))
	case "debug":
		argv = append(argv, pick(slices.Sorted(maps.Keys(debugCommands))))
		if slices.Contains([]string{"panic", "segfault", "assert", "oom", "stringmatch-test"}, argv[1]) { // these crash or are slow
			return argv[:1]
		}
		for range r.IntN(3) {
			argv = append(argv, pick(slices.Concat(extremeNumbers, keys)))
		}
		return argv
	}
	doc, _ := table.Doc(name)
	for _, a := range doc.Arguments {
		add(a)
	}
	if r.IntN(16) == 0 {
		argv = argv[:1+r.IntN(len(argv))]
	}
	return argv
}

var allDirectives = config.New().Get("*")

// damagedRestore returns a RESTORE of a key's value, with one payload byte changed and no checksum.
func damagedRestore(r *rand.Rand, e *Engine, key string) []string {
	o := e.DB.Held(key)
	if o == nil {
		return strings.Fields(typedKeys[key])
	}
	payload := e.keys.Encoder().AppendDump(nil, o)
	clear(payload[len(payload)-8:])
	payload[r.IntN(len(payload)-10)] += byte(r.IntN(5)-2) << (6 * r.IntN(2))
	return []string{"RESTORE", key, "0", string(payload), "REPLACE"}
}

// No command crashes the node or breaks its statistics, whether it comes from a client, a script, a master or an append-only file.
func TestExtremeArguments(t *testing.T) {
	longtest.Slow(t)
	var names []string
	for _, s := range Supported() {
		names = append(names, s.Name)
	}
	keys := slices.Sorted(maps.Keys(typedKeys))
	routes := map[string]func(r *rig, argv []string){
		"client": func(r *rig, argv []string) {
			if c := r.client("a"); c.Blocked() || c.Closing() || c.Replica() || c.Subscribed() {
				r.e.Disconnect(c)
				delete(r.clients, "a")
			}
			r.e.Execute(r.client("a"), bytesOf(argv))
			if _, err := countReplies([]byte(r.take("a"))); err != nil && !r.client("a").Replica() {
				panic(err)
			}
		},
		"master": func(r *rig, argv []string) { _ = r.e.Apply(resp.AppendCommandStrings(nil, argv...)) }, // an error causes a full resync
		"file":   func(r *rig, argv []string) { _ = r.e.Replay(bytesOf(argv)) },                          // an error refuses the file
	}
	routes["script"] = func(r *rig, argv []string) {
		routes["client"](r, append([]string{"EVAL", "redis.setresp(2 + #ARGV % 2) return redis.pcall(unpack(ARGV))", "0"}, argv...))
	}
	routes["transaction"] = func(r *rig, argv []string) {
		if strings.HasSuffix(argv[0], "subscribe") || slices.Contains(argv, "reply") { // they malform the reply of EXEC, as in Redis
			return
		}
		for _, argv := range [][]string{{"MULTI"}, argv, {"EXEC"}} {
			routes["client"](r, argv)
		}
	}
	for route, send := range routes {
		for seed := range uint64(*extremeSeeds) {
			r, source := newRig(t, "proto-max-bulk-len 9223372036854775807"), rand.New(rand.NewPCG(seed, 0))
			r.e.SetAOF(true)
			var argv []string
			func() {
				defer func() {
					if p := recover(); p != nil {
						t.Errorf("%s, seed %d: %.40q: %.300v\n%s", route, seed, argv, p, runtimedebug.Stack())
					}
				}()
				for i := range 1000 {
					switch key := keys[source.IntN(len(keys))]; i % 8 {
					case 0, 4:
						argv = strings.Fields(typedKeys[key])
					case 1:
						argv = damagedRestore(source, r.e, key)
					default:
						argv = extremeCommand(source, names, keys)
					}
					send(r, argv)
					r.e.BeforeSleep()
					r.advance(5)
					if *r.e.DB.Sizes() != *r.e.DB.CountSizes() {
						panic("the key size histograms are wrong")
					}
				}
			}()
		}
	}
}

// A replica applies its master's writes regardless of its own proto-max-bulk-len.
func TestReplicaIgnoresItsBulkLimit(t *testing.T) {
	r := newRig(t, "proto-max-bulk-len 1mb")
	stream := resp.AppendCommandStrings(resp.AppendCommandStrings(nil, "SETRANGE", "b", "2000000", "x"), "APPEND", "b", "y")
	r.apply(stream)
	r.run(`
		a STRLEN b => :2000002
		a APPEND b z => -ERR string exceeds maximum allowed size (proto-max-bulk-len)`)
}

// A bulk length announced by a master allocates no more memory than a client's may.
func TestAnnouncedLengthIsNotAllocated(t *testing.T) {
	r := newRig(t)
	for _, part := range []string{"*3\r\n$3\r\nSET\r\n$1\r\nb\r\n$900000000000000\r\n", "x"} {
		r.apply([]byte(part))
	}
	if got := r.e.upstream.Unread(); got != 39 {
		t.Errorf("%d bytes wait, want 39", got)
	}
}

func TestReplyLargerThanTheMachine(t *testing.T) {
	newRig(t).run(`
		a SADD b ` + strings.Repeat("x", 1<<20) + ` => :1
		a SRANDMEMBER b -1048576 => -ERR Insufficient memory, the command needs 1.00T at once`)
}

// The limits for replies of other servers do not apply to what a script gets from its own node.
func TestScriptReadsLargeReplies(t *testing.T) {
	newRig(t).run(`
		a SADD b m => :1
		a EVAL "return #redis.call('SRANDMEMBER', KEYS[1], -1048577)" 1 b => :1048577
		a EVAL "return #redis.pcall('XPENDING', KEYS[1] .. string.rep('k', 70000), 'g').err > 70000" 1 {b} => :1`)
}
