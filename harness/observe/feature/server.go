package feature

import (
	"slices"

	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// Server is what the probe found. The zero value is a server that lacks nothing.
type Server struct {
	Lacks Set
	// Evidence describes, for each missing feature, what was tried and the result.
	Evidence map[Set]string
	// Missing are the commands that the harness would send on its own, and that the server does not have.
	Missing client.Missing
	// Fatal are those that end a new node, and Contradicting those because of which it fails the check after each step.
	Fatal, Contradicting client.Missing
	// Broken are the invariants that a node breaks when it is new, or has its first slots or its first key.
	Broken []failure.Signature
	// Late are those that a node answers only once the hook has given it a topology.
	Late client.Missing
	// Refused are the [Tuning] directives that keep the server from starting.
	Refused []string
	// StartsFull is set if a new node serves every slot. A new Redis node serves none.
	StartsFull bool
	// NoShardIDs is set if the nodes.conf that a node saves has no shard ids.
	NoShardIDs bool
	// ServesLate is set if a new node answers PING before it is ready. See [client.Starting].
	ServesLate bool
	// AnswersGet is set if a node has answered GET as it should for a key that does not exist.
	AnswersGet bool
	// Dialect is the bus dialect in which the node has answered.
	Dialect bus.Dialect
	// MigratesSlots is set if the server has Valkey's atomic migration, CLUSTER MIGRATESLOTS.
	MigratesSlots bool
	// HasSecret is set if the server has Redis's internal secret, which it sends on the bus. A stranger gets no packet that shows it.
	HasSecret bool
	// Untried are the features that count as present although the probe could not show them.
	Untried Set
	// ClusterOff is set if the server neither says that it is in cluster mode nor answers any CLUSTER command.
	ClusterOff bool
	// Problems are sentences about replies that the harness depends on and cannot use.
	Problems []string
	// Slowdown is how many times longer than usual to wait for the server, going by the probe's own timings. It is at least 1.
	Slowdown int
	// Refusals are the lower-case phrases with which the server refuses unknown commands and subcommands.
	Refusals []string

	// unknown has the server's refusal of an unknown subcommand, by command. The key "" has its refusal of an unknown command.
	unknown map[string]sentence
	// brokenChecks has the checks in Broken that a second probe has confirmed.
	brokenChecks []BrokenCheck
	// prepare is the argument of [Probe].
	prepare func(n oracle.Node, id string) error
}

// Tuning are the directives with which cases make Redis fast and quiet. No case is about them, so a server that refuses one is started
// without it. The values are those that the probe tries.
var Tuning = [][2]string{
	{"cluster-node-timeout", "60000"},
	{"cluster-replica-no-failover", "yes"},
	{"cluster-replica-validity-factor", "0"},
	{"repl-diskless-sync-delay", "0"},
	{"repl-ping-replica-period", "10"},
	{"repl-timeout", "60"},
	{"save", ""},
}

// Takes reports whether the server can be started with a directive of [Tuning].
func (s *Server) Takes(directive string) bool {
	return !s.Lacks.Has(RedisConf) && !slices.Contains(s.Refused, directive)
}

// AvoidsQueries reports whether the harness does without a query that ends the server, and therefore takes no snapshots.
func (s *Server) AvoidsQueries() bool { return s.Fatal&s.Missing != 0 }

// Unwanted is the evidence of a feature that the user has left out.
const Unwanted = "left out with --without"

// Without treats features as missing, whatever the probe found. why becomes their evidence.
func (s *Server) Without(features Set, why string) {
	for f := range features.Each() {
		if s.Lacks.Has(f) && why != Unwanted {
			continue
		}
		if s.Evidence == nil {
			s.Evidence = map[Set]string{}
		}
		s.Lacks |= f
		s.Evidence[f] = why
	}
}
