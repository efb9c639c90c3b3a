// Package config defines the redis.conf directives (names, kinds, limits and defaults), parses configuration files and
// command lines, and implements CONFIG GET and SET. Values are stored as the text that CONFIG GET shows.
//
// It does no I/O and applies nothing: the caller of Set puts the changed directives into effect.
package config

import (
	_ "embed"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/node/command/glob"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
)

// directives is the table for Redis 8.6.10, taken from config.c:static_configs and the built-in modules. Each line has: name, alias or "-",
// kind, flags (i immutable, h hidden, m multiple arguments, o slotnode only, p protected, s sensitive, v volatile), limits (numbers) or
// choices (enums), default.
//
//go:embed directives.txt
var directives string

// Directive describes one setting. It is immutable.
type Directive struct {
	Name, Alias string
	kind        string
	flags       string
	limits      []string // enum choices, or the two bounds of a number
	Default     string
}

func (d *Directive) is(flag string) bool { return strings.Contains(d.flags, flag) }

var byName, all = func() (map[string]*Directive, []*Directive) {
	m := map[string]*Directive{}
	var list []*Directive
	for line := range strings.SplitSeq(strings.TrimSuffix(directives, "\n")+own, "\n") {
		f := strings.Split(line, "\t")
		if len(f) != 6 {
			panic("node/command/config: bad line " + line)
		}
		d := &Directive{Name: f[0], kind: f[2], flags: f[3], limits: strings.Fields(f[4]), Default: f[5]}
		m[d.Name] = d
		if f[1] != "-" {
			d.Alias = f[1]
			m[d.Alias] = d
		}
		list = append(list, d)
	}
	return m, list
}()

// Config is a set of values. The zero Config is not usable; use New.
type Config struct {
	values  map[*Directive]string
	changes uint64          // incremented whenever a value is set
	touched map[string]bool // directives set by a file or the command line
	module  bool            // loadmodule named slotdiff's test module
	users   [][]string      // the arguments of each "user" line
	renamed *Renamed

	watchers []func()

	userLines []string // the "user" lines for Rewrite; nil keeps the existing ones
	writeAll  bool     // Rewrite adds defaults, too
}

// Users returns the arguments of each "user" line.
func (c *Config) Users() [][]string { return c.users }

// TestModule reports whether loadmodule named slotdiff's test module, the only one supported.
func (c *Config) TestModule() bool { return c.module }

// New returns the defaults.
func New() *Config {
	c := &Config{values: make(map[*Directive]string, len(all)), touched: map[string]bool{}, changes: 1}
	for _, d := range all {
		c.values[d] = d.Default
	}
	return c
}

// Text returns a value. It panics on an unknown directive.
func (c *Config) Text(name string) string { return c.values[must(name)] }

// Bool returns a yes/no value.
func (c *Config) Bool(name string) bool { return c.Text(name) == "yes" }

// Int returns a numeric value. An unsigned value above math.MaxInt64 is clamped.
func (c *Config) Int(name string) int64 {
	n, err := strconv.ParseInt(c.Text(name), 10, 64)
	if err != nil && !errors.Is(err, strconv.ErrRange) {
		panic(fmt.Sprintf("node/command/config: %s is no number: %v", name, err))
	}
	return n
}

// Force sets a value without validation. It is for values that the node derives itself (the absolute dir, one database in cluster mode).
func (c *Config) Force(name, value string) { c.put(must(name), value) }

func (c *Config) put(d *Directive, value string) {
	c.values[d] = value
	c.changes++
	for _, changed := range c.watchers {
		changed()
	}
}

// Watch calls changed now, and again whenever a value has been set.
func (c *Config) Watch(changed func()) {
	c.watchers = append(c.watchers, changed)
	changed()
}

// Changes returns a counter that grows whenever a value is set, so that callers can cache values.
func (c *Config) Changes() uint64 { return c.changes }

func must(name string) *Directive {
	d := byName[name]
	if d == nil {
		panic("node/command/config: no directive " + name)
	}
	return d
}

// Entry is one name and value of CONFIG GET.
type Entry struct{ Name, Value string }

// Get implements CONFIG GET. It returns each match once, under the name or alias that matched. An exact name keeps the caller's spelling.
// Mirrors config.c:configGetCommand, but uses table order instead of hash order.
func (c *Config) Get(patterns ...string) []Entry {
	var out []Entry
	seen := map[string]bool{}
	add := func(name string, d *Directive) {
		if !seen[lower(name)] {
			seen[lower(name)] = true
			out = append(out, Entry{name, d.shown(c.values[d])})
		}
	}
	for _, p := range patterns {
		if !strings.ContainsAny(p, "[*?") {
			if d := byName[lower(p)]; d != nil && !d.is("o") {
				add(p, d)
			}
			continue
		}
		p = cstr.String(p)
		for _, d := range all {
			if d.is("h") || d.is("o") {
				continue
			}
			if glob.Match(p, d.Name, true) {
				add(d.Name, d)
			}
			if d.Alias != "" && glob.Match(p, d.Alias, true) {
				add(d.Alias, d)
			}
		}
	}
	return out
}

// Set implements CONFIG SET for name, value pairs, atomically. It returns an error text without the error code, or "". Once all values are
// valid, it calls apply with the names (never aliases) that changed. If apply rejects a directive, everything is rolled back. Mirrors
// config.c:configSetCommand.
func (c *Config) Set(pairs []string, protectedOK bool, apply func(changed []string) (name, reason string)) (errText string) {
	ds := make([]*Directive, 0, len(pairs)/2)
	var names []string
	for i := 0; i < len(pairs); i += 2 {
		d := byName[lower(pairs[i])]
		switch {
		case d == nil || d.is("o"):
			return fmt.Sprintf("Unknown option or number of arguments for CONFIG SET - '%s'", cstr.String(pairs[i]))
		case d.is("i"):
			return failed(pairs[i], "can't set immutable config")
		case d.is("p") && !protectedOK:
			return failed(pairs[i], "can't set protected config")
		case slices.Contains(names, lower(pairs[i])): // a name and its alias are not duplicates
			return failed(pairs[i], "duplicate parameter")
		}
		ds, names = append(ds, d), append(names, lower(pairs[i]))
	}
	old := make([]string, len(ds))
	for i, d := range ds {
		old[i] = c.values[d]
	}
	restore := func() {
		for i, d := range ds {
			c.put(d, old[i])
		}
	}
	var changed []string
	for i, d := range ds {
		args := []string{pairs[2*i+1]}
		if d.is("m") {
			args = strings.Split(args[0], " ") // quotes are not interpreted here
		}
		v, err := d.parse(args, c.values[d], false)
		if err != "" {
			restore()
			return failed(lower(pairs[2*i]), err)
		}
		if v != c.values[d] {
			c.put(d, v)
			changed = append(changed, d.Name)
		}
	}
	if name, reason := apply(changed); name != "" {
		restore()
		if i := slices.Index(changed, name); i > 0 {
			apply(changed[:i]) // reapply the old values
		}
		return failed(name, reason)
	}
	return ""
}

// lower converts ASCII letters to lower case.
func lower(s string) string {
	return strings.Map(func(r rune) rune {
		if 'A' <= r && r <= 'Z' {
			r += 'a' - 'A'
		}
		return r
	}, s)
}

func failed(name, reason string) string {
	t := fmt.Sprintf("CONFIG SET failed (possibly related to argument '%s')", name)
	if reason != "" {
		t += " - " + reason
	}
	return t
}
