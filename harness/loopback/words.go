package loopback

import (
	"bytes"
	"fmt"
	"strings"

	"github.com/slotdiff/slotdiff/internal/base/lazyre"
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

// Command returns an error for a command that makes a server dial or announce a forbidden address.
func (g Guard) Command(args ...string) error {
	if len(args) == 0 || g.isolated {
		return nil
	}
	name := lower(args[0])
	switch {
	case name == "config" && len(args) > 3 && lower(args[1]) == "set":
		for i := 2; i+1 < len(args); i += 2 {
			if err := g.Directive(args[i], args[i+1]); err != nil {
				return err
			}
		}
		return nil
	case scripts[name]:
		return g.script(args[1:])
	}
	at, dials := hosts[name]
	if !dials && len(args) > 1 {
		name += " " + lower(args[1])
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

// MayDial reports whether [Guard.Command] inspects the arguments of a command other than a script. It does not allocate, so it suits
// streams of millions of commands.
func MayDial(name []byte) bool {
	switch len(name) {
	case 6:
		return bytes.EqualFold(name, []byte("config"))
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
		return nil
	}
	host, _, _ := strings.Cut(strings.Trim(value, `"'`), " ")
	return g.check(name, []byte(host))
}

// lower normalizes a word as a server compares it: case-insensitively, and up to the first NUL.
func lower(word string) string {
	word, _, _ = strings.Cut(word, "\x00")
	return strings.ToLower(word)
}

// dialing matches the words in a script that are followed by a host, and captures the host if it is a string literal.
var dialing = lazyre.New(`(?i)["'](meet|migrate|replicaof|slaveof|[a-z-]+-announce-ip|bind-source-addr)["']\s*,\s*(?:"([^"]*)"|'([^']*)'|\S)`)

// calling matches a call whose command name is not a literal.
var calling = lazyre.New(`call\s*\(\s*[^"'\s]`)

// script checks the calls of a script, which is one of args. If it can call a command that its arguments name, they are checked as
// commands.
func (g Guard) script(args []string) error {
	for i, text := range args {
		for _, m := range dialing.FindAllStringSubmatch(text, -1) {
			where := "script: " + strings.ToUpper(m[1])
			if !strings.HasSuffix(m[0], `"`) && !strings.HasSuffix(m[0], `'`) {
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
