package commands

import (
	"fmt"
	"slices"

	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// configure gives both sides the settings of t, and their defaults for the rest.
func (bed *testbed) configure(t *cmdgen.Topology) error {
	for _, s := range bed.sides {
		for _, d := range bed.support.Directives {
			want, drawn := t.Setting(d.Name)
			if have, changed := s.settings[d.Name]; have == want && changed == drawn {
				continue
			}
			if delete(s.settings, d.Name); !drawn {
				want = d.Defaults[s.index]
			} else {
				s.settings[d.Name] = want
			}
			if err := s.do("CONFIG", "SET", d.Name, want); err != nil {
				return err
			}
		}
		if t.Notifies() {
			c, err := s.conn(cmdgen.ConnEvents)
			if err == nil {
				_, err = c.Pipeline(cmdgen.SubscribeCommands...)
			}
			if err != nil {
				return fmt.Errorf("%s: subscribing to keyspace events: %w", s.name, err)
			}
		}
	}
	return nil
}

// probeDirectives keeps the values that both sides accept, and returns for each directive a setting that only one of them does. It leaves
// alone servers that slotdiff has not started.
func (bed *testbed) probeDirectives() (disputed [][2]string, err error) {
	sup := bed.support
	if !bed.can(oracle.CapFresh) || sup.Lacks.Has(feature.Config) {
		return nil, nil
	}
	for _, d := range cmdgen.Directives {
		cannotSubscribe := sup.Lacks&(feature.PubSub|feature.RESP3) != 0 || !sup.Has("psubscribe") || !sup.Has("hello")
		if d.Name == cmdgen.NotifyDirective && cannotSubscribe {
			continue
		}
		var accepted [2][]string
		for i, s := range bed.sides {
			if d.Defaults[i], accepted[i], err = s.acceptedValues(d.Name, d.Values); err != nil {
				return nil, sideError{s, fmt.Errorf("CONFIG SET %s: %w", d.Name, err)}
			}
		}
		onlyOne := func(v string) bool { return slices.Contains(accepted[0], v) != slices.Contains(accepted[1], v) }
		if at := slices.IndexFunc(d.Values, onlyOne); at >= 0 {
			disputed = append(disputed, [2]string{d.Name, d.Values[at]})
		}
		if d.Values = slices.DeleteFunc(accepted[0], onlyOne); len(d.Values) > 0 {
			sup.Directives = append(sup.Directives, d)
		}
	}
	return disputed, nil
}

// queueSetting makes a candidate of a setting that only one of two builds accepts.
func (e *Engine) queueSetting(t *cmdgen.Topology, name, value string) {
	note := fmt.Sprintf("only one side accepts CONFIG SET %s %s", name, value)
	c := caseOf(t, []cmdgen.Op{{Argv: cmdgen.Texts("CONFIG", "SET", name, value)}}, note, 0)
	e.queued = append(e.queued, triage.Candidate{Case: c, Kind: causekey.Divergence, Note: note, Small: true})
}

// acceptedValues tries values for a directive and restores the present one, which it returns too.
func (s *side) acceptedValues(name string, values []string) (present string, accepted []string, err error) {
	reply, err := s.admin.Do("CONFIG", "GET", name)
	if err != nil || len(reply.Elems) != 2 {
		return "", nil, err
	}
	present = string(reply.Elems[1].Str)
	var commands [][]string
	for _, v := range append(slices.Clip(values), present) {
		commands = append(commands, []string{"CONFIG", "SET", name, v})
	}
	replies, err := s.admin.Pipeline(commands...)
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
