package cmdgen

import (
	"math/rand/v2"
	"slices"
)

// Directive is a setting that episodes vary with CONFIG SET.
type Directive struct {
	Name string
	// oneIn sets how often it is changed: in one of oneIn episodes, on average.
	oneIn  int
	Values []string
	// Defaults holds each side's own value. It is set by the probe.
	Defaults [2]string
}

// NotifyDirective turns keyspace notifications on.
const NotifyDirective = "notify-keyspace-events"

// Directives lists what may be drawn. The encoding limits are small enough for the values of a stream to cross them. Key misses are
// not among the event classes, because the harness's own queries cause them.
var Directives = []Directive{
	{Name: "hash-max-listpack-entries", oneIn: 4, Values: []string{"0", "1", "2", "4"}},
	{Name: "hash-max-listpack-value", oneIn: 4, Values: []string{"0", "1", "2", "200"}},
	{Name: "set-max-intset-entries", oneIn: 4, Values: []string{"0", "1", "2", "4"}},
	{Name: "set-max-listpack-entries", oneIn: 4, Values: []string{"0", "1", "2", "4"}},
	{Name: "set-max-listpack-value", oneIn: 4, Values: []string{"0", "1", "2", "200"}},
	{Name: "zset-max-listpack-entries", oneIn: 4, Values: []string{"0", "1", "2", "4"}},
	{Name: "zset-max-listpack-value", oneIn: 4, Values: []string{"0", "1", "2", "200"}},
	{Name: "list-max-listpack-size", oneIn: 3, Values: []string{"1", "2", "4", "-1"}},
	{Name: "list-compress-depth", oneIn: 4, Values: []string{"1", "2"}},
	{Name: "stream-node-max-entries", oneIn: 3, Values: []string{"1", "2", "4"}},
	{Name: "stream-node-max-bytes", oneIn: 6, Values: []string{"1", "100"}},
	{Name: "hll-sparse-max-bytes", oneIn: 4, Values: []string{"0", "24"}},
	{Name: "appendonly", oneIn: 8, Values: []string{"yes"}},
	{Name: NotifyDirective, oneIn: 4, Values: []string{"KEA", "EAn", "KAnoc", "Eg$l", "Kshzt"}},
}

// DrawConfig returns the settings of an episode. Each directive has a random source of its own, so a target that lacks one gets the
// same values for the others.
func DrawConfig(seed uint64, accepted []Directive) (config [][2]string) {
	for _, d := range accepted {
		index := slices.IndexFunc(Directives, func(o Directive) bool { return o.Name == d.Name })
		if r := rand.New(rand.NewPCG(seed, uint64(100+index))); r.IntN(d.oneIn) == 0 {
			config = append(config, [2]string{d.Name, pick(r, d.Values)})
		}
	}
	return config
}

// Setting returns the value that an episode has drawn for a directive.
func (t *Topology) Setting(name string) (value string, drawn bool) {
	for _, d := range t.Config {
		if d[0] == name {
			return d[1], true
		}
	}
	return "", false
}

// Notifies reports whether keyspace notifications are on. ConnEvents then receives them.
func (t *Topology) Notifies() bool {
	_, drawn := t.Setting(NotifyDirective)
	return drawn
}

// SubscribeCommands set ConnEvents up. It speaks RESP3, so that a case shows the events before the reply to a PING.
var SubscribeCommands = [][]string{{"HELLO", "3"}, {"PSUBSCRIBE", "__key*"}}
