package acl

import (
	"maps"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/node/command/glob"
	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// selector is one set of permissions. A command may run if a single selector of the user allows all of it.
type selector struct {
	all       bool                    // every command is allowed, so no lookup is needed
	future    bool                    // the default for commands that are not in the map
	commands  map[*table.Command]bool // true if allowed
	firstArgs map[*table.Command][]string
	rules     []string // the command rules since +@all or -@all, for display

	allKeys     bool
	keys        []keyPattern
	allChannels bool
	channels    []string
}

// keyPattern allows keys that match, for reading, writing or both.
type keyPattern struct {
	pattern     string
	read, write bool
}

func newSelector(allChannels bool) *selector {
	return &selector{commands: map[*table.Command]bool{}, firstArgs: map[*table.Command][]string{}, allChannels: allChannels}
}

func (s *selector) clone() *selector {
	c := *s
	c.commands, c.firstArgs, c.rules = maps.Clone(s.commands), maps.Clone(s.firstArgs), slices.Clone(s.rules)
	c.keys, c.channels = slices.Clone(s.keys), slices.Clone(s.channels)
	for cmd, args := range c.firstArgs {
		c.firstArgs[cmd] = slices.Clone(args)
	}
	return &c
}

// parseSelector reads rules in parentheses. Mirrors acl.c:aclCreateSelectorFromOpSet.
func parseSelector(text string, allChannels bool) (*selector, Fault) {
	s := newSelector(allChannels)
	words, _ := resp.SplitArgs([]byte(text[1 : len(text)-1])) // with unbalanced quotes there are no rules, as in Redis
	for _, w := range words {
		if wrong := s.apply(string(w)); wrong != "" {
			return nil, wrong
		}
	}
	return s, ""
}

// apply changes the selector by one rule. Mirrors acl.c:ACLSetSelector.
func (s *selector) apply(rule string) Fault {
	switch table.Option([]byte(rule)) {
	case "allkeys", "~*":
		s.allKeys, s.keys = true, nil
		return ""
	case "resetkeys":
		s.allKeys, s.keys = false, nil
		return ""
	case "allchannels", "&*":
		s.allChannels, s.channels = true, nil
		return ""
	case "resetchannels":
		s.allChannels, s.channels = false, nil
		return ""
	case "allcommands", "+@all":
		s.setAll(true)
		return ""
	case "nocommands", "-@all":
		s.setAll(false)
		return ""
	}
	if rule == "" {
		return badSyntax
	}
	switch rule[0] {
	case '~', '%':
		return s.applyKeys(rule)
	case '&':
		return s.applyChannel(rule[1:])
	case '+', '-':
		name := cstr.String(rule[1:])
		if strings.HasPrefix(name, "@") {
			return s.applyCategory(name, rule[0] == '+')
		}
		return s.applyCommand(name, rule[0] == '+')
	}
	return badSyntax
}

func (s *selector) setAll(allow bool) {
	s.all, s.future, s.rules = allow, allow, nil
	clear(s.commands)
	clear(s.firstArgs)
}

func (s *selector) applyKeys(rule string) Fault {
	if s.allKeys {
		return afterAllKeys
	}
	p := keyPattern{read: true, write: true, pattern: rule[1:]}
	if rule[0] == '%' {
		flags, pattern, _ := strings.Cut(rule[1:], "~")
		flags = strings.ToUpper(flags)
		p = keyPattern{read: strings.Contains(flags, "R"), write: strings.Contains(flags, "W"), pattern: pattern}
		if flags == "" || strings.Trim(flags, "RW") != "" || strings.Count(flags, "R") > 1 || strings.Count(flags, "W") > 1 {
			return badSyntax
		}
	}
	if HasSpaces(p.pattern) {
		return badSyntax
	}
	for i := range s.keys {
		if k := &s.keys[i]; k.pattern == p.pattern {
			k.read, k.write = k.read || p.read, k.write || p.write
			return ""
		}
	}
	s.keys = append(s.keys, p)
	return ""
}

func (s *selector) applyChannel(pattern string) Fault {
	if s.allChannels {
		return afterAllChannels
	}
	if HasSpaces(pattern) {
		return badSyntax
	}
	if !slices.Contains(s.channels, pattern) {
		s.channels = append(s.channels, pattern)
	}
	return ""
}

func (s *selector) applyCategory(name string, allow bool) Fault {
	name = table.Option([]byte(name))
	if !slices.Contains(table.Categories(), name) {
		return unknown
	}
	s.note(name, allow)
	var walk func(cmds []*table.Command)
	walk = func(cmds []*table.Command) {
		for _, c := range cmds {
			if slices.Contains(c.Categories, name) {
				s.set(c, allow)
			}
			walk(c.SubCommands())
		}
	}
	walk(table.All())
	return ""
}

func (s *selector) applyCommand(name string, allow bool) Fault {
	name = table.Option([]byte(name))
	i := strings.LastIndexByte(name, '|')
	if i < 0 || !allow {
		c := table.LookupName(name)
		if c == nil {
			return unknown
		}
		s.set(c, allow)
		s.note(c.Name, allow)
		return ""
	}
	c, arg := table.LookupName(name[:i]), name[i+1:]
	switch {
	case c == nil:
		return unknown
	case c.Parent != nil:
		return firstArgOfSub
	case arg == "":
		return badSyntax
	case !c.Container():
		if !slices.Contains(s.firstArgs[c], arg) {
			s.firstArgs[c] = append(s.firstArgs[c], arg)
		}
	default:
		sub := table.LookupName(name)
		if sub == nil {
			return unknown
		}
		s.set(sub, true)
	}
	s.note(name, true)
	return ""
}

// set allows or forbids a command with all its subcommands. Mirrors acl.c:ACLChangeSelectorPerm.
func (s *selector) set(c *table.Command, allow bool) {
	s.all = s.all && allow
	delete(s.firstArgs, c)
	s.commands[c] = allow
	for _, sub := range c.SubCommands() {
		s.commands[sub] = allow
	}
}

// note records a rule for a command or category, replacing earlier rules for it and its subcommands. Mirrors acl.c:ACLUpdateCommandRules.
func (s *selector) note(name string, allow bool) {
	s.rules = slices.DeleteFunc(s.rules, func(r string) bool { return r[1:] == name || strings.HasPrefix(r[1:], name+"|") })
	sign := "-"
	if allow {
		sign = "+"
	}
	s.rules = append(s.rules, sign+name)
}

func (s *selector) allows(c *table.Command) bool {
	if allowed, said := s.commands[c]; said {
		return allowed
	}
	return s.future
}

// check returns Allowed, or why the selector denies the command and the index of the offending argument. Mirrors acl.c:ACLSelectorCheckCmd.
func (s *selector) check(cmd *table.Command, argv [][]byte) (Reason, int) {
	if !s.all && !cmd.Has(table.NoAuth) && !s.allows(cmd) {
		if len(argv) < 2 || !slices.ContainsFunc(s.firstArgs[cmd], func(a string) bool { return table.IsOption(argv[1], a) }) {
			return DeniedCommand, 0
		}
	}
	if !s.allKeys && cmd.HasKeys() {
		for _, k := range cmd.Keys(argv, nil) {
			if !s.mayUse(string(argv[k.Pos]), k.Flags) {
				return DeniedKey, k.Pos
			}
		}
	}
	if !s.allChannels {
		names, pattern := cmd.Channels(argv)
		for i, n := range names {
			if !AllowsChannel(s.channels, string(n), pattern) {
				return DeniedChannel, 1 + i
			}
		}
	}
	return Allowed, 0
}

// mayUse mirrors acl.c:ACLSelectorCheckKey.
func (s *selector) mayUse(key string, flags table.KeyFlag) bool {
	read := flags&table.KeyAccess != 0
	write := flags&(table.KeyInsert|table.KeyDelete|table.KeyUpdate) != 0
	return slices.ContainsFunc(s.keys, func(p keyPattern) bool {
		return (!read || p.read) && (!write || p.write) && glob.Match(p.pattern, key, false)
	})
}

// AllowsChannel reports whether one of the patterns allows a channel. If name is itself a pattern, it must match literally. Mirrors
// acl.c:ACLCheckChannelAgainstList.
func AllowsChannel(patterns []string, name string, isPattern bool) bool {
	return slices.ContainsFunc(patterns, func(p string) bool {
		if isPattern {
			return p == name
		}
		return glob.Match(p, name, false)
	})
}

// commandRules, keyRules and channelRules format the selector for ACL GETUSER.

func (s *selector) commandRules() string {
	base := "-@all"
	if s.future {
		base = "+@all"
	}
	return strings.Join(append([]string{base}, s.rules...), " ")
}

func (s *selector) keyRules() string {
	if s.allKeys {
		return "~*"
	}
	var out []string
	for _, k := range s.keys {
		kind := "~"
		if !k.write {
			kind = "%R~"
		} else if !k.read {
			kind = "%W~"
		}
		out = append(out, kind+k.pattern)
	}
	return strings.Join(out, " ")
}

func (s *selector) channelRules() string {
	if s.allChannels {
		return "&*"
	}
	var out []string
	for _, c := range s.channels {
		out = append(out, "&"+c)
	}
	return strings.Join(out, " ")
}

// describe mirrors acl.c:ACLDescribeSelector.
func (s *selector) describe() string {
	var out []string
	if k := s.keyRules(); k != "" {
		out = append(out, k)
	}
	if !s.allChannels {
		out = append(out, "resetchannels")
	}
	if c := s.channelRules(); c != "" {
		out = append(out, c)
	}
	return strings.Join(append(out, s.commandRules()), " ")
}
