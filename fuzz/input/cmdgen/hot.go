package cmdgen

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// This file makes the calls of fuzz swarm. Nothing compares their replies, so they may depend on the time and on other clients.

// Hot draws calls on a few keys, with the placeholders of package trace.
type Hot struct {
	*rand.Rand
	// Groups are the command groups of the episode's data commands, and Keys is how many keys each has. If SharedKeys is set, all have the same keys.
	Groups     []string
	Keys       int
	SharedKeys bool
	// Named has the keys of the hot slot that a group uses in the place of new ones. It may be nil.
	Named map[string][]string
	// Tag is the hash tag of the next call's keys.
	Tag string
	// Optional is the probability of an optional argument, Odd that of an extreme value, Large that of a large one, and Damaged that of
	// a call with words missing or repeated.
	Optional, Odd, Large, Damaged float64
	// Many is how often an argument may be repeated, and Budget how many bytes are left for large values and long calls.
	Many, Budget int
	// Forever is set if a client may block without a timeout.
	Forever bool
	// Nodes, Conns and Commands are those that an argument may name.
	Nodes    []trace.Role
	Conns    []string
	Commands []*Command
	// Hints has the words that the help of each command lists.
	Hints map[string][]string

	command *Command
	words   []string
	// mayDial is set if any argument of the command may be an address or a file.
	mayDial bool
	// announced is the count that the next repeated argument must have, or zero. repetition is the repetition index of the current argument.
	announced, repetition int
}

// Group returns the group of COMMAND DOCS, or else the one that Redis gives the command.
func (c *Command) Group() string {
	if recorded := LoadCatalog().ByName[c.Name]; recorded != nil && c.group == "" {
		return recorded.group
	}
	return c.group
}

// Keywords returns the keywords of the command's options.
func (c *Command) Keywords() []string { return tokensOf(c.args) }

// Options returns the keywords that a call can do without, each with the number of words in its option.
func (c *Command) Options() map[string]int {
	lengths := map[string]int{}
	var collect func(args []arg, optional bool)
	collect = func(args []arg, optional bool) {
		for _, a := range args {
			if words := a.leastWords(); (optional || a.optional) && a.token != nil {
				lengths[string(a.token)] = words
			}
			collect(a.kids, (optional || a.optional) && a.kind == kindOneOf)
		}
	}
	collect(c.documented().args, false)
	return lengths
}

// leastWords returns how many words an argument has without its optional parts, and with the first of each choice.
func (a *arg) leastWords() (n int) {
	if a.token != nil {
		n++
	}
	for i, kid := range a.kids {
		if !kid.optional && (a.kind != kindOneOf || i == 0) {
			n += kid.leastWords()
		}
	}
	if a.kind >= kindKey {
		n++
	}
	return n
}

// Held says why fuzz swarm never draws the command, or is empty.
func (c *Command) Held() string {
	switch c.Name {
	case "script|debug":
		return "it stops the server for a debugger"
	case "module|unload":
		return "it changes the table of commands"
	}
	return heldForPairs[c.Name]
}

var (
	// replicates matches the commands that make a node or a connection a replica, or that replace what a node starts from.
	replicates = lazyre.New(`^(p?sync|replconf|replicaof|slaveof|failover|trimslots|config\|rewrite)$`)
	// keepsTopology matches the operator's commands after which a cluster must still converge by itself.
	keepsTopology = lazyre.New(`^cluster\|(failover|saveconfig|flushslot|migration|migrateslots|cancelslotmigrations)$|\|reset$`)
)

// Reshapes reports whether the command may leave a cluster in a state that only an operator can repair. An operator's command that nobody has
// classified is assumed to do so.
func (c *Command) Reshapes() bool {
	if replicates.MatchString(c.Name) || c.Name == "cluster|reset" {
		return true
	}
	suspect := slices.Contains(c.Flags, "admin") && (c.Group() == "cluster" || LoadCatalog().ByName[c.Name] == nil)
	return suspect && !reports.MatchString(c.Name) && !keepsTopology.MatchString(c.Name)
}

// MayDial reports whether an argument of the command is an address, or may be one. The arguments of its calls must then stay in place.
func (c *Command) MayDial() bool { return c.hasUnknownArgs() || namesAddress(c.documented().args) }

// hasUnknownArgs reports whether nothing says what the command does with its arguments.
func (c *Command) hasUnknownArgs() bool {
	return LoadCatalog().ByName[c.Name] == nil && (len(c.args) == 0 || slices.Contains(c.Flags, "admin"))
}

// Drawable is a command that is prepared for [Hot.Call].
type Drawable struct {
	*Command
	mayDial bool
}

// Drawable prepares the command.
func (c *Command) Drawable() Drawable { return Drawable{c.documented(), c.MayDial()} }

// Chance returns true with a probability.
func (h *Hot) Chance(p float64) bool { return h.Float64() < p }

// Call returns a call of a command.
func (h *Hot) Call(c Drawable) []string {
	h.command, h.words, h.mayDial, h.announced, h.repetition = c.Command, Strings(c.Words), c.mayDial, 0, 0
	h.fill(c.args)
	if !h.Chance(h.Damaged) {
		return h.words
	}
	switch at := 1 + h.IntN(len(h.words)); {
	case c.mayDial || h.Chance(0.5):
		return h.words[:at]
	case h.Chance(0.3):
		return append(h.words, h.word())
	}
	h.fill(slices.DeleteFunc(slices.Clone(c.args), func(a arg) bool { return !a.optional })) // options that are given twice
	return h.words
}

func (h *Hot) fill(args []arg) {
	for i := range args {
		a := &args[i]
		requiredByCount := a.multiple && h.announced > 0
		if a.optional && !requiredByCount && !h.Chance(h.Optional) {
			continue
		}
		n, outer := 1, h.repetition
		if a.multiple {
			if n, h.announced = h.announced, 0; n == 0 {
				n = h.count()
			}
		}
		for j := range n {
			if a.token != nil && (j == 0 || a.repeat) {
				h.words = append(h.words, strings.Trim(string(a.token), `"`))
			}
			h.repetition = outer + j
			h.one(a)
		}
		h.repetition = outer
		keysPrecedeList := a.multiple && a.kind == kindKey && i+1 < len(args) && args[i+1].multiple
		if keysPrecedeList && h.command.group != "scripting" {
			h.announced = n // each key has an id or a weight
		}
	}
}

func (h *Hot) count() int {
	const cost = 1000 // a repetition takes about as long as this many bytes of a value
	mustBeShort := h.Many <= 3 || h.Budget < h.Many*cost || h.mayDial
	switch {
	case h.Chance(0.6):
		return 1
	case mustBeShort || h.Chance(0.7):
		return 2 + h.IntN(2)
	}
	h.Budget -= h.Many * cost
	return h.Many
}

func (h *Hot) one(a *arg) {
	switch a.kind {
	case kindToken:
		// A pure token has no value.
	case kindOneOf:
		chosen := pick(h.Rand, a.kids)
		chosen.optional = false
		h.fill([]arg{chosen})
	case kindBlock:
		h.fill(a.kids)
	case kindKey:
		h.words = append(h.words, h.Key(h.command.group))
	default:
		h.words = append(h.words, h.value(a))
	}
}

// IsGeneral reports whether the commands of a group work on keys of any type, or on none.
func IsGeneral(group string) bool {
	return slices.Contains([]string{"", "generic", "connection", "server", "cluster", "scripting", "pubsub", "transactions"}, group)
}

// foreignKeyChance is low because a key that holds another group's type rejects the commands of its own group.
const foreignKeyChance = 0.01

// Key returns a key, usually one for the commands of a group.
func (h *Hot) Key(group string) string {
	if IsGeneral(group) || h.Chance(foreignKeyChance) {
		group = pick(h.Rand, h.Groups)
	}
	if named := h.Named[group]; named != nil && h.Tag == trace.HotTag {
		return pick(h.Rand, named)
	}
	if h.SharedKeys {
		group = "k"
	}
	return h.Tag + group + strconv.Itoa(h.IntN(h.Keys))
}
