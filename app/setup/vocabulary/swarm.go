package vocabulary

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/swarm/drive"
	"github.com/slotdiff/slotdiff/oracle"
)

// ForSwarm returns the commands, directives and connection modes of each server, for fuzz swarm. A server that lists no commands is assumed to have the
// commands of Redis 8.6.
func ForSwarm(ctx context.Context, drivers ...oracle.Driver) (servers []*drive.Server) {
	guesses := append(hiddenNames(drivers...), "rdb-key-save-delay", "key-load-delay", "loading-process-events-interval-bytes", "repl-rdb-channel")
	for _, d := range drivers {
		t := ask(ctx, d, withBounds, guesses...)
		s := &drive.Server{Driver: d, Catalog: t.catalog.ForSwarm(), Hints: t.hints, Directives: map[string]drive.Directive{}}
		for name, value := range members(t.directives.reply) {
			if c := t.choices[name]; plainName.MatchString(name) {
				s.Directives[name] = drive.Directive{Default: string(value.Str), Others: c.others, AtStart: c.atStart, Bounds: t.bounds[name]}
			}
		}
		for _, mode := range t.modes {
			if words := strings.Fields(mode); !slices.Contains(words, "MULTI") && !strings.HasSuffix(words[0], "SUBSCRIBE") {
				s.Modes = append(s.Modes, words)
			}
		}
		servers = append(servers, s)
	}
	return servers
}

// ForSwarmAlone is [ForSwarm], and adds damaged copies of each server's DUMP payloads. It is for a campaign without a reference, which cannot run the
// sheets that otherwise send such payloads.
func ForSwarmAlone(ctx context.Context, drivers ...oracle.Driver) []*drive.Server {
	servers := ForSwarm(ctx, drivers...)
	for _, s := range servers {
		catalog := *s.Catalog // a copy, because servers that list no commands share the recorded catalog
		s.Catalog = &catalog
		payloads := payloadsOf(ctx, s.Driver)
		for _, name := range slices.Sorted(maps.Keys(payloads)) {
			for _, damaged := range payloads[name].Damaged() {
				catalog.DamagedPayloads = append(catalog.DamagedPayloads, damaged.Sealed())
			}
		}
	}
	return servers
}
