// Package plan draws fault schedules for real clusters from seeds. They have the format of fuzz/sim, and fuzz/schedule reduces them.
//
// Invariant: a schedule depends only on its seed and the options. The package knows nothing of how a schedule is run or judged.
package plan

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/sim"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/internal/suggest"
	"github.com/slotdiff/slotdiff/slot"
)

// Faults is a set of kinds of fault.
type Faults uint16

// The kinds, in the order of their names.
const (
	Kill Faults = 1 << iota
	Pause
	Partition
	Delay
	Lag
	Failover
	Migrate
	AtomicMigrate
	Membership

	// All is every kind.
	All Faults = 1<<iota - 1
)

var faultNames = []string{"kill", "pause", "partition", "delay", "lag", "failover", "migrate", "atomic-migrate", "membership"}

// Has reports whether f contains all of other.
func (f Faults) Has(other Faults) bool { return f&other == other }

func (f Faults) String() string {
	var names []string
	for i, name := range faultNames {
		if f.Has(1 << i) {
			names = append(names, name)
		}
	}
	if names == nil {
		return "none"
	}
	return strings.Join(names, ",")
}

// ParseFaults reads a list of names, "all" or "none".
func ParseFaults(text string) (f Faults, err error) {
	for name := range strings.SplitSeq(text, ",") {
		switch i := slices.Index(faultNames, name); {
		case i >= 0:
			f |= 1 << i
		case name == "all":
			f = All
		case name != "none":
			if hint := suggest.DidYouMean(name, faultNames); hint != "" {
				return 0, fmt.Errorf("unknown fault %q; %s", name, hint)
			}
			return 0, fmt.Errorf("unknown fault %q; want all, none, or some of %s", name, All)
		}
	}
	return f, nil
}

// Features returns what a server must have for these faults.
func (f Faults) Features() (needs feature.Set) {
	for fault, features := range map[Faults]feature.Set{
		Failover:      feature.Failover,
		Migrate:       feature.Admin | feature.SlotKeys | feature.Dump,
		AtomicMigrate: feature.Admin | feature.AtomicMigration,
		Membership:    feature.Admin,
	} {
		if f.Has(fault) {
			needs |= features
		}
	}
	return needs
}

// Needs returns the kinds of fault that a server must support for an op.
func Needs(op sim.Op) (f Faults, ok bool) {
	switch op.(type) {
	case *sim.Kill, *sim.Behead, *sim.Start, *sim.Crash:
		return Kill, true
	case *sim.Pause, *sim.Skew:
		return Pause, true
	case *sim.Cut, *sim.CutBus, *sim.Split, *sim.Sever, *sim.Mend, *sim.HalfOpen:
		return Partition, true
	case *sim.Delay:
		return Delay, true
	case *sim.Lag:
		return Lag, true
	case *sim.Failover, *sim.ForceFailover, *sim.Takeover, *sim.Switch:
		return Failover, true
	case *sim.Move, *sim.RetryMove, *sim.Seize:
		return Migrate, true
	case *sim.Import:
		return AtomicMigrate, true
	case *sim.Remove, *sim.Reset, *sim.Join, *sim.Replicate, *sim.Bump:
		return Membership, true
	case *sim.Heal, *sim.StartAll, *sim.Wait, *sim.Converge, *sim.Upgrade, *sim.Downgrade:
		return 0, true
	}
	return 0, false
}

// Limits of a cluster.
const (
	MinShards   = 3
	MaxShards   = 16
	MaxReplicas = 3
)

// Setting is a directive that schedules vary.
type Setting struct {
	Name   string
	Values []string
}

// The settings that checks depend on. NoFailover is set only by the schedules that are about it.
const (
	FullCoverage = "cluster-require-full-coverage"
	PingPeriod   = "repl-ping-replica-period"
	NoFailover   = "cluster-replica-no-failover"
	keySaveDelay = "rdb-key-save-delay"
)

// Settings are all directives that a schedule may set. None of them names an address or a file.
var Settings = slices.Concat(drawnSettings, []Setting{
	{NoFailover, []string{"yes"}},
	{keySaveDelay, []string{slowSnapshot}},
})

// slowSnapshot is the pause after each key, in microseconds. The snapshot of a slot then lasts for a few of the clients' writes.
const slowSnapshot = "5000"

// drawnSettings get a random value in every schedule.
var drawnSettings = []Setting{
	{"appendonly", []string{"yes", "no"}},
	{FullCoverage, []string{"no", "yes"}},
	{"repl-diskless-sync", []string{"no", "yes"}},
	{"repl-diskless-load", []string{"swapdb", "disabled"}},
	{"repl-backlog-size", []string{"16384", "1048576"}},
	{PingPeriod, []string{"1", "10"}},
}

// Directives returns the settings of a schedule's servers.
func Directives(s *sim.Setup) (list [][2]string, err error) {
	for _, pair := range strings.FieldsFunc(s.Config, func(r rune) bool { return r == ',' }) {
		name, value, _ := strings.Cut(pair, ":")
		allows := func(s Setting) bool { return s.Name == name && slices.Contains(s.Values, value) }
		if slices.ContainsFunc(Settings, allows) {
			list = append(list, [2]string{name, value})
		} else if !slices.ContainsFunc(habits, allows) {
			return nil, fmt.Errorf("config: %q is not among the settings that a schedule can vary: %v", pair, slices.Concat(Settings, habits))
		}
	}
	return list, nil
}

// maxMoved is the most slots that one op migrates.
const maxMoved = 64

// Validate says why a schedule cannot run on real servers that support the given faults.
func Validate(s *sim.Schedule, supported Faults) error {
	badShardCount := s.Masters < MinShards || s.Masters > MaxShards
	if badShardCount || s.Nodes%s.Masters != 0 || Replicas(&s.Setup) > MaxReplicas {
		return fmt.Errorf("nodes=%d masters=%d: want %d to %d masters, all with the same number of replicas, at most %d",
			s.Nodes, s.Masters, MinShards, MaxShards, MaxReplicas)
	}
	if _, err := Directives(&s.Setup); err != nil {
		return err
	}
	for _, ev := range s.Events {
		if err := validateOp(&s.Setup, ev.Op, supported); err != nil {
			return fmt.Errorf("%s: %w", sim.FormatOp(ev.Op), err)
		}
	}
	return nil
}

func validateOp(s *sim.Setup, op sim.Op, supported Faults) error {
	need, ok := Needs(op)
	if !ok {
		return errors.New("only the simulator has this op; use slotdiff fuzz schedule --replay")
	}
	if s.Engine != Virtual && closestInRealTime(op) != op {
		return fmt.Errorf("this op needs engine=%s, or the simulator: slotdiff fuzz schedule --replay", Virtual)
	}
	if skew, ok := op.(*sim.Skew); ok && skew.Rate != normalRate {
		return fmt.Errorf("only the simulator can change the rate of a clock; want rate=%d", normalRate)
	}
	if !supported.Has(need) {
		return fmt.Errorf("this op needs the fault %q, which these servers do not support or --faults leaves out", need)
	}
	var lo, hi int
	switch o := op.(type) {
	case *sim.Move:
		lo, hi = o.Lo, o.Hi
	case *sim.RetryMove:
		lo, hi = o.Lo, o.Hi
	case *sim.Seize:
		lo, hi = o.Lo, o.Hi
	case *sim.Import:
		lo, hi = o.Lo, o.Hi
	}
	if _, anchor := Share(s, ShardOf(s, uint16(lo))); hi >= int(anchor) || hi-lo >= maxMoved {
		return fmt.Errorf("a migration must move at most %d slots, all below slot %d, which stays with its shard", maxMoved, anchor)
	}
	return nil
}

// Replicas returns the number of replicas that each master starts with.
func Replicas(s *sim.Setup) int { return s.Nodes/s.Masters - 1 }

// Share returns the slots that a shard starts with. The last one is never migrated, so it identifies the shard's master.
func Share(s *sim.Setup, shard int) (lo, hi uint16) {
	return uint16(shard * slot.Count / s.Masters), uint16((shard+1)*slot.Count/s.Masters - 1)
}

// ShardOf returns the shard that starts with a slot.
func ShardOf(s *sim.Setup, of uint16) (shard int) {
	for _, hi := Share(s, shard); hi < of; _, hi = Share(s, shard) {
		shard++
	}
	return shard
}

// hotPerShard is how many slots of each shard the clients use. They are its first.
const hotPerShard = 2

// HotSlots returns the slots that the clients use.
func HotSlots(s *sim.Setup) (slots []uint16) {
	for shard := range s.Masters {
		lo, _ := Share(s, shard)
		for i := range uint16(hotPerShard) {
			slots = append(slots, lo+i)
		}
	}
	return slots
}

// NeedsReference reports whether a schedule has outages whose duration and losses are worth comparing, or meets known bugs of the reference.
func NeedsReference(s *sim.Schedule) bool {
	return !Light(&s.Setup) && !IsHasty(&s.Setup) && (s.Timeout != CalmTimeout || Upgrades(s) || Validate(s, All&^(Kill|Membership)) != nil)
}

// Upgrades reports whether a schedule needs an old version to start from.
func Upgrades(s *sim.Schedule) bool {
	return slices.ContainsFunc(s.Events, func(ev sim.Event) bool {
		_, up := ev.Op.(*sim.Upgrade)
		_, down := ev.Op.(*sim.Downgrade)
		return up || down
	})
}
