package importer

import (
	"slices"

	"github.com/slotdiff/slotdiff/app/importer/session"
	"github.com/slotdiff/slotdiff/harness/peer/loopback"
	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// behavior matches the directives of a report that the case keeps. The others are left out, because many concern files, ports or the machine.
var behavior = lazyre.New(`^(cluster-(allow-.*|require-full-coverage|node-timeout|(replica|slave)-(no-failover|validity-factor)|` +
	`migration-barrier|slot-stats-enabled|preferred-endpoint-type|announce-(hostname|human-nodename))|appendonly|maxmemory(-policy)?|` +
	`notify-keyspace-events|repl-diskless-.*|lazyfree-.*|replica-(read-only|serve-stale-data)|min-replicas-.*|` +
	`(hash|list|set|zset)-max-.*|list-compress-depth|stream-node-max-.*|lfu-.*|appendfsync|aof-use-rdb-preamble)$`)

// given matches the directives that the harness sets, so that leaving them out needs no note.
var given = lazyre.New(
	`^(port|bind|dir|save|daemonize|logfile|loglevel|pidfile|protected-mode|cluster-(enabled|config-file)|enable-.*)$`)

// configure gives a host the directives of the report's configuration, and then those of its first command line.
func (b *builder) configure(h *host) {
	for _, c := range b.Configs {
		if b.isFor(c, h) {
			b.setDirectives(h, c.Where, c.Directives)
		}
	}
	for _, a := range b.Actions {
		if a.Event != nil && a.Event.Kind == session.EventStart && b.at(a.Addr) == h {
			b.setDirectives(h, a.Where, a.Event.Directives)
			return
		}
	}
}

// isFor reports whether a configuration applies to a host. If a report has only one configuration, it applies to all nodes, whatever port it names.
func (b *builder) isFor(c *session.Config, h *host) bool {
	return len(b.Configs) == 1 || c.Port == "" || c.Port == h.addr.Port
}

func (b *builder) setDirectives(h *host, where string, directives [][2]string) {
	for _, d := range directives {
		switch {
		case behavior.MatchString(d[0]) && loopback.OnlyPaths().Start([][2]string{d}, nil) == nil:
			h.directives = append(slices.DeleteFunc(h.directives, func(old [2]string) bool { return old[0] == d[0] }), d)
		case d == [2]string{"cluster-enabled", "no"} && !b.Standalone:
			b.Note(where, "cluster-enabled no was left out; --topology standalone turns cluster mode off")
		case !given.MatchString(d[0]):
			b.Note(where, "the directive %.40s was left out", d[0])
		}
	}
}

func (b *builder) noteUnusedConfigs() {
	for _, c := range b.Configs {
		if !slices.ContainsFunc(b.hosts, func(h *host) bool { return b.isFor(c, h) }) {
			b.Note(c.Where, "skipped: no node of the case has the port of this configuration")
		}
	}
}
