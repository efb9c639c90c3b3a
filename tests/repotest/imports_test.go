package repotest

import (
	"slices"
	"strings"
	"testing"
)

// importRule limits what packages below From may depend on.
type importRule struct {
	// From are folders; the rule holds for each package in or below them, but for
	// those in or below Except.
	From, Except []string
	// Exact means that packages below From are not meant.
	Exact bool
	// Ours, if not nil, lists all folders of ours that may be imported.
	Ours []string
	// Never lists folders of ours, or paths of others, that must not be linked, not
	// even through another package.
	Never []string
	// NotDirectly lists packages that must not be imported by the package itself.
	// "net/" means everything below net.
	NotDirectly []string
	// But lists exceptions of NotDirectly.
	But []string
	// Reason is why.
	Reason string
}

var impurePackages = []string{
	"net", "net/", "os", "os/", "io/ioutil", "sync", "sync/", "log", "log/", "syscall", "runtime", "runtime/",
	"math/rand", "crypto/rand", "context", "testing", "unsafe", "golang.org/x/sys/", "golang.org/x/sync/",
}

// drivers start servers. With them, a package could reach a server in another way than through oracle's interfaces.
func drivers(and ...string) []string {
	return append(and, "oracle/process", "oracle/container", "oracle/provision", "oracle/bundled", "oracle/external", "oracle/choose",
		"github.com/testcontainers/testcontainers-go")
}

var importRules = []importRule{
	{
		From: []string{"slot", "wire/resp"}, Ours: []string{},
		Reason: "they are leaves: everything leans on them, so they lean on nothing of ours",
	},
	{
		From: []string{"wire/bus"}, Ours: []string{"slot"},
		Reason: "the codec serves the tester and the tested alike; it must belong to neither",
	},
	{
		// nodesconf is text and back, as pure as the core whose snapshot it writes.
		From: []string{"node/cluster", "node/asm", "node/nodesconf"}, Ours: []string{"slot", "wire/bus", "node/cluster", "node/asm", "node/nodesconf"},
		NotDirectly: impurePackages, But: []string{"net/netip"},
		Reason: "the core is a deterministic state machine: events in, effects out; a clock, socket, lock, log or random source of its own cannot be simulated",
	},
	{
		From: []string{"node/policy"}, Ours: []string{"node/cluster", "internal/fallback"}, NotDirectly: impurePackages,
		Reason: "decisions follow from the evidence alone, so that they can be computed again from the ledger",
	},
	{
		From: []string{"node/aof"}, Ours: []string{"wire/resp"},
		NotDirectly: []string{"time", "sync", "sync/"},
		Reason:      "the log is bytes in files: commands get their meaning, and syncing its time, elsewhere",
	},
	{
		From: []string{"node/repl"}, Ours: []string{"wire/resp"}, NotDirectly: impurePackages,
		Reason: "replication is a state machine like the core: bytes and the time in, bytes and effects out",
	},
	{
		From: []string{"node/rdb"}, Ours: []string{"slot", "wire/resp", "node/store", "node/stream", "node/listpack"},
		NotDirectly: impurePackages,
		Reason:      "a codec of values: files, sockets and the clock belong to its callers",
	},
	{
		From: []string{"node"}, Never: []string{"harness", "oracle", "cmd", "github.com/testcontainers/testcontainers-go", "testing"},
		Reason: "the tested must not know the tester",
	},
	{
		From: []string{"node"}, Except: []string{"node/server", "node/embedded"},
		NotDirectly: []string{"net", "net/", "os/exec", "os/signal", "syscall"}, But: []string{"net/netip"},
		Reason: "sockets and processes under node/ belong to node/server, and node/embedded, which starts it: what is outside of the core cannot be simulated",
	},
	{
		From: []string{"harness/peer/puppet", "harness/peer/relay"}, Never: []string{"node"},
		Reason: "the tester must not lean on the tested: a wrong belief of the node would be shared by its test",
	},
	{
		From: []string{"harness/step/packetmatrix"}, Never: []string{"node", "wire/bus"},
		Reason: "the tested must not build or choose its own tests",
	},
	{
		From:   []string{"harness/runner"},
		Never:  drivers("node", "harness/evidence", "harness/report"),
		Reason: "the runner knows oracle's interfaces, never a driver, and treats both sides alike",
	},
	{
		From:   []string{"harness/step/names", "harness/step/verb", "harness/step/plan", "harness/runner/compare"},
		Never:  []string{"harness/runner/execute"},
		Reason: "reading, planning and judging a case run none of its steps",
	},
	{
		From: []string{"harness/runner/execute"}, Never: []string{"harness/runner/compare"},
		Reason: "what runs a step reports the answers, and does not decide what they mean",
	},
	{
		From: []string{"harness/runner/suite"},
		Ours: []string{
			"harness/scenario", "harness/verdict", "internal/ownbug", "internal/resources", "harness/judge",
			"oracle",
		},
		Reason: "it decides when a case runs, not how",
	},
	{
		From: []string{"harness/scenario/contract", "harness/verdict", "internal/textfile", "internal/fallback", "harness/verdict/outcome"}, Exact: true,
		Ours:   []string{"internal/fallback", "harness/verdict/outcome", "harness/verdict/refkind"},
		Reason: "they are data that every other package of the harness shares",
	},
	{
		From: []string{"harness/scenario"}, Exact: true, Ours: []string{"harness/scenario/contract", "internal/textfile", "internal/suggest"},
		Reason: "a case is text; its parser knows nothing of execution",
	},
	{
		From: []string{"harness/answer/mask", "harness/answer/diff"}, Never: []string{"oracle", "node", "harness/runner", "harness/peer/puppet"},
		Reason: "masks and comparison work on canonical text, whoever said it",
	},
	{
		From:   []string{"harness/evidence", "harness/report"},
		Never:  drivers("node", "harness/runner", "harness/peer/puppet", "harness/peer/relay", "fuzz/sim", "harness/answer/mask", "github.com/redis/go-redis"),
		Reason: "data in, bytes out: what a run left can be shown without anything that could run it",
	},
	{
		From: []string{"harness"}, Never: []string{"node"},
		Reason: "the harness meets the node over the wire",
	},
	{
		From: []string{"fuzz/sim"}, Ours: []string{"slot", "wire/bus", "node/asm", "node/cluster", "node/nodesconf"},
		NotDirectly: []string{"net", "net/", "os", "os/", "sync", "sync/", "time", "math/rand", "crypto/rand", "context", "runtime", "testing"},
		But:         []string{"net/netip", "math/rand/v2"},
		Reason:      "a simulation depends only on the cores and its seed, so it uses no real clock, socket, file or random source",
	},
	{
		From: []string{"oracle"}, Exact: true,
		Never:  []string{"github.com/testcontainers/testcontainers-go", "github.com/redis/go-redis", "harness", "node"},
		Reason: "the interfaces of oracle are linked by the runner and must stay light",
	},
	{
		From: []string{""}, Except: []string{"oracle/container"},
		NotDirectly: []string{"github.com/testcontainers/testcontainers-go", "github.com/testcontainers/testcontainers-go/"},
		Reason:      "container engines are the business of oracle/container alone",
	},
	{
		From: []string{"cmd/slotnode"}, Never: []string{"github.com/testcontainers/testcontainers-go", "harness", "oracle", "github.com/redis/go-redis", "github.com/spf13/cobra", "testing"},
		Reason: "slotnode is a server that people start; it must not carry the test tool",
	},
	{
		From: []string{"fuzz/commands"}, Never: drivers("node/server", "node/command", "node/store", "fuzz/sim"),
		Reason: "the fuzzer meets the node over the wire, and knows servers by oracle's interfaces only",
	},
	{
		From: []string{"fuzz/leaks"}, Never: drivers("github.com/spf13/cobra", "testing"), NotDirectly: []string{module + "/harness/runner"},
		Reason: "garbage has no right answers: real Redis and cases are asked elsewhere",
	},
	{
		From:   []string{"harness/cause", "fuzz/input/reduce", "fuzz/input/corpus"},
		Never:  drivers("node", "github.com/spf13/cobra"),
		Reason: "what judges a finding knows oracle's interfaces, never a driver, and does not lean on the tested",
	},
	{
		From:   []string{"fuzz/hazard/twin", "fuzz/hazard/quirks", "fuzz/triage", "fuzz/campaign", "fuzz/cases", "fuzz/sweep", "fuzz/bus"},
		Never:  drivers("node/server", "node/command", "github.com/spf13/cobra", "testing"),
		Reason: "the core predicts what a packet does and never judges it; servers are met over the wire, through oracle's interfaces",
	},
	{
		From:        []string{"fuzz"},
		Except:      []string{"fuzz/campaign", "fuzz/triage"},
		NotDirectly: []string{judgePath, module + "/fuzz/triage/tracker", module + "/fuzz/campaign/bugs"},
		Reason:      "an engine only runs, shrinks and describes an input; who is to blame and which bug it is are decided elsewhere",
	},
	{
		From: []string{"cases", "fixtures"}, Ours: []string{"fixtures", "cases"},
		Reason: "they are data",
	},
}

func TestImports(t *testing.T) {
	pkgs := allPackages(t)
	for _, rule := range importRules {
		for _, p := range pkgs {
			if rule.covers(p.path()) {
				rule.check(t, p)
			}
		}
	}
}

func (r *importRule) covers(path string) bool {
	if r.Exact {
		return slices.Contains(r.From, path)
	}
	return (slices.Contains(r.From, "") || below(path, r.From...)) && !below(path, r.Except...)
}

func (r *importRule) check(t *testing.T, p *pkg) {
	t.Helper()
	for _, imp := range p.Imports {
		ours, isOurs := strings.CutPrefix(imp, module+"/")
		if isOurs && r.Ours != nil && !below(ours, r.Ours...) {
			t.Errorf("%s imports %s: %s", p.path(), ours, r.Reason)
		}
		if matches(imp, r.NotDirectly) && !slices.Contains(r.But, imp) {
			t.Errorf("%s imports %s: %s", p.path(), imp, r.Reason)
		}
	}
	for _, never := range r.Never {
		i := slices.IndexFunc(p.Deps, func(dep string) bool { return below(strings.TrimPrefix(dep, module+"/"), never) })
		if i >= 0 {
			t.Errorf("%s links %s: %s", p.path(), p.Deps[i], r.Reason)
		}
	}
}

func matches(imp string, patterns []string) bool {
	return slices.ContainsFunc(patterns, func(p string) bool {
		return imp == p || strings.HasSuffix(p, "/") && strings.HasPrefix(imp, p)
	})
}

// Engines do not import testing: what a person runs must not need go test. Folders
// whose name ends in "test" are the thin adapters that may, and harness/conformance is one for other modules.
func TestEnginesDoNotImportTesting(t *testing.T) {
	for _, p := range allPackages(t) {
		if slices.Contains(p.Imports, "testing") && !strings.HasSuffix(p.path(), "test") && p.path() != "harness/conformance" {
			t.Errorf("%s imports testing outside of its tests: test machinery is ordinary code; only an adapter in a folder ending in \"test\" may", p.path())
		}
	}
}

// The rules above catch what they are there for.
func TestImportRulesBite(t *testing.T) {
	for path, imp := range map[string]string{
		"slot":            module + "/wire/bus",
		"wire/bus":        module + "/wire/resp",
		"node/cluster":    "sync",
		"fuzz/swarm":      judgePath,
		"node/store":      "net/http",
		"cases":           module + "/slot",
		"cmd/slotdiff":    "github.com/testcontainers/testcontainers-go/wait",
		"harness/verdict": module + "/oracle",
	} {
		caught := false
		for _, r := range importRules {
			ours, isOurs := strings.CutPrefix(imp, module+"/")
			caught = caught || r.covers(path) && (isOurs && r.Ours != nil && !below(ours, r.Ours...) ||
				matches(imp, r.NotDirectly) && !slices.Contains(r.But, imp))
		}
		if !caught {
			t.Errorf("no rule objects to %s importing %s", path, imp)
		}
	}
}
