package config

import (
	"fmt"
	"strings"

	"github.com/slotdiff/slotdiff/wire/resp"
)

// LineError is a configuration error and the line that caused it.
type LineError struct {
	Line   int // 1-based; 0 if no single line is at fault
	Text   string
	Reason string
}

// Error is the text that redis-server prints (config.c:loadServerConfigFromString).
func (e *LineError) Error() string {
	var b strings.Builder
	if e.Line > 0 {
		fmt.Fprintf(&b, "Reading the configuration file, at line %d\n>>> '%s'\n", e.Line, e.Text)
	}
	b.WriteString(e.Reason)
	return b.String()
}

// ignored lists the deprecated directives that are accepted and have no effect.
var ignored = map[string]bool{
	"list-max-ziplist-entries": true, "list-max-ziplist-value": true,
	"lua-replicate-commands": true, "io-threads-do-reads": true,
}

// bom is the byte order mark that some editors write.
const bom = "\ufeff"

// Load parses a configuration file, with the command-line directives appended. include reads included files; nil rejects include
// directives. An error is a *LineError.
func (c *Config) Load(text string, include func(path string) (string, error)) error {
	if err := c.loadLines(text, include); err != nil {
		return err
	}
	if c.Bool("cluster-enabled") && c.Text("replicaof") != "" {
		return &LineError{Reason: "replicaof directive not allowed in cluster mode"}
	}
	if c.BusProtectionUnmet() {
		return &LineError{Reason: "cluster-bus-port-protected-mode is enabled but tls-cluster is disabled, so the cluster bus has no authentication. " +
			"slotnode has no TLS: keep the bus port from untrusted hosts, and set 'cluster-bus-port-protected-mode no'"}
	}
	return nil
}

// BusProtectionUnmet reports whether cluster-bus-port-protected-mode asks for an authenticated bus, and the bus is not. Mirrors
// config.c:clusterBusPortProtectionUnmet.
func (c *Config) BusProtectionUnmet() bool {
	return c.Bool("cluster-enabled") && c.Bool("cluster-bus-port-protected-mode") && !c.Bool("tls-cluster")
}

// loadLines is [Config.Load] without the checks of the whole, which a later line may still satisfy.
func (c *Config) loadLines(text string, include func(path string) (string, error)) error {
	for i, line := range strings.Split(strings.TrimPrefix(text, bom), "\n") {
		line = strings.Trim(line, " \t\r\n")
		if line == "" || line[0] == '#' {
			continue
		}
		if reason := c.loadLine(line, include); reason != "" {
			return &LineError{i + 1, line, reason}
		}
	}
	return nil
}

func (c *Config) loadLine(line string, include func(string) (string, error)) (reason string) {
	argv, ok := splitArgs(line)
	if !ok {
		return "Unbalanced quotes in configuration line"
	}
	if len(argv) == 0 {
		return ""
	}
	name := lower(argv[0])
	d := byName[name]
	if d == nil {
		switch {
		case ignored[name] && len(argv) == 2:
			return ""
		case name == "rename-command" && len(argv) == 3:
			return c.rename(argv[1], argv[2])
		case name == "user" && len(argv) >= 2:
			return c.addUser(argv[1:])
		case name == "include" && len(argv) == 2 && include != nil:
			text, err := include(argv[1])
			if err == nil {
				err = c.loadLines(text, include)
			}
			if err != nil {
				return err.Error()
			}
			return ""
		case name == "loadmodule" && len(argv) == 2 && argv[1] == "./slotdiff.so": // see command.replicateAsIs
			c.module = true
			return ""
		case len(argv) < 2:
			return "Bad directive or wrong number of arguments"
		}
		return "Bad directive or wrong number of arguments: '" + argv[0] + "' is not known"
	}
	args := argv[1:]
	if d.is("m") && len(args) == 1 && args[0] != "" {
		if args, ok = splitArgs(args[0]); !ok {
			return "Unbalanced quotes in configuration line"
		}
	}
	v, reason := d.parse(args, c.values[d], true)
	if reason != "" {
		return reason
	}
	if d.Name == "save" && c.touched["save"] && v != "" && c.values[d] != "" {
		v = c.values[d] + " " + v // several save lines add up
	}
	c.touched[d.Name] = true
	c.put(d, v)
	return ""
}

// CommandLine converts "--name value ..." arguments to configuration lines. Mirrors server.c:main: "--" starts a new directive only if the
// previous one has an argument.
func CommandLine(args []string) string {
	var b strings.Builder
	complete := true // the last directive has an argument
	for i, a := range args {
		if !complete || !strings.HasPrefix(a, "--") {
			b.WriteString(quote(a) + " ")
			complete = true
			continue
		}
		if b.Len() > 0 {
			b.WriteByte('\n')
		}
		b.WriteString(a[2:] + " ")
		words, _ := splitArgs(a)
		complete = len(words) != 1
		next := i+1 < len(args)
		if !complete && strings.EqualFold(a, "--save") && (!next || strings.HasPrefix(args[i+1], "--")) {
			b.WriteString(`""`)
			complete = next
		}
	}
	return b.String()
}

// quote writes s so that splitArgs reads it back (sds.c:sdscatrepr).
func quote(s string) string {
	var b strings.Builder
	b.WriteByte('"')
	for _, c := range []byte(s) {
		switch {
		case c == '\\' || c == '"':
			b.WriteByte('\\')
			b.WriteByte(c)
		case c < ' ' || c > '~':
			fmt.Fprintf(&b, `\x%02x`, c)
		default:
			b.WriteByte(c)
		}
	}
	return b.String() + `"`
}

func splitArgs(line string) ([]string, bool) {
	words, ok := resp.SplitArgs([]byte(line))
	out := make([]string, len(words))
	for i, w := range words {
		out[i] = string(w)
	}
	return out, ok
}
