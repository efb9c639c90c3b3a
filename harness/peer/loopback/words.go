package loopback

import (
	"bytes"
	"cmp"
	"fmt"
	"strings"

	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// hosts maps each command that makes a server dial to the index of its host argument.
var hosts = map[string]int{"cluster meet": 2, "migrate": 1, "replicaof": 1, "slaveof": 1, "failover to": 2, "replconf ip-address": 2}

// directives are the settings whose first word is an address that a server dials, dials from, or announces.
var directives = map[string]bool{
	"cluster-announce-ip": true, "replica-announce-ip": true, "slave-announce-ip": true, "bind-source-addr": true,
	"replicaof": true, "slaveof": true,
}

// scripts are the commands that run or store a script.
var scripts = map[string]bool{
	"eval": true, "eval_ro": true, "evalsha": true, "evalsha_ro": true, "fcall": true, "fcall_ro": true, "script": true, "function": true,
}

// Command returns an error for a command that makes a server dial or announce a forbidden address, or use a forbidden path.
func (g Guard) Command(args ...string) error {
	if len(args) == 0 {
		return nil
	}
	if err := g.command(args); err != nil {
		return err
	}
	return g.Ports(args...)
}

// command is [Guard.Command] without the check of ports. args is not empty.
func (g Guard) command(args []string) error {
	name, sub := lower(args[0]), ""
	if len(args) > 1 && Inspects([]byte(name)) {
		sub = lower(args[1])
	}
	switch {
	case name == "config" && sub == "set":
		for i := 2; i+1 < len(args); i += 2 {
			if err := g.Directive(args[i], args[i+1]); err != nil {
				return err
			}
		}
		return nil
	case name == "module" && strings.HasPrefix(sub, "load") && len(args) > 2:
		return checkModule(args[2])
	case name == "debug" && sub == "replicate": // the replicas and the append-only file get the rest as a command
		return g.Command(args[2:]...)
	case scripts[name]:
		return g.script(args[1:])
	}
	at, dials := hosts[name]
	if !dials {
		name += " " + sub
		at, dials = hosts[name]
	}
	if !dials || at >= len(args) || name == "replicaof" && lower(args[at]) == "no" || name == "slaveof" && lower(args[at]) == "no" {
		return nil
	}
	if name == "cluster meet" && misspelled(args[at]) {
		return nil
	}
	return g.check(strings.ToUpper(name), []byte(args[at]))
}

// misspelled reports whether host is a malformed loopback address, such as "127.0.0.256" or "[::1]". Redis does not resolve the host of
// CLUSTER MEET, and a server that does finds nothing, because no domain is numeric.
func misspelled(host string) bool {
	core := strings.Trim(host, "[]: ")
	return core == "1" && strings.Contains(host, "::1") || strings.HasPrefix(core, "127.") && strings.Trim(core, "0123456789.") == ""
}

// Inspects reports whether [Guard.Command] inspects the arguments of a command other than a script. It does not allocate, so it suits
// streams of millions of commands.
func Inspects(name []byte) bool {
	switch len(name) {
	case 5:
		return bytes.EqualFold(name, []byte("debug"))
	case 6:
		return bytes.EqualFold(name, []byte("config")) || bytes.EqualFold(name, []byte("module"))
	case 7:
		return bytes.EqualFold(name, []byte("cluster")) || bytes.EqualFold(name, []byte("migrate")) ||
			bytes.EqualFold(name, []byte("slaveof"))
	case 8:
		return bytes.EqualFold(name, []byte("failover")) || bytes.EqualFold(name, []byte("replconf"))
	case 9:
		return bytes.EqualFold(name, []byte("replicaof"))
	}
	return false
}

// Directive is [Guard.Command] for a setting, whether in a command, in a file or on a server's command line.
func (g Guard) Directive(name, value string) error {
	name = lower(name)
	if !directives[name] {
		return checkSetting(name, value)
	}
	host, _, _ := strings.Cut(strings.Trim(value, `"'`), " ")
	return g.check(name, []byte(host))
}

// line is [Guard.Directive] for a line of redis.conf, in which the name and the value may have quotes and escapes.
func (g Guard) line(name, value string) error {
	if err := g.Directive(name, value); err != nil && directives[lower(name)] {
		return err
	}
	args := split([]byte(name + " " + value))
	switch {
	case len(args) < 2: // the server does not start, or the value is empty
		return nil
	case lower(args[0]) == "rename-command" && len(args) > 2:
		return checkRename(lower(args[1]), args[2])
	}
	for _, word := range args[2:] {
		if err := checkValue(lower(args[0]), word); err != nil {
			return err
		}
	}
	return cmp.Or(g.Directive(args[0], args[1]), g.ports(lower(args[0]), args...))
}

// split splits a line as a server does. It returns nil if the quotes do not match.
func split(line []byte) (args []string) {
	words, _ := resp.SplitArgs(line)
	for _, w := range words {
		args = append(args, string(w))
	}
	return args
}

// lower normalizes a word as a server compares it: case-insensitively, and up to the first NUL.
func lower(word string) string {
	word, _, _ = strings.Cut(word, "\x00")
	return strings.ToLower(word)
}

// dialing matches the words in a script that are followed by a host, and captures the host if it is a string literal.
var dialing = lazyre.New(`(?i)["'](meet|migrate|replicaof|slaveof|[a-z-]+-announce-ip|bind-source-addr)["']\s*,\s*(?:"([^"]*)"|'([^']*)'|\S)`)

// setting matches the start of a call of CONFIG SET or MODULE LOAD in a script, and captures the rest of the call.
var setting = lazyre.New(`(?i)["'](config|module)["']\s*,\s*["'](set|load|loadex)["']([^)]*)`)

// literal matches one argument of a call, and captures it if it is a plain string.
var literal = lazyre.New(`,\s*(?:"([^"\\]*)"\s*|'([^'\\]*)'\s*|)([^,]*)`)

// computed stands for an argument that a script computes. It could be a path, so no directive may have it.
const computed = "/(computed at run time)"

// settings checks the calls of CONFIG SET and MODULE LOAD in a script for paths.
func settings(text string) error {
	for _, m := range setting.FindAllStringSubmatch(text, -1) {
		args := []string{m[1], m[2]}
		for _, arg := range literal.FindAllStringSubmatch(m[3], -1) {
			if arg[3] != "" {
				args = append(args, computed)
			} else {
				args = append(args, arg[1]+arg[2])
			}
		}
		if err := OnlyPaths().Command(args...); err != nil {
			return fmt.Errorf("script: %w", err)
		}
	}
	return nil
}

// calling matches a call whose command name is not a literal.
var calling = lazyre.New(`call\s*\(\s*[^"'\s]`)

// script checks the calls of a script, which is one of args. If it can call a command that its arguments name, they are checked as
// commands.
func (g Guard) script(args []string) error {
	for i, text := range args {
		if err := settings(text); err != nil {
			return err
		}
		for _, m := range dialing.FindAllStringSubmatch(text, -1) {
			where := "script: " + strings.ToUpper(m[1])
			if !g.isolated && !strings.HasSuffix(m[0], `"`) && !strings.HasSuffix(m[0], `'`) {
				return fmt.Errorf("%s: the host is computed at run time; write it as a string literal, so that slotdiff can check it",
					where)
			}
			if err := g.check(where, []byte(m[2]+m[3])); err != nil {
				return err
			}
		}
		if !calling.MatchString(text) {
			continue
		}
		for j := i + 1; j < len(args); j++ {
			if err := g.Command(args[j:]...); err != nil {
				return err
			}
		}
	}
	return nil
}
