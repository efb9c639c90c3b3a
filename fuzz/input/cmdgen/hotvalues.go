package cmdgen

import (
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/input/trace"
)

// Library has the functions that calls name.
const Library = "#!lua name=l\nredis.register_function('f', function(keys) return redis.pcall('INCR', keys[1]) end)\n" +
	"redis.register_function{function_name='g', flags={'no-writes'}, callback=function(keys) return redis.pcall('TYPE', keys[1]) end}"

var hotScripts = []string{
	"return 1", "return redis.call('DEL', KEYS[1])", "redis.setresp(3) return redis.pcall('HGETALL', KEYS[1])", "error({})",
	"#!lua flags=no-writes,allow-stale\nreturn redis.call('TYPE', KEYS[1])", "return {KEYS, ARGV, {err=ARGV[1]}, {map={a=1}}, {double=1}}",
}

// hotWords has the values of arguments by their names.
var hotWords = map[string][]string{
	"username": {"default", "u1", "u1", "u2"}, "password": {"a"}, "function-code": {Library}, "library-name": {"l"},
	"section": {"clients", "everything", "keyspace", "replication"}, "category": {"write"}, "parameter": {"maxmemory*"},
	"metric": {"key-count", "cpu-usec", "network-bytes-out"}, "type": {"string", "hash", "stream"}, "event": {"command", "fork"},
	"replicationid": {"?"}, "task-id": {trace.Reply.Of("CLUSTER")}, "capability": {"redirect"}, "numranges": {"1"},
	"numlocal": {"0", "0", "1"}, "numreplicas": {"0", "1", "1", "2"},
	"longitude": {"0", "13.4", "13.5", "180", "-180"}, "latitude": {"0", "38.1", "38.2", "85.05112878"},
}

// limits are the integers at which arithmetic overflows.
var limits = []string{
	"2147483647", "2147483648", "4294967296", "-2147483649", "4611686018427387904", "9223372036854775807", "9223372036854775806",
	"-9223372036854775807", "-9223372036854775808", "1000",
}

// IsExtreme reports whether a word that [Hot] has drawn is a number, or a stream id, at which arithmetic may overflow.
func IsExtreme(word string) bool {
	digits := strings.TrimLeft(word, "-+#")
	return digits == "inf" || strings.HasPrefix(digits, "1e") ||
		len(digits) >= len("2147483647") && strings.Trim(digits, "0123456789-") == "" && !strings.HasPrefix(digits, "4102444") // the year 2100
}

func (h *Hot) oneOf(words ...string) string { return pick(h.Rand, words) }

// usually returns one of the words, or now and then an odd one.
func (h *Hot) usually(odd []string, words ...string) string {
	if !h.mayDial && h.Chance(h.Odd) {
		words = odd
	}
	return pick(h.Rand, words)
}

// value returns the value of an argument, by its name and else by its use. Older servers write names in other ways.
func (h *Hot) value(a *arg) string {
	switch name := strings.TrimPrefix(strings.ReplaceAll(strings.ToLower(a.name), "_", "-"), "not-"); {
	case name == "host" || name == "hostname" || name == "ip":
		return trace.Host
	case strings.HasSuffix(name, "bus-port"):
		return trace.BusPort.Of(pick(h.Rand, h.Nodes))
	case name == "port":
		return trace.Port.Of(pick(h.Rand, h.Nodes))
	case strings.HasSuffix(name, "addr") || name == "ip:port":
		return trace.Addr.Of(pick(h.Rand, h.Nodes))
	case h.mayDial && address.MatchString(name):
		return anyValue
	case name == "client-id":
		return trace.ClientID.Of(pick(h.Rand, h.Conns))
	case name == "key" || strings.HasSuffix(name, "channel") || name == "prefix":
		return h.Key("")
	case name == "rule":
		return h.rule()
	case name == "serialized-value":
		return trace.Reply.Of(map[bool]string{true: "DUMP", false: "FUNCTION"}[h.command.Keyed])
	case name == "value" && h.command.Name == "setbit":
		return h.oneOf("0", "1")
	case hotWords[name] != nil:
		return pick(h.Rand, hotWords[name])
	default:
		return h.valueFor(useOf(a.kind, name, h.command.group), a)
	}
}

func (h *Hot) valueFor(u use, a *arg) string {
	switch u {
	case useCount:
		h.announced = h.count()
		return strconv.Itoa(h.announced)
	case useIndex, useBig:
		mayBeSize := !h.command.Keyed && h.command.group != "generic" || strings.Contains(h.command.Name, "rand") || h.command.group == "module"
		if mayBeSize {
			return h.oneOf("0", "1", "1", "2", "5", "-1", "-5", "100") // the size of the reply or of an allocation may grow with the value
		}
		if strings.Contains(a.name, "count") || strings.Contains(a.name, "limit") { // few commands take a negative one
			return h.usually(append([]string{"0", "0", "-1", "-1", "-2"}, limits...), "1", "1", "2", "3", "10")
		}
		return h.usually(limits, "0", "1", "1", "2", "3", "10", "-1", "-2")
	case useBit:
		return h.oneOf("0", "1")
	case useBits:
		return h.usually([]string{"-1", "70000", "4294967296", "9223372036854775807", "#1", "#1152921504606846976"}, "0", "1", "7", "16", "100")
	case useDuration, useUnixTime, useTimeout:
		return h.time(u, a)
	case useCursor, useIdle:
		return h.usually(limits, "0", "0", "0", "1", "20")
	case useSlot:
		return strconv.Itoa(trace.HotSlot)
	case useScore:
		return h.usually([]string{"inf", "-inf", "1e308", "-1e308", "-0", "1e-320", "9007199254740993"}, "0", "1", "1", "2.5", "-1", "50")
	case useBound:
		if strings.Contains(h.command.Name, "lex") || a.kind == kindString && h.Chance(0.15) {
			return h.oneOf("-", "+", "[a", "(b", "[c")
		}
		return h.usually(limits, "0", "0", "1", "-1", "-1", "(1", "5", "-inf", "+inf")
	case useEncoding:
		return h.oneOf("u8", "i5", "i64", "u63")
	case useProtocol:
		return h.oneOf("2", "3")
	case useScript:
		return pick(h.Rand, hotScripts)
	case useDigest:
		return string(digestOf([]byte(pick(h.Rand, hotScripts))))
	case useFunction:
		return h.oneOf("f", "g")
	case useNode:
		return trace.NodeID.Of(pick(h.Rand, h.Nodes))
	case usePattern:
		return h.oneOf("*", h.Tag+"*", "#", h.Tag+pick(h.Rand, h.Groups)+"*", h.Tag+pick(h.Rand, h.Groups)+"*->a")
	case useCommand:
		return string(pick(h.Rand, h.Commands).Words[0])
	case useDB:
		return h.usually([]string{"1"}, "0")
	case useHash:
		return h.usually([]string{"x"}, trace.Reply.Of("DIGEST"), "0123456789abcdef")
	case useStreamID:
		return h.streamID(a)
	case useMember:
		return h.oneOf("g", "g", "g", "h")
	}
	if hints := h.Hints[h.command.Name]; hints != nil && h.Chance(0.7) {
		return pick(h.Rand, hints)
	} else if h.mayDial {
		return anyValue
	}
	return h.word()
}

// time returns a time that has passed, ends within an episode, or lasts for days.
func (h *Hot) time(u use, a *arg) string {
	name := h.command.Name
	blocks := h.command.Blocks || strings.HasPrefix(name, "wait")
	switch {
	case u == useUnixTime && strings.Contains(a.name, "milli"):
		return h.usually(limits, "1", trace.Millis.Of(3), trace.Millis.Of(30), "4102444800000", "4102444900000")
	case u == useUnixTime:
		return h.usually(limits, "1", trace.Seconds.Of(1), "4102444800", "4102444900")
	case blocks && h.Forever && h.Chance(0.5):
		return "0"
	case u == useTimeout && a.kind == kindDouble:
		return h.oneOf("0.001", "0.02")
	case u == useTimeout || blocks || !h.command.Keyed:
		return h.oneOf("1", "5", "20")
	}
	return h.usually(limits, "0", "1", "1", "15", "500000000", "600000000")
}

func (h *Hot) streamID(a *arg) string {
	odd := []string{"18446744073709551615-18446744073709551615", "1-18446744073709551615", "(1-1", "-", "+", "$", ">", "0-0"}
	id := strconv.Itoa(1+h.IntN(6)) + "-0"
	switch name := h.command.Name; {
	case name == "xreadgroup":
		return h.usually(odd, ">", ">", ">", "0", id)
	case name == "xread":
		return h.usually(odd, "$", "$", "+", "0", id)
	case a.name == "threshold":
		return h.usually(limits, "0", "1", "2", "5")
	case a.name == "start":
		return h.usually(odd, "-", "0", id)
	case a.name == "end":
		return h.usually(odd, "+", id)
	}
	return h.usually(odd, id, id, id, "0", trace.Reply.Of("XADD"))
}

// rule returns a rule of ACL SETUSER. The default user keeps what slotdiff and the other nodes need to connect.
func (h *Hot) rule() string {
	if c := pick(h.Rand, h.Commands); c.Keyed && h.Chance(0.2) {
		return "-" + c.Name
	}
	if len(h.words) > 2 && h.words[2] != "default" && h.Chance(0.4) {
		return h.oneOf("on", "off", "nopass", ">a", "reset", "-@all", "clearselectors", "(+@read ~*)", "(+@all &* %W~*)", "+select|0", "%~", "(")
	}
	return h.oneOf("~*", "&*", "+@all", "resetkeys", "resetchannels", "-@write", "-@blocking", "%R~*", "~"+h.Tag+"*", "&"+h.Key(""))
}

// word returns a value, a member or a field. Those of a long call differ from each other.
func (h *Hot) word() string {
	if h.repetition > 3 {
		return strconv.Itoa(h.repetition)
	}
	if h.Chance(h.Large) {
		if size := pick(h.Rand, []int{130, 300, 5000, 9000, 17000, 33000, 70000, 300000}); size <= h.Budget {
			h.Budget -= size
			return trace.Bytes.Of(size)
		}
	}
	return h.usually([]string{"", trace.Bytes.Of(70), "9223372036854775807", "-9223372036854775808", "1.5", "a\x00b", "a\r\nb", "a b"}, "a", "b", "c", "0", "1")
}
