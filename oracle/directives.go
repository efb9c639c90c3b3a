package oracle

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
)

// Defaults returns the directives that every cluster node gets, in the order in which they are written. NodeSpec.Directives override those
// of the same name. The driver adds bind, port, dir and the like itself.
//
// knows reports whether the server accepts a directive, since a server does not start with an unknown one. If knows is nil, all are
// included.
func Defaults(knows func(directive string) bool) [][2]string {
	all := [][2]string{
		{"cluster-enabled", "yes"},
		{"cluster-config-file", "nodes.conf"},
		{"daemonize", "no"},
		{"loglevel", "notice"},
		{"save", ""},
		{"appendonly", "no"},
		// A latency spike on the machine must not appear in a transcript.
		{"latency-monitor-threshold", "0"},
		{"slowlog-log-slower-than", "-1"},
		{"crash-memcheck-enabled", "no"},
		{"set-proc-title", "no"},
		{"always-show-logo", "no"},
		{"enable-debug-command", "yes"},
		{"enable-protected-configs", "yes"},
		// Redis after 8.6 requires TLS on the bus unless this is off. Redis 8.6 does not have the directive.
		{"cluster-bus-port-protected-mode", "no"},
	}
	return slices.DeleteFunc(all, func(d [2]string) bool { return knows != nil && !knows(d[0]) })
}

// ConfText returns a configuration file: base, then extra. A directive in extra overrides all those of the same name in base. Names are
// compared case-insensitively.
func ConfText(base, extra [][2]string) string {
	displaced := map[string]bool{}
	for _, d := range extra {
		displaced[strings.ToLower(d[0])] = true
	}
	var b strings.Builder
	line := func(d [2]string) {
		v := cmp.Or(d[1], `""`)
		b.WriteString(d[0] + " " + v + "\n")
	}
	for _, d := range base {
		if !displaced[strings.ToLower(d[0])] {
			line(d)
		}
	}
	for _, d := range extra {
		line(d)
	}
	return b.String()
}

// owned lists the directives that only a driver may set, because it uses them to find its node.
var owned = map[string]bool{
	"dir": true, "logfile": true, "daemonize": true, "unixsocket": true, "include": true, "pidfile": true,
}

// FreePort is a value of cluster-port that stands for a port that the driver reserves.
const FreePort = "free"

// CheckDirectives rejects directives that only a driver may set, text that would span lines, and addresses and ports that would move the
// server: it must listen on loopback where the driver expects it, or not at all.
func CheckDirectives(ds [][2]string) error {
	for _, d := range ds {
		name := strings.ToLower(d[0])
		switch {
		case owned[name]:
			return fmt.Errorf("directive %s: set by the driver, not by a case; remove it", d[0])
		case d[0] == "" || strings.ContainsAny(d[0], " \t\r\n\v\f\x00\"'") || strings.ContainsAny(d[1], "\r\n"):
			return fmt.Errorf("directive %q %q: want a name without spaces or quotes, and a single-line value", d[0], d[1])
		case name == "bind":
			if err := checkBind(d[1]); err != nil {
				return fmt.Errorf("directive bind: %w", err)
			}
		case name == "port" && !refusedPort(d[1]) && !bindsNothing(ds):
			return fmt.Errorf("directive port %s: set by the driver; a case may give only an invalid port or another node's", d[1])
		case name == "cluster-port" && d[1] != FreePort && !refusedPort(d[1]):
			return fmt.Errorf("directive cluster-port %s: want %s, an invalid port or another node's", d[1], FreePort)
		}
	}
	return nil
}

// bindsNothing reports whether directives leave a server without an address, so that it opens no port.
func bindsNothing(ds [][2]string) bool {
	for _, d := range slices.Backward(ds) {
		if strings.EqualFold(d[0], "bind") {
			return d[1] == ""
		}
	}
	return false
}

// SetsPlace reports whether directives choose where a node listens. If so, retrying a failed start on another port would not help.
func SetsPlace(ds [][2]string) bool {
	return slices.ContainsFunc(ds, func(d [2]string) bool {
		name := strings.ToLower(d[0])
		return name == "port" || name == "bind" || name == "cluster-port" && d[1] != FreePort
	})
}

// refusedPort reports whether a server will fail to listen on a port: it is invalid, leaves no room for a bus port, or was given to another
// node by AcquirePort.
func refusedPort(s string) bool {
	n, err := strconv.Atoi(s)
	return err != nil || n <= 0 || n > 65535-BusOffset || n >= PortMin && n <= PortMax+BusOffset
}

// checkBind requires loopback addresses, the first of which must be the one that the driver connects to. To let cases test a failed start,
// it also allows no address at all, and those of 192.0.2.0/24, which no machine has.
func checkBind(value string) error {
	words := strings.Fields(strings.Trim(value, `"`))
	for i, w := range words {
		addr, err := netip.ParseAddr(strings.TrimPrefix(w, "-"))
		switch {
		case err != nil:
			return fmt.Errorf("%q is not an IP address", w)
		case !addr.IsLoopback() && !netip.MustParsePrefix("192.0.2.0/24").Contains(addr):
			return fmt.Errorf("%s is not on loopback", w)
		case i == 0 && addr.IsLoopback() && addr != netip.AddrFrom4([4]byte{127, 0, 0, 1}):
			return fmt.Errorf("%s: want 127.0.0.1 first, because slotdiff connects to that address", w)
		}
	}
	return nil
}

// PlaceBus returns directives with a reserved port in place of FreePort. spare is that port, or nil; the caller releases it with the node.
func PlaceBus(ds [][2]string) (placed [][2]string, spare *Port, err error) {
	i := slices.IndexFunc(ds, func(d [2]string) bool { return strings.EqualFold(d[0], "cluster-port") && d[1] == FreePort })
	if i < 0 {
		return ds, nil, nil
	}
	if spare, err = AcquirePort(); err != nil {
		return nil, nil, err
	}
	placed = slices.Clone(ds)
	placed[i][1] = strconv.Itoa(int(spare.Client()))
	return placed, spare, nil
}

// QuoteConf quotes any string as one argument in redis.conf.
func QuoteConf(s string) string {
	var b strings.Builder
	b.WriteByte('"')
	for i := range len(s) {
		switch c := s[i]; {
		case c == '"' || c == '\\':
			b.WriteByte('\\')
			b.WriteByte(c)
		case c < ' ' || c >= 0x7f:
			fmt.Fprintf(&b, `\x%02x`, c)
		default:
			b.WriteByte(c)
		}
	}
	b.WriteByte('"')
	return b.String()
}
