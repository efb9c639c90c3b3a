// Package draw generates the traces of `slotdiff fuzz swarm` from seeds.
//
// Each trace has only a few of the commands, directives, connection modes and events that a server offers. That is swarm testing (Groce and others,
// 2012): features interact more often when the others, which would undo their effects, are left out.
//
// Invariant: a trace depends only on its seed, the menu and, unless the menu is seeded, the coverage that the menu has learned.
package draw

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/fuzz/swarm/drive"
	"github.com/slotdiff/slotdiff/fuzz/swarm/reach"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/step/matrix"
	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// Offer is what the servers of a campaign were found to allow.
type Offer struct {
	Target *drive.Server
	// Reference is the other of two builds, or nil. What only Target has is then drawn more often, and some clusters have both.
	Reference *drive.Server
	Shapes    [][]trace.Role
	// Starts are the results of [Starts] with which the target starts.
	Starts [][][2]string
	TLS    bool
	Clocks Clocks
	// Seeded makes a trace depend on its seed alone. Compared is set if both builds run the virtual-time traces.
	Seeded, Compared bool
}

// Usual returns the directives that every cluster starts with.
func (o *Offer) Usual() [][2]string { return o.start("aclfile") }

func (o *Offer) start(first string) [][2]string {
	if i := slices.IndexFunc(o.Starts, func(directives [][2]string) bool { return directives[0][0] == first }); i >= 0 {
		return o.Starts[i]
	}
	return nil
}

// Menu holds the commands, directives and events that traces are drawn from. It is safe for concurrent use.
type Menu struct {
	Offer
	// own is for clusters of the target, and common for mixed ones.
	own, common *tables
	events      []*event
	ledger      *reach.Ledger
	named       favorites
	// LeftOut has a sentence for each kind of input that the target does not allow.
	LeftOut []string
}

// tables are the commands and directives of a menu, in a fixed order.
type tables struct {
	byName map[string]cmdgen.Drawable
	// all has every command, and tokens the token of each.
	all    []cmdgen.Drawable
	tokens []string
	// families has the commands by their group or their container. data names the families that have their own key type, and rest the others.
	families   map[string][]cmdgen.Drawable
	data, rest []string
	reshaping  []cmdgen.Drawable
	directives []directive
	// newCommands and newDirectives are those that the reference lacks, or has with other options or another default.
	newCommands   []cmdgen.Drawable
	newDirectives []directive
}

type directive struct {
	name   string
	values []string
}

// NewMenu builds the menu from what the servers support.
func NewMenu(o Offer) *Menu {
	m := &Menu{Offer: o, own: tablesOf(o.Target, o.Reference, true)}
	if o.Reference != nil {
		m.common = tablesOf(o.Reference, o.Target, false)
	}
	shapes := o.Shapes
	if slices.ContainsFunc(shapes, func(shape []trace.Role) bool { return slices.Contains(shape, trace.Spare) }) {
		shapes = append(slices.Clip(shapes), trace.ThreeShards)
	}
	var lacking []string
	for _, e := range events() {
		switch {
		case e.virtual && o.Clocks == OnlyReal: // already reported by the line that says virtual time is left out
		case e.damages && o.Target.Catalog.DamagedPayloads == nil: // with a reference, the sheets of the matrix have them
		case e.allowedBy(o.Target) && slices.ContainsFunc(shapes, e.fits):
			m.events = append(m.events, e)
		default:
			lacking = append(lacking, e.name)
		}
	}
	m.ledger = reach.NewLedger(m.Tokens())
	if lacking != nil {
		m.LeftOut = append(m.LeftOut, "events that need a node or a command which the target lacks: "+strings.Join(lacking, ", "))
	}
	if m.own.directives == nil {
		m.LeftOut = append(m.LeftOut, "directives, because the target lists none that CONFIG SET may change")
	}
	return m
}

// HasData reports whether there are commands on keys, without which no trace can be drawn.
func (m *Menu) HasData() bool { return m.own.data != nil }

// Tokens returns the coverage tokens of the commands and events that are drawn.
func (m *Menu) Tokens() []string {
	tokens := slices.Clone(m.own.tokens)
	for _, v := range m.events {
		tokens = append(tokens, reach.EventToken(v.name))
	}
	return tokens
}

// Learn records an episode's coverage, so that later episodes are biased toward what is still uncovered. It returns the episode's coverage tokens.
func (m *Menu) Learn(e *reach.Episode) []string { return m.ledger.Add(e) }

// staged matches the commands that only events and directives send, and those that always answer the same.
var staged = lazyre.New(`^(multi|exec|discard|shutdown|config\|set|command)$|\|help$`)

// tablesOf returns the tables of s. Commands and directives that are missing or different in other are marked as new if withNew is set, and otherwise
// left out. other may be nil.
func tablesOf(s, other *drive.Server, withNew bool) *tables {
	t := &tables{byName: map[string]cmdgen.Drawable{}, families: map[string][]cmdgen.Drawable{}}
	for _, name := range slices.Sorted(maps.Keys(s.Catalog.ByName)) {
		c := s.Catalog.ByName[name]
		isNew := other != nil && (!other.Has(name) || !slices.Equal(c.Keywords(), other.Catalog.ByName[name].Keywords()))
		if !isDrawn(s, c) || isNew && !withNew {
			continue
		}
		if t.add(c.Drawable()); isNew {
			t.newCommands = append(t.newCommands, t.byName[name])
		}
	}
	for _, name := range slices.Sorted(maps.Keys(s.Directives)) {
		own := s.Directives[name]
		d := directive{name, valuesOf(name, own)}
		isNew := other != nil && (other.Directives[name].Default != own.Default || !slices.Equal(other.Directives[name].Others, own.Others))
		settable := d.values != nil && !s.Lacks.Has(feature.Config)
		if !settable || isNew && !withNew {
			continue
		}
		if t.directives = append(t.directives, d); isNew {
			t.newDirectives = append(t.newDirectives, d)
		}
	}
	return t
}

func isDrawn(s *drive.Server, c *cmdgen.Command) bool {
	return c.Held() == "" && !staged.MatchString(c.Name) && !lacksFeatureOf(s, c)
}

func lacksFeatureOf(s *drive.Server, c *cmdgen.Command) bool {
	first, second, _ := strings.Cut(c.MaskName(), " ")
	return feature.OfCommand(first, second)&s.Lacks != 0
}

func (t *tables) add(c cmdgen.Drawable) {
	t.byName[c.Name] = c
	t.all, t.tokens = append(t.all, c), append(t.tokens, reach.CommandToken(c.Command))
	if c.Reshapes() && !c.Keyed {
		t.reshaping = append(t.reshaping, c)
		return
	}
	family, list := c.Group(), &t.rest
	if container, _, _ := strings.Cut(c.Name, "|"); container == "acl" || container == "client" {
		family = container
	} else if family == "" || !cmdgen.IsGeneral(family) {
		list = &t.data
	}
	if t.families[family] == nil {
		*list = append(*list, family)
	}
	t.families[family] = append(t.families[family], c)
}

// chosenValues are for the directives whose defaults say nothing about their useful values.
var chosenValues = map[string][]string{
	"notify-keyspace-events": {"KEA", "KEAmn"}, "save": {"1 1"}, "maxmemory": {"1", "3000000", "5000000", "100000000"},
	"maxmemory-clients": {"1", "300000", "100000000"}, "hz": {"100"}, "repl-backlog-size": {"16384", "100000"},
	"client-output-buffer-limit": {"normal 20000 0 0 pubsub 20000 0 0", "slave 20000 0 0"}, "client-query-buffer-limit": {"1048576"},
	"list-max-listpack-size": {"-1", "1", "2", "5"}, "shutdown-timeout": {"0"},
}

var (
	// undrawn matches aliases, and the directives that only make a node slow, or end it on purpose.
	undrawn = lazyre.New(`ziplist|slave|^lua-time|^(crash|log|syslog|enable|protected)|bulk-len|sync-delay|propagation-error|defrag|^tcp-|panic|always-active|per-io-thread`)
	// costs matches the numeric directives whose value costs a node time or memory.
	costs = lazyre.New(`delay|samples|batch|lookahead`)
)

// affordableCost is the largest bound of such a directive that is drawn. With a larger value, a node looks hung.
const affordableCost = 1024

// valuesOf returns what CONFIG SET may give a directive, or nil. That includes the smallest and the largest value that the server takes.
func valuesOf(name string, d drive.Directive) []string {
	values := usualValuesOf(name, d)
	if values == nil {
		return nil
	}
	bounds := d.Bounds
	if bounds == nil && d.Others == nil && chosenValues[name] == nil {
		bounds = []string{"2147483647", "9223372036854775807"}
	}
	for _, bound := range bounds {
		if n, _ := strconv.ParseInt(bound, 10, 64); n <= affordableCost || !costs.MatchString(name) { // n is clamped
			values = append(slices.Clip(values), bound)
		}
	}
	return values
}

func usualValuesOf(name string, d drive.Directive) []string {
	_, notNumber := strconv.ParseInt(d.Default, 10, 64)
	switch {
	case chosenValues[name] != nil:
		return chosenValues[name]
	case d.AtStart || undrawn.MatchString(name):
		return nil
	case d.Others != nil:
		return d.Others
	case notNumber != nil || matrix.Directive(name).Held != "":
		return nil
	case costs.MatchString(name):
		return []string{"0", "1", "5", "50"}
	}
	return []string{"0", "0", "1", "1", "2", "5", "100"}
}

// Starts returns the sets of directives that traces would start a server with.
func Starts(s *drive.Server) [][][2]string {
	threads := [][2]string{{"io-threads", "2"}}
	out := [][][2]string{{{"aclfile", trace.ACLFile}}, {{"appendonly", "yes"}}}
	var others [][2]string
	for _, name := range slices.Sorted(maps.Keys(s.Directives)) {
		switch d := s.Directives[name]; {
		case !d.AtStart:
		case strings.HasPrefix(name, "io-threads-") && d.Default == "no":
			threads = append(threads, [2]string{name, "yes"})
		case d.Others != nil && name != "io-threads" && !undrawn.MatchString(name):
			others = append(others, [2]string{name, d.Others[0]})
		}
	}
	if out = append(out, threads); others != nil {
		out = append(out, others)
	}
	return out
}
