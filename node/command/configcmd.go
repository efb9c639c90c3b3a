package command

import (
	"math"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/command/acl"
	"github.com/slotdiff/slotdiff/node/command/config"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/store"
)

func configGet(e *Engine, c *client.Conn) {
	entries := e.Config.Get(client.Strings(c.Argv[2:])...)
	c.Map(len(entries))
	for _, en := range entries {
		c.TextField(en.Name, en.Value)
	}
}

func configSet(e *Engine, c *client.Conn) {
	if len(c.Argv)%2 == 1 {
		c.SyntaxError()
		return
	}
	pairs := client.Strings(c.Argv[2:])
	protected := e.settings.EnableProtectedConfigs
	protectedOK := protected == "yes" || protected == "local" && c.IsLocal()
	var set []string
	apply := func(changed []string) (name, reason string) {
		set = changed
		return e.apply(changed)
	}
	if text := e.Config.Set(pairs, protectedOK, apply); text != "" {
		c.Err("ERR " + text)
		return
	}
	if slices.Contains(set, "maxmemory") {
		e.applyMaxMemory()
	}
	for _, text := range e.Config.NoEffectNotices(set...) {
		e.env.Logf(cluster.LevelNotice, "%s", text)
	}
	c.OK()
}

// apply puts changed directives into effect.
func (e *Engine) apply(changed []string) (name, reason string) {
	reconfigure := false
	for _, n := range changed {
		switch {
		case n == "tls-port":
			return n, "Unable to listen on this port. Check server logs."
		case n == "port":
			if err := e.host.Apply(n); err != nil {
				return n, err.Error()
			}
			if e.busPort == 0 {
				e.busPort = e.Facts.TCPPort + 10000 // the bus keeps its port
			}
			e.Facts.TCPPort = int(e.settings.Port)
			reconfigure = true
		case n == "tls-cluster" || n == "tls-replication":
			if e.Config.Bool(n) {
				return n, "Unable to update TLS configuration. Check server logs."
			}
			reconfigure = true
		case n == "cluster-bus-port-protected-mode":
			if e.Config.BusProtectionUnmet() {
				return n, "can't enable cluster-bus-port-protected-mode while tls-cluster is disabled, as that leaves the cluster bus port " +
					"unauthenticated; enable tls-cluster first, or in the same CONFIG SET command"
			}
		case n == "cluster-slot-stats-enabled" || n == "key-memory-histograms":
			mem := e.stats.WantsMemoryTracked()
			if mem && !e.stats.TracksMemory {
				return n, "memory tracking cannot be enabled at runtime"
			}
			e.stats.TracksMemory = mem
			reconfigure = true
		case strings.HasPrefix(n, "cluster-"):
			reconfigure = true
		case n == "notify-keyspace-events": // it is only read from the settings
		case strings.Contains(n, "-max-listpack-") || n == "set-max-intset-entries" || n == "maxmemory-policy" || strings.HasPrefix(n, "lfu-"),
			n == "list-compress-depth":
			*e.DB.Limits = e.encodingLimits()
		case n == "repl-backlog-size" && e.downstream.Backlog.Active():
			e.downstream.CreateBacklog()
		case n == "requirepass":
			e.users.SetRequirePass()
		case n == "repl-ping-replica-period":
			reconfigure = true
		default:
			if err := e.host.Apply(n); err != nil {
				return n, err.Error()
			}
		}
	}
	if reconfigure {
		e.configure()
	}
	return "", ""
}

// configure hands the cluster directives to the core.
func (e *Engine) configure() {
	set := Settings(e.Config)
	set.DropPacketFilter = e.debug.dropFilter
	if set.BusPort == 0 {
		set.BusPort = e.busPort
	}
	e.request(cluster.Configure{Settings: set})
}

// Settings returns the directives that the cluster core uses.
func Settings(c *config.Config) cluster.Settings {
	endpoint := cluster.EndpointIP
	switch c.Text("cluster-preferred-endpoint-type") {
	case "hostname":
		endpoint = cluster.EndpointHostname
	case "unknown-endpoint":
		endpoint = cluster.EndpointUnknown
	}
	n := func(name string) int { return int(c.Int(name)) }
	return cluster.Settings{
		NodeTimeout:              c.Int("cluster-node-timeout"),
		PingInterval:             c.Int("cluster-ping-interval"),
		Port:                     n("port"),
		TLSPort:                  n("tls-port"),
		BusPort:                  n("cluster-port"),
		TLSCluster:               c.Bool("tls-cluster"),
		AnnounceIP:               c.Text("cluster-announce-ip"),
		AnnouncePort:             n("cluster-announce-port"),
		AnnounceTLSPort:          n("cluster-announce-tls-port"),
		AnnounceBusPort:          n("cluster-announce-bus-port"),
		AnnounceHostname:         c.Text("cluster-announce-hostname"),
		AnnounceNodename:         c.Text("cluster-announce-human-nodename"),
		TLSReplication:           c.Bool("tls-replication"),
		Endpoint:                 endpoint,
		RequireFullCoverage:      c.Bool("cluster-require-full-coverage"),
		AllowReadsWhenDown:       c.Bool("cluster-allow-reads-when-down"),
		AllowPubSubShardWhenDown: c.Bool("cluster-allow-pubsubshard-when-down"),
		AllowReplicaMigration:    c.Bool("cluster-allow-replica-migration"),
		ReplicaNoFailover:        c.Bool("cluster-replica-no-failover"),
		ReplicaValidityFactor:    n("cluster-replica-validity-factor"),
		MigrationBarrier:         n("cluster-migration-barrier"),
		ReplPingPeriod:           n("repl-ping-replica-period"),
		LinkSendbufLimit:         c.Int("cluster-link-sendbuf-limit"),
		DropPacketFilter:         -1,
	}
}

func configRewrite(e *Engine, c *client.Conn) {
	if e.Facts.ConfigFile == "" {
		c.Err("ERR The server is running without a config file")
		return
	}
	if err := e.rewriteConfig(); err != nil {
		c.Err("ERR Rewriting config file: " + err.Error())
		return
	}
	c.OK()
}

func (e *Engine) rewriteConfig() error {
	var users []string
	if e.settings.ACLFile == "" {
		users = acl.Lines(e.users.ByName)
	}
	e.Config.WriteUsers(users)
	return e.host.Rewrite(e.Config)
}

func configResetStat(e *Engine, c *client.Conn) {
	e.stats.Reset()
	e.persistence.saves.resetStats()
	e.persistence.rewrites.resetStats()
	c.OK()
}

// encodingLimits returns the directives that decide how values are encoded.
func (e *Engine) encodingLimits() store.Limits {
	n := func(directive string) int { return int(min(e.Config.Int(directive), math.MaxInt32)) }
	return store.Limits{
		IntsetEntries: n("set-max-intset-entries"),
		SetEntries:    n("set-max-listpack-entries"), SetValue: n("set-max-listpack-value"),
		HashEntries: n("hash-max-listpack-entries"), HashValue: n("hash-max-listpack-value"),
		ZSetEntries: n("zset-max-listpack-entries"), ZSetValue: n("zset-max-listpack-value"),
		ListSize: n("list-max-listpack-size"), CompressLists: n("list-compress-depth") > 0,
		Changes:   strings.HasSuffix(e.settings.MaxMemoryPolicy, "-lrm"),
		Frequency: strings.HasSuffix(e.settings.MaxMemoryPolicy, "-lfu"),
		LogFactor: n("lfu-log-factor"), DecayTime: n("lfu-decay-time"),
		PlainItem: e.DB.Limits.PlainItem,
	}
}
