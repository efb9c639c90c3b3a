package plan

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/packetmatrix"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// conditionalOnFeature reports whether a step runs only where the target has, or lacks, a feature, because the step has a condition that names
// the feature.
func conditionalOnFeature(st *scenario.Step) bool {
	return slices.ContainsFunc(st.Conds, func(c scenario.Cond) bool {
		_, err := feature.Parse(c.Name)
		return err == nil
	})
}

// stepFeatures returns the features that a step always needs, and the features that it needs only if it runs as written, that is, if the case's
// topology is not built in another way, such as by the topology hook.
func stepFeatures(st *verb.Reading) (needs, asWritten feature.Set) {
	switch op := st.Op.(type) {
	case *verb.StartNode:
		return nodeFeatures(op)
	case *verb.StartPuppet:
		return 0, feature.Bus
	case *verb.Inject:
		if op.Show == packetmatrix.Conf {
			return feature.Bus | feature.NodesConf, 0
		}
		return feature.Bus, 0
	case *verb.Handover:
		return 0, feature.Admin
	case *verb.Traffic, *verb.Dataset:
		return feature.Data, 0
	case *verb.Partition:
		return feature.Bus, 0 // the relay that cuts or delays links parses the bus packets
	case *verb.Restart:
		if op.Other {
			return feature.Bus | feature.NodesConf, 0
		}
	case *verb.FullSnapshot:
		return SnapshotNeeds, 0
	}
	switch {
	case viewOf(st).OfFile():
		return feature.NodesConf, 0
	case viewOf(st) == verb.ViewLinks:
		return 0, feature.Admin
	}
	if len(st.Step.Expect) > 0 && unknownToReference.MatchString(st.Step.Expect[0]) {
		return 0, 0 // the reference does not have the command either
	}
	for _, words := range verb.Commands(st.Op) {
		words = append(slices.Clip(words), scenario.Word{})
		needs |= feature.OfCommand(words[0].String(), words[1].String())
	}
	return needs &^ feature.Admin, needs & feature.Admin
}

var unknownToReference = lazyre.New(`^-ERR unknown (sub)?command '`)

// nodeFeatures is [stepFeatures] for the start of a node.
func nodeFeatures(op *verb.StartNode) (needs, asWritten feature.Set) {
	if op.FromOracle {
		needs |= feature.Bus
	}
	for _, d := range op.Directives {
		switch {
		case d.Key == "cluster-config-file":
			needs |= feature.NodesConf | feature.RedisConf
		case !IsTuning(d.Key, d.Value.String()):
			needs |= feature.RedisConf
		}
	}
	if len(op.Lines) > 0 && !strings.HasPrefix(op.Lines[0], "file ") {
		asWritten = feature.NodesConf
	}
	return needs, asWritten
}

// IsTuning reports whether a redis.conf directive only tunes a server, and so may be left out without changing what a case is about.
func IsTuning(name, value string) bool {
	if name == "save" {
		return value == "" || value == `""`
	}
	return slices.ContainsFunc(feature.Tuning, func(d [2]string) bool { return d[0] == name })
}

// NoFailover is the name of a redis.conf directive. Of those that only tune a server, it is the only one that shows in a node's state, as the
// flag nofailover.
const NoFailover = "cluster-replica-no-failover"

// startsWithNoFailover reports whether a step starts a node with [NoFailover].
func startsWithNoFailover(st *verb.Reading) bool {
	op, ok := st.Op.(*verb.StartNode)
	return ok && slices.ContainsFunc(op.Directives, func(d verb.Directive) bool { return d.Key == NoFailover && d.Value.String() == "yes" })
}

// showsNoFailover reports whether the answer to a step has a node's own flags with nofailover, or may have them.
func showsNoFailover(st *verb.Reading) bool {
	return verb.Has[*verb.FullSnapshot](st) || slices.ContainsFunc(st.Step.Expect, func(line string) bool {
		return strings.Contains(line, "myself") && strings.Contains(line, "nofailover")
	})
}

// ForValkey reports whether the header of a case names Valkey as its reference.
func ForValkey(c *scenario.Case) bool {
	product, _, _ := strings.Cut(c.Header.Reference, "-")
	return product == bus.Valkey.String()
}

// SnapshotNeeds are the features that a full snapshot needs. Without them, a cluster is built in another way than Redis's, and so is in another
// state.
const SnapshotNeeds = feature.Bus | feature.NodesConf
