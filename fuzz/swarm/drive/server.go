package drive

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// Server is a build, with its commands, its directives and its probed features.
type Server struct {
	Driver oracle.Driver
	feature.Server
	// Hook is the user's topology hook, or empty.
	Hook    string
	Catalog *cmdgen.Catalog
	// Hints has the words that HELP lists for each subcommand, and Modes a command for each state of a connection.
	Hints map[string][]string
	Modes [][]string
	// Directives has all of the server's directives, including hidden ones.
	Directives map[string]Directive
	// Unblocks is set by [Server.Prepare] if CLIENT UNBLOCK works, and ReadsInline if a request may be a line of text with quotes.
	Unblocks, ReadsInline bool

	// Unable says why an ability is left out. It must not change while traces run.
	Unable map[Ability]string
	// base is the subset of baseDirectives that the server accepts.
	base [][2]string
	// library is the path of the preload library. It is empty if the server does not run in virtual time.
	library string
}

// Directive is a setting of a server.
type Directive struct {
	Default string
	// Others are the other values of a boolean or an enum, and AtStart is set if CONFIG SET cannot change it.
	Others  []string
	AtStart bool
	// Bounds has the smallest and the largest number that it takes. It is nil if they are not known.
	Bounds []string
}

// baseDirectives keep a cluster from changing by itself, shorten its waits, and bound a node's memory.
var baseDirectives = [][2]string{
	{"cluster-node-timeout", "60000"},
	{"cluster-allow-replica-migration", "no"},
	{"repl-diskless-sync-delay", "0"},
	{"shutdown-timeout", "1"},
	{"appendfsync", "no"}, // appendsBeforeReply says when a write then survives SIGKILL
	{"proto-max-bulk-len", "16777216"},
	{"client-output-buffer-limit", "normal 67108864 0 0 slave 268435456 0 0 pubsub 33554432 0 0"},
}

// Users is the content of [trace.ACLFile].
const Users = "user default on nopass ~* &* +@all\nuser u1 on nopass ~* &* +@all\n"

// Prepare probes the features that an incomplete server may list but not implement: the directives that every node starts with, CLIENT UNBLOCK, and
// inline requests.
func (s *Server) Prepare(ctx context.Context) {
	if s.base = s.listed(baseDirectives); !s.StartsWith(ctx, s.base...) {
		s.base = slices.DeleteFunc(s.base, func(d [2]string) bool { return !s.StartsWith(ctx, d) })
	}
	s.probe(ctx, s.Driver)
	if s.Managed() { // the hook would undo what the nodes change among themselves
		s.Lacks |= feature.Admin | feature.Failover | feature.AtomicMigration
	}
}

// Managed reports whether only the hook can change the server's topology.
func (s *Server) Managed() bool { return s.Hook != "" && s.Lacks&(feature.Admin|feature.Meet) != 0 }

func (s *Server) probe(ctx context.Context, d oracle.Driver) {
	ctx = register.Probing(ctx, "the probe of fuzz swarm", func(ctx context.Context, d oracle.Driver) { new(Server).probe(ctx, d) })
	n, err := feature.Start(ctx, d, specWith("probe", nil))
	if err != nil {
		return // the first cluster reports it
	}
	defer func() { _ = n.Stop() }() // the driver's Close reports what is left
	if conn, err := client.Dial(ctx, n.Addr(), Patience); err == nil {
		defer conn.Close()
		reply, _ := conn.Do("CLIENT", "UNBLOCK", nobody, "ERROR")
		s.Unblocks = reply.Kind == resp.Integer
		s.ReadsInline = !s.Lacks.Has(feature.Inline) && readsQuotes(conn)
	}
}

// readsQuotes reports whether an inline command may have quotes and escapes, which the feature inline does not promise.
func readsQuotes(conn *client.Conn) bool {
	const enough = 2 * time.Second // a server without that form may wait for more
	if conn.Write([]byte(`ECHO "a\x20b c"`+"\r\n")) != nil {
		return false
	}
	reply, err := conn.Read(enough)
	return err == nil && string(reply.Str) == "a b c"
}

// nobody is a client id that no connection has.
const nobody = "999999999"

// Standard returns the value that a directive has when a node of a set-up starts.
func (s *Server) Standard(setup *trace.Setup, name string) string {
	for _, d := range slices.Backward(s.StartDirectives(setup)) {
		if d[0] == name {
			return d[1]
		}
	}
	return s.Directives[name].Default
}

// StartsWith reports whether the server lists some directives, and starts with them.
func (s *Server) StartsWith(ctx context.Context, directives ...[2]string) bool {
	if len(s.listed(directives)) < len(directives) {
		return false
	}
	return register.TryStart(ctx, s.Driver, specWith("probe", directives)) == nil
}

func (s *Server) listed(directives [][2]string) [][2]string {
	return slices.DeleteFunc(slices.Clone(directives), func(d [2]string) bool {
		_, listed := s.Directives[d[0]]
		return !listed || s.Lacks.Has(feature.RedisConf)
	})
}

// StartDirectives returns the directives that a node of a set-up starts with. Those that only another build has are left out.
func (s *Server) StartDirectives(setup *trace.Setup) [][2]string {
	return slices.Concat(s.base, s.listed(setup.Start))
}

// LeftOut has a line for each directive of a saved trace that the nodes start without.
func (s *Server) LeftOut(t *trace.Trace) (lines []string) {
	taken := s.listed(t.Start)
	for _, d := range t.Start {
		if !slices.Contains(taken, d) {
			lines = append(lines, fmt.Sprintf("the line \"start %s\", because the server does not take that directive", d[0]))
		}
	}
	return lines
}

func specWith(name trace.Role, directives [][2]string) oracle.NodeSpec {
	spec := oracle.NodeSpec{Name: string(name), Directives: directives}
	if slices.Contains(directives, [2]string{"aclfile", trace.ACLFile}) {
		spec.Files = map[string][]byte{trace.ACLFile: []byte(Users)}
	}
	return spec
}

// Has reports whether the server lists a command, such as "client|id".
func (s *Server) Has(command string) bool { return s.Catalog.ByName[command] != nil }

// Migration returns the command that moves the hot slot atomically to the node with an id, or nil. If imports is set, that node gets the
// command. Otherwise the owner does.
func (s *Server) Migration(id string) (command []string, imports bool) {
	switch {
	case s.Has("cluster|migrateslots"):
		return []string{"CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", hotSlot, hotSlot, "NODE", id}, false
	case s.Has("cluster|migration"):
		return []string{"CLUSTER", "MIGRATION", "IMPORT", hotSlot, hotSlot}, true
	}
	return nil, false
}
