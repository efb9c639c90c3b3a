package command

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/repl"
)

func init() {
	register(map[string]handler{"info": func(e *Engine, c *Client) {
		var words []string
		for _, a := range c.argv[1:] {
			words = append(words, table.Option(a))
		}
		c.verbatim([]byte(e.info(words)))
	}})
}

// sections are those of INFO in Redis's order; the flag says whether they are
// shown without being asked for.
var sections = []struct {
	name, title string
	byDefault   bool
	fields      func(e *Engine, add func(name string, value any))
}{
	{"server", "Server", true, infoServer},
	{"clients", "Clients", true, infoClients},
	{"memory", "Memory", true, infoMemory},
	{"persistence", "Persistence", true, infoPersistence},
	{"threads", "Threads", true, infoThreads},
	{"stats", "Stats", true, infoStats},
	{"replication", "Replication", true, infoReplication},
	{"cpu", "CPU", true, infoCPU},
	{"hotkeys", "Hotkeys", true, infoHotkeys},
	{"modules", "Modules", true, func(*Engine, func(string, any)) {}},
	{"commandstats", "Commandstats", false, infoCommands},
	{"errorstats", "Errorstats", true, infoErrors},
	{"latencystats", "Latencystats", false, infoLatencies},
	{"cluster", "Cluster", true, func(e *Engine, add func(string, any)) { add("cluster_enabled", b2i(!e.standalone)) }},
	{"keyspace", "Keyspace", true, infoKeyspace},
	{keySizes, "Keysizes", true, infoKeySizes},
}

// info makes the text of INFO. Mirrors server.c:genRedisInfoString in its
// sections, names and order. A counter of something that this node never does is 0.
func (e *Engine) info(words []string) string {
	all := slices.Contains(words, "all") || slices.Contains(words, "everything")
	byDefault := len(words) == 0 || slices.Contains(words, "default")
	var b strings.Builder
	add := func(name string, value any) { fmt.Fprintf(&b, "%s:%v\r\n", name, value) }
	for _, s := range sections {
		if !all && !(byDefault && s.byDefault) && !slices.Contains(words, s.name) {
			continue
		}
		if b.Len() > 0 {
			b.WriteString("\r\n")
		}
		fmt.Fprintf(&b, "# %s\r\n", s.title)
		s.fields(e, add)
		if s.name == keySizes && slices.Contains(words, keySizes) {
			infoKeyMemory(e, add)
		}
	}
	return b.String()
}

func infoServer(e *Engine, add func(string, any)) {
	up := (e.now - e.Facts.StartTime) / 1000
	add("redis_version", Version)
	add("redis_git_sha1", "00000000")
	add("redis_git_dirty", 0)
	add("redis_build_id", "slotnode")
	add("redis_mode", e.Mode())
	add("os", e.Facts.OS)
	add("arch_bits", 64)
	add("monotonic_clock", "Go")
	add("multiplexing_api", "Go")
	add("atomicvar_api", "Go")
	add("gcc_version", "0.0.0") // what Redis reports for another compiler
	add("process_id", e.Facts.PID)
	add("process_supervised", cmp.Or(e.Facts.Supervisor, "no"))
	add("run_id", e.Facts.RunID)
	add("tcp_port", e.Facts.TCPPort)
	add("server_time_usec", e.nowUS)
	add("uptime_in_seconds", up)
	add("uptime_in_days", up/86400)
	add("hz", e.Config.Text("hz"))
	add("configured_hz", e.Config.Text("hz"))
	add("lru_clock", e.now/1000&(1<<24-1))
	add("executable", e.Facts.Executable)
	add("config_file", e.Facts.ConfigFile)
	add("io_threads_active", 0)
	if e.ending != nil {
		add("shutdown_in_milliseconds", max(e.ending.until-e.steady, 0))
	}
	var listener strings.Builder
	listener.WriteString("name=tcp")
	for _, ip := range splitWords(e.Config.Text("bind")) {
		listener.WriteString(",bind=" + ip)
	}
	add("listener0", listener.String()+",port="+strconv.Itoa(e.Facts.TCPPort))
}

func infoClients(e *Engine, add func(string, any)) {
	blocked, pubsub, watching, inTable := 0, 0, 0, 0
	for _, c := range e.clients {
		blocked += b2i(c.blocked != nil)
		pubsub += b2i(c.subscriptions() > 0)
		watching += b2i(len(c.watched) > 0)
		inTable += b2i(c.blocked != nil && c.blocked.until != 0)
	}
	add("connected_clients", len(e.clients)-len(e.replicas))
	add("cluster_connections", e.clusterConnections())
	add("maxclients", e.Config.Text("maxclients"))
	u := e.gauges.Traffic()
	add("client_recent_max_input_buffer", u.RecentInput)
	add("client_recent_max_output_buffer", u.RecentOutput)
	add("blocked_clients", blocked)
	add("tracking_clients", e.tracking.clients)
	add("pubsub_clients", pubsub)
	add("watching_clients", watching)
	add("clients_in_timeout_table", inTable)
	add("total_watched_keys", len(e.watchers))
	add("total_blocking_keys", len(e.waiting))
	gone := 0
	for _, clients := range e.waiting {
		gone += b2i(slices.ContainsFunc(clients, waitsForGone))
	}
	add("total_blocking_keys_on_nokey", gone)
}

// infoMaster is what a replica says of the link to its master.
func infoMaster(e *Engine, m *masterLink, add func(string, any)) {
	f := e.follower
	seconds := func(since int64) int64 { return (e.steady - since) / 1000 }
	syncs := f.State() == repl.Sync
	add("role", "slave")
	add("master_host", m.host)
	add("master_port", m.port)
	if e.MasterLinkUp() {
		add("master_link_status", "up")
		add("master_last_io_seconds_ago", seconds(f.Heard))
	} else {
		add("master_link_status", "down")
		add("master_last_io_seconds_ago", -1)
	}
	add("master_sync_in_progress", b2i(syncs))
	add("slave_read_repl_offset", e.history.Offset+e.unread())
	add("slave_repl_offset", e.history.Offset)
	add("replica_full_sync_buffer_size", f.Held())
	add("replica_full_sync_buffer_peak", f.Peak)
	add("master_current_sync_attempts", f.Attempts)
	add("master_total_sync_attempts", f.AllAttempts)
	if syncs {
		percent := 0.0
		if f.Size > 0 {
			percent = float64(f.Came) / float64(f.Size) * 100
		}
		add("master_sync_total_bytes", f.Size)
		add("master_sync_read_bytes", f.Came)
		add("master_sync_left_bytes", f.Size-f.Came)
		add("master_sync_perc", fmt.Sprintf("%.2f", percent))
		add("master_sync_last_io_seconds_ago", seconds(f.Heard))
	}
	down := f.Down / 1000
	switch {
	case e.MasterLinkUp():
		add("master_link_up_since_seconds", seconds(f.UpSince))
		add("master_client_io_thread", 0)
	case f.DownSince != 0:
		add("master_link_down_since_seconds", seconds(f.DownSince))
		down += seconds(f.DownSince)
	default:
		add("master_link_down_since_seconds", -1)
	}
	add("total_disconnect_time_sec", down)
	add("slave_priority", e.Config.Text("replica-priority"))
	add("slave_read_only", b2i(e.Config.Bool("replica-read-only")))
	add("replica_announced", b2i(e.Config.Bool("replica-announced")))
}

func infoReplication(e *Engine, add func(string, any)) {
	if m := e.following(); m != nil {
		infoMaster(e, m, add)
	} else {
		add("role", "master")
	}
	replicas := e.takers()
	for _, c := range e.replicas {
		replicas += b2i(c.replica.main == nil)
	}
	add("connected_slaves", replicas)
	if e.Config.Int("min-replicas-to-write") > 0 && e.Config.Int("min-replicas-max-lag") > 0 {
		add("min_slaves_good_slaves", e.goodReplicas())
	}
	shown := 0
	for _, c := range e.replicas {
		if c.replica.main != nil {
			continue // the other connection is shown
		}
		ip, port := c.replicaAddr()
		lag := int64(0)
		if c.replica.state == onlineReplica {
			lag = (e.steady - c.replica.heard) / 1000
		}
		add("slave"+strconv.Itoa(shown), fmt.Sprintf("ip=%s,port=%d,state=%s,offset=%d,lag=%d,io-thread=0", ip, port, c.replica.state, c.replica.acked, lag))
		shown++
	}
	add("master_failover_state", e.handoverState())
	h := e.history
	first := int64(0)
	if h.Active() {
		first = h.Offset - int64(h.Len()) + 1
	}
	second := int64(-1)
	if h.OldUntil >= 0 {
		second = h.OldUntil + 1
	}
	add("master_replid", h.ID)
	add("master_replid2", h.OldID)
	add("master_repl_offset", e.history.Offset)
	add("second_repl_offset", second)
	add("repl_backlog_active", b2i(h.Active()))
	add("repl_backlog_size", e.Config.Text("repl-backlog-size"))
	add("repl_backlog_first_byte_offset", first)
	add("repl_backlog_histlen", h.Len())
}

func infoErrors(e *Engine, add func(string, any)) {
	for _, code := range sortedNames(e.stats.byError) {
		add("errorstat_"+code, fmt.Sprintf("count=%d", e.stats.byError[code]))
	}
}

func infoKeyspace(e *Engine, add func(string, any)) {
	if n := e.DB.Len(); n > 0 {
		ttl, _ := e.DB.Expiry(e.now)
		add("db0", fmt.Sprintf("keys=%d,expires=%d,avg_ttl=%d,subexpiry=%d", n, e.DB.Expires(), ttl, e.DB.WithFields()))
	}
}
