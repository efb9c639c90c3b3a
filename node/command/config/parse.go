package config

import (
	"fmt"
	"math"
	"net/netip"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/node/internal/cstr"
)

// parse validates a directive's arguments and returns the value as CONFIG GET shows it, or Redis's error text. old is the current value.
func (d *Directive) parse(args []string, old string, starting bool) (value, errText string) {
	if !d.is("m") && len(args) != 1 {
		return "", "wrong number of arguments"
	}
	switch kind, unsigned := strings.CutSuffix(d.kind, "-unsigned"); kind {
	case "bool":
		switch lower(cstr.String(args[0])) {
		case "yes":
			value = "yes"
		case "no":
			value = "no"
		default:
			return "", "argument must be 'yes' or 'no'"
		}
	case "enum":
		if value, errText = d.parseEnum(args); errText != "" {
			return "", errText
		}
	case "int", "memory", "percent", "octal":
		if value, errText = d.parseNumber(kind, unsigned, args[0]); errText != "" {
			return "", errText
		}
	case "string":
		if value = args[0]; !keepsNUL[d.Name] {
			value = cstr.String(value)
		}
	case "special":
		if value, errText = d.parseSpecial(args, old); errText != "" {
			return "", errText
		}
	}
	if check := checks[d.Name]; check != nil && !(starting && lenient[d.Name]) {
		if errText = check(value); errText != "" {
			return "", errText
		}
	}
	if c, is := clamps[d.Name]; is {
		if n, err := strconv.ParseInt(value, 10, 64); err == nil {
			value = strconv.FormatInt(min(max(n, c[0]), c[1]), 10)
		}
	}
	return value, ""
}

// lenient lists the directives that only CONFIG SET checks, so that a file written for a Redis with more features still loads.
var lenient = map[string]bool{"activedefrag": true}

// clamps are the ranges to which Redis silently clamps values.
var clamps = map[string][2]int64{"hz": {1, 500}, "repl-backlog-size": {16 << 10, math.MaxInt64}}

// parseEnum accepts several words only for directives of flag set type.
func (d *Directive) parseEnum(args []string) (value, errText string) {
	var bits []int
	for _, a := range args {
		i := slices.IndexFunc(d.limits, func(c string) bool { return lower(c) == lower(cstr.String(a)) })
		if i < 0 {
			bits = nil
			break
		}
		bits = append(bits, i)
	}
	if len(bits) == 0 {
		return "", "argument(s) must be one of the following: " + strings.Join(d.limits, ", ")
	}
	slices.Sort(bits)
	var words []string
	for _, i := range slices.Compact(bits) {
		words = append(words, d.limits[i])
	}
	return strings.Join(words, " "), ""
}

// parseNumber mirrors config.c:numericParseString and numericBoundaryCheck.
func (d *Directive) parseNumber(kind string, unsigned bool, s string) (value, errText string) {
	var n int64
	var ok, percent bool
	switch kind {
	case "memory", "percent":
		n, ok = ParseMemory(cstr.String(s))
		if p, isPercent := strings.CutSuffix(s, "%"); !ok && isPercent && kind == "percent" && p != "" {
			n, ok = parseDecimal(p)
			ok, percent = ok && n >= 0, true
		}
	case "octal":
		v, err := strconv.ParseInt(s, 8, 64)
		n, ok = v, err == nil
	default:
		n, ok = parseDecimal(s)
	}
	if !ok {
		switch kind {
		case "percent":
			return "", "argument must be a memory or percent value"
		case "memory":
			return "", "argument must be a memory value"
		case "octal":
			return "", "argument couldn't be parsed as an octal number"
		}
		return "", "argument couldn't be parsed into an integer"
	}
	if unsigned {
		lo, _ := strconv.ParseUint(d.limits[0], 10, 64)
		hi, _ := strconv.ParseUint(d.limits[1], 10, 64)
		if u := uint64(n); u < lo || u > hi {
			verb := "%d"
			if kind == "octal" {
				verb = "%o"
			}
			return "", fmt.Sprintf("argument must be between "+verb+" and "+verb+" inclusive", lo, hi)
		}
		if kind == "octal" {
			return strconv.FormatInt(n, 8), ""
		}
		return strconv.FormatUint(uint64(n), 10), ""
	}
	lo, _ := strconv.ParseInt(d.limits[0], 10, 64)
	hi, _ := strconv.ParseInt(d.limits[1], 10, 64)
	if kind == "percent" && !percent && n < 0 { // a number that overflows reads as a percentage, which Redis stores as a negative one
		n, percent = -max(n, lo-1), true
	}
	if percent {
		if n > -lo {
			return "", fmt.Sprintf("percentage argument must be less or equal to %d", -lo)
		}
		return strconv.FormatInt(n, 10) + "%", ""
	}
	if n < lo || n > hi {
		return "", fmt.Sprintf("argument must be between %d and %d inclusive", lo, hi)
	}
	return strconv.FormatInt(n, 10), ""
}

// parseDecimal is util.c:string2ll: no plus, no leading zero, no space.
func parseDecimal(s string) (int64, bool) {
	n, err := strconv.ParseInt(s, 10, 64)
	return n, err == nil && strconv.FormatInt(n, 10) == s
}

// ParseMemory reads digits and a unit; k is 1000, kb 1024 (util.c:memtoull).
func ParseMemory(s string) (int64, bool) {
	i := 0
	for i < len(s) && '0' <= s[i] && s[i] <= '9' {
		i++
	}
	n, err := strconv.ParseUint("0"+s[:i], 10, 64) // no digits means 0
	mul, ok := map[string]uint64{"": 1, "b": 1, "k": 1000, "kb": 1 << 10, "m": 1e6, "mb": 1 << 20, "g": 1e9, "gb": 1 << 30}[lower(s[i:])]
	if !ok || err != nil && mul != 1 || n > math.MaxUint64/mul { // an overflow without a unit saturates
		return 0, false
	}
	return int64(n * mul), true
}

// keepsNUL lists the string directives that are not truncated at a NUL (config.c: SDS configs, and one check that reads the full length).
var keepsNUL = map[string]bool{"masterauth": true, "requirepass": true, "cluster-announce-human-nodename": true}

// events are the keyspace event classes in the order of notify.c:keyspaceEventsFlagsToString. A stands for g through d.
const events = "g$lshzxetdnoc"

func eventClasses(chars string) string {
	keep := func(of string) string {
		return strings.Map(func(r rune) rune {
			if strings.ContainsRune(chars, r) {
				return r
			}
			return -1
		}, of)
	}
	all, _, _ := strings.Cut(events, "n")
	if strings.Contains(chars, "A") || keep(all) == all {
		return "A" + keep("nocKEm")
	}
	return keep(events + "KEm")
}

// shown returns a value as CONFIG GET and REWRITE show it. With A, Redis omits the event classes n, o and c although they are in effect.
func (d *Directive) shown(v string) string {
	if rest, all := strings.CutPrefix(v, "A"); all && d.Name == "notify-keyspace-events" {
		return "A" + strings.TrimLeft(rest, "noc")
	}
	return v
}

// titleVariables are those of server.c:redisProcTitleGetVariable.
var titleVariables = []string{"title", "listen-addr", "server-mode", "port", "tls-port", "unixsocket", "config-file"}

func signalFlags(v string) string {
	if words := strings.Fields(v); slices.Contains(words, "save") && slices.Contains(words, "nosave") {
		return "shutdown options SAVE and NOSAVE can't be used simultaneously"
	}
	return ""
}

// hostnameCharacters mirrors config.c:isValidHostnameChars.
func hostnameCharacters(v string) string {
	if strings.Trim(lower(v), "abcdefghijklmnopqrstuvwxyz0123456789-.") != "" {
		return "Hostnames may only contain alphanumeric characters, hyphens or dots"
	}
	return ""
}

// checks holds the extra validation of individual directives.
var checks = map[string]func(v string) string{
	"cluster-announce-ip": func(v string) string {
		if a, err := netip.ParseAddr(v); err == nil && a.Zone() == "" {
			return ""
		}
		if len(v) >= 46 { // a packet has that many bytes for it
			return "Hostnames for cluster-announce-ip must be less than 46 characters"
		}
		return hostnameCharacters(v)
	},
	"cluster-announce-hostname": func(v string) string {
		if len(v) >= 256 {
			return "Hostnames must be less than 256 characters"
		}
		return hostnameCharacters(v)
	},
	"cluster-announce-human-nodename": func(v string) string {
		for _, c := range []byte(v) {
			// cluster_legacy.c:isValidAuxChar
			if c <= ' ' || c == 0x7f || strings.IndexByte("!\"#$%&'()*+,:;<=>?@[\\]^{|}~", c) >= 0 {
				return "Announced human node name contained invalid character"
			}
		}
		return ""
	},
	"dbfilename": func(v string) string {
		if v == "" || filepath.Base(v) != v {
			return "dbfilename can't be a path, just a filename"
		}
		return ""
	},
	"appenddirname": func(v string) string {
		if v == "" {
			return "appenddirname can't be empty"
		}
		if filepath.Base(v) != v {
			return "appenddirname can't be a path, just a dirname"
		}
		return ""
	},
	"locale-collate": func(v string) string {
		if !slices.Contains([]string{"", "C", "POSIX", "C.UTF-8", "C.utf8"}, v) { // strings are only compared bytewise
			return "Invalid locale name"
		}
		return ""
	},
	"activedefrag": func(v string) string {
		if v == "yes" { // the reply of Debian's Redis, whose allocator cannot defragment either
			return "Active defragmentation cannot be enabled: it requires a Redis server compiled with a modified Jemalloc like the one shipped by default with the Redis source distribution"
		}
		return ""
	},
	"shutdown-on-sigint":  signalFlags,
	"shutdown-on-sigterm": signalFlags,
	"proc-title-template": func(v string) string {
		for rest := strings.ReplaceAll(v, "{{", ""); ; {
			_, name, open := strings.Cut(rest, "{")
			if !open {
				break
			}
			name, rest, open = strings.Cut(name, "}")
			if !open || !slices.Contains(titleVariables, name) {
				return "template format is invalid or contains unknown variables"
			}
		}
		if strings.TrimSpace(strings.ReplaceAll(v, "{title}", "")) == "" { // the title may be empty
			return "template format is invalid or contains unknown variables"
		}
		return ""
	},
	"appendfilename": func(v string) string {
		if v == "" {
			return "appendfilename can't be empty"
		}
		if filepath.Base(v) != v {
			return "appendfilename can't be a path, just a filename"
		}
		return ""
	},
}
