package loopback

import (
	"bytes"
	"fmt"
	"regexp"
	"strings"
)

// hosts maps the commands that make a server dial to the place of the host among their words.
var hosts = map[string]int{"cluster meet": 2, "migrate": 1, "replicaof": 1, "slaveof": 1, "failover to": 2, "replconf ip-address": 2}

// directives are those whose first word is an address that a server dials, dials from, or tells others to dial.
var directives = map[string]bool{
	"cluster-announce-ip": true, "replica-announce-ip": true, "slave-announce-ip": true, "bind-source-addr": true,
	"replicaof": true, "slaveof": true,
}

// scripts are the commands that run, or keep, a script.
var scripts = map[string]bool{
	"eval": true, "eval_ro": true, "evalsha": true, "evalsha_ro": true, "fcall": true, "fcall_ro": true, "script": true, "function": true,
}

// Command returns an error for a command that makes a server dial an address which it may not, or tell others to.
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
	if name == "cluster meet" && misspelt(args[at]) {
		return nil
	}
	return g.check(strings.ToUpper(name), []byte(args[at]))
}

// misspelt reports whether host is ::1, or an address in 127.0.0.0/8, with a slip: "127.0.0.256", "[::1]". Redis looks up
// nothing that CLUSTER MEET names, and one that does finds nobody there: no domain is a number.
func misspelt(host string) bool {
	core := strings.Trim(host, "[]: ")
	return core == "1" && strings.Contains(host, "::1") || strings.HasPrefix(core, "127.") && strings.Trim(core, "0123456789.") == ""
}

// MayDial reports whether [Guard.Command] looks at the arguments of a command that is no script. It is for streams of millions, and
// allocates nothing.
func MayDial(name []byte) bool {
	switch len(name) {
	case 6:
		return bytes.EqualFold(name, []byte("config"))
	case 7:
		return bytes.EqualFold(name, []byte("cluster")) || bytes.EqualFold(name, []byte("migrate")) || bytes.EqualFold(name, []byte("slaveof"))
	case 8:
		return bytes.EqualFold(name, []byte("failover")) || bytes.EqualFold(name, []byte("replconf"))
	case 9:
		return bytes.EqualFold(name, []byte("replicaof"))
	}
	return false
}

// Directive is [Guard.Command] of a setting, in a command, a file or on a server's command line.
func (g Guard) Directive(name, value string) error {
	name = lower(name)
	if !directives[name] {
		return nil
	}
	host, _, _ := strings.Cut(strings.Trim(value, `"'`), " ")
	return g.check(name, []byte(host))
}

// lower is a word as a server compares it: without case, up to a NUL.
func lower(word string) string {
	word, _, _ = strings.Cut(word, "\x00")
	return strings.ToLower(word)
}

// dialling finds the words in a script after which a host follows, and the host where it is a string.
var dialling = regexp.MustCompile(`(?i)["'](meet|migrate|replicaof|slaveof|[a-z-]+-announce-ip|bind-source-addr)["']\s*,\s*(?:"([^"]*)"|'([^']*)'|\S)`)

// calling finds a call of a command that the script does not name itself.
var calling = regexp.MustCompile(`call\s*\(\s*[^"'\s]`)

// script reads the calls of a script, which is one of args. Where it calls what its arguments name, they are read as a command.
func (g Guard) script(args []string) error {
	for i, text := range args {
		for _, m := range dialling.FindAllStringSubmatch(text, -1) {
			where := "script: " + strings.ToUpper(m[1])
			if !strings.HasSuffix(m[0], `"`) && !strings.HasSuffix(m[0], `'`) {
				return fmt.Errorf("%s: the host is put together as the script runs: write it as a string, so that it can be seen where a server dials", where)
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
