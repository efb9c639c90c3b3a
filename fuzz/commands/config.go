package commands

import (
	"fmt"
	"math/rand/v2"
	"slices"

	"github.com/slotdiff/slotdiff/internal/target/feature"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// directive is a setting that episodes vary with CONFIG SET.
type directive struct {
	name string
	// oneIn sets how often it is changed: in one of oneIn episodes, on average.
	oneIn  int
	values []string
	// defaults holds each side's own value. It is set by the probe.
	defaults [2]string
}

const notifyDirective = "notify-keyspace-events"

// directives lists what may be drawn. The encoding limits are small enough for the values of a stream to cross them. Key misses are
// not among the event classes, because the harness's own queries cause them.
var directives = []directive{
	{name: "hash-max-listpack-entries", oneIn: 4, values: []string{"0", "1", "2", "4"}},
	{name: "hash-max-listpack-value", oneIn: 4, values: []string{"0", "1", "2", "200"}},
	{name: "set-max-intset-entries", oneIn: 4, values: []string{"0", "1", "2", "4"}},
	{name: "set-max-listpack-entries", oneIn: 4, values: []string{"0", "1", "2", "4"}},
	{name: "set-max-listpack-value", oneIn: 4, values: []string{"0", "1", "2", "200"}},
	{name: "zset-max-listpack-entries", oneIn: 4, values: []string{"0", "1", "2", "4"}},
	{name: "zset-max-listpack-value", oneIn: 4, values: []string{"0", "1", "2", "200"}},
	{name: "list-max-listpack-size", oneIn: 3, values: []string{"1", "2", "4", "-1"}},
	{name: "list-compress-depth", oneIn: 4, values: []string{"1", "2"}},
	{name: "stream-node-max-entries", oneIn: 3, values: []string{"1", "2", "4"}},
	{name: "stream-node-max-bytes", oneIn: 6, values: []string{"1", "100"}},
	{name: "hll-sparse-max-bytes", oneIn: 4, values: []string{"0", "24"}},
	{name: "appendonly", oneIn: 8, values: []string{"yes"}},
	{name: notifyDirective, oneIn: 4, values: []string{"KEA", "EAn", "KAnoc", "Eg$l", "Kshzt"}},
}

// drawConfig returns the settings of an episode. Each directive has a random source of its own, so a target that lacks one gets the
// same values for the others.
func drawConfig(seed uint64, accepted []directive) (config [][2]string) {
	for _, d := range accepted {
		index := slices.IndexFunc(directives, func(o directive) bool { return o.name == d.name })
		if r := rand.New(rand.NewPCG(seed, uint64(100+index))); r.IntN(d.oneIn) == 0 {
			config = append(config, [2]string{d.name, pick(r, d.values)})
		}
	}
	return config
}

// setting returns the value that an episode has drawn for a directive.
func (t *topology) setting(name string) (value string, drawn bool) {
	for _, d := range t.config {
		if d[0] == name {
			return d[1], true
		}
	}
	return "", false
}

// notifies reports whether keyspace notifications are on. connEvents then receives them.
func (t *topology) notifies() bool {
	_, drawn := t.setting(notifyDirective)
	return drawn
}

// subscribeCommands set connEvents up. It speaks RESP3, so that a case shows the events before the reply to a PING.
var subscribeCommands = [][]string{{"HELLO", "3"}, {"PSUBSCRIBE", "__key*"}}

// configure gives both sides the settings of t, and their defaults for the rest.
func (bed *testbed) configure(t *topology) error {
	for _, s := range bed.sides {
		for _, d := range bed.support.directives {
			want, drawn := t.setting(d.name)
			if have, changed := s.settings[d.name]; have == want && changed == drawn {
				continue
			}
			if delete(s.settings, d.name); !drawn {
				want = d.defaults[s.index]
			} else {
				s.settings[d.name] = want
			}
			if err := s.do("CONFIG", "SET", d.name, want); err != nil {
				return err
			}
		}
		if t.notifies() {
			c, err := s.conn(connEvents)
			if err == nil {
				_, err = c.Pipeline(subscribeCommands...)
			}
			if err != nil {
				return fmt.Errorf("%s: subscribing to keyspace events: %w", s.name, err)
			}
		}
	}
	return nil
}

// probeDirectives keeps the values that both sides accept. It leaves alone servers that slotdiff has not started.
func (bed *testbed) probeDirectives() error {
	sup := bed.support
	if !bed.can(oracle.CapFresh) || sup.lacks.Has(feature.Config) {
		return nil
	}
	for _, d := range directives {
		if d.name == notifyDirective && (sup.lacks&(feature.PubSub|feature.RESP3) != 0 || !sup.has("psubscribe") || !sup.has("hello")) {
			continue
		}
		for _, s := range bed.sides {
			var err error
			if d.defaults[s.index], d.values, err = s.acceptedValues(d.name, d.values); err != nil {
				return fmt.Errorf("%s: CONFIG SET %s: %w", s.name, d.name, err)
			}
		}
		if len(d.values) > 0 {
			sup.directives = append(sup.directives, d)
		}
	}
	return nil
}

// acceptedValues tries values for a directive and restores the present one, which it returns too.
func (s *side) acceptedValues(name string, values []string) (present string, accepted []string, err error) {
	reply, err := s.probe.Do("CONFIG", "GET", name)
	if err != nil || len(reply.Elems) != 2 {
		return "", nil, err
	}
	present = string(reply.Elems[1].Str)
	var commands [][]string
	for _, v := range append(slices.Clip(values), present) {
		commands = append(commands, []string{"CONFIG", "SET", name, v})
	}
	replies, err := s.probe.Pipeline(commands...)
	if err != nil || replies[len(values)].IsError() {
		return "", nil, err
	}
	for i, v := range values {
		if replies[i].Kind == resp.SimpleString {
			accepted = append(accepted, v)
		}
	}
	return present, accepted, nil
}
