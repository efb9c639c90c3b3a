package command

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/node/compat"
	"github.com/slotdiff/slotdiff/node/internal/clock"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
)

type infoSection struct {
	name, title string
	byDefault   bool // it is shown without being named
	fields      func(add func(name string, value any))
}

// newInfoSections returns the sections in Redis's order.
func (e *Engine) newInfoSections() []infoSection {
	return []infoSection{
		{"server", "Server", true, e.infoServer},
		{"clients", "Clients", true, e.infoClients},
		{"memory", "Memory", true, e.stats.InfoMemory},
		{"persistence", "Persistence", true, e.infoPersistence},
		{"threads", "Threads", true, e.stats.InfoThreads},
		{"stats", "Stats", true, e.stats.InfoStats},
		{"replication", "Replication", true, e.downstream.Info},
		{"cpu", "CPU", true, e.stats.InfoCPU},
		{"hotkeys", "Hotkeys", true, e.stats.InfoHotkeys},
		{"modules", "Modules", true, func(func(string, any)) {}},
		{"commandstats", "Commandstats", false, e.stats.InfoCommands},
		{"errorstats", "Errorstats", true, e.stats.InfoErrors},
		{"latencystats", "Latencystats", false, e.stats.InfoLatencies},
		{"cluster", "Cluster", true, func(add func(string, any)) { add("cluster_enabled", cstr.BoolInt(!e.env.Standalone)) }},
		{"keyspace", "Keyspace", true, e.stats.InfoKeyspace},
		{keySizes, "Keysizes", true, e.stats.InfoKeySizes},
	}
}

// appendInfo appends the text of INFO. Mirrors server.c:genRedisInfoString in sections, names and order. Counters of unsupported features are 0.
func (e *Engine) appendInfo(b []byte, words []string) []byte {
	all := slices.Contains(words, "all") || slices.Contains(words, "everything")
	byDefault := len(words) == 0 || slices.Contains(words, "default")
	add := func(name string, value any) { b = appendInfoField(b, name, value) }
	start := len(b)
	if e.infoSections == nil {
		e.infoSections = e.newInfoSections()
	}
	for _, s := range e.infoSections {
		if !all && !(byDefault && s.byDefault) && !slices.Contains(words, s.name) {
			continue
		}
		if len(b) > start {
			b = append(b, "\r\n"...)
		}
		b = append(append(append(b, "# "...), s.title...), "\r\n"...)
		s.fields(add)
		if s.name == keySizes && slices.Contains(words, keySizes) {
			e.stats.InfoKeyMemory(add)
		}
	}
	return b
}

// appendInfoField appends one line of INFO. It formats the frequent types without package fmt, which takes several times as long.
func appendInfoField(b []byte, name string, value any) []byte {
	b = append(append(b, name...), ':')
	switch v := value.(type) {
	case string:
		b = append(b, v...)
	case int:
		b = strconv.AppendInt(b, int64(v), 10)
	case int64:
		b = strconv.AppendInt(b, v, 10)
	default:
		b = fmt.Append(b, v)
	}
	return append(b, "\r\n"...)
}

func (e *Engine) infoServer(add func(string, any)) {
	up := e.clock.Now.Sub(clock.Real(e.Facts.StartTime)) / 1000
	add("redis_version", compat.Version)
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
	add("server_time_usec", e.clock.NowMicros)
	add("uptime_in_seconds", up)
	add("uptime_in_days", up/86400)
	add("hz", e.settings.Hz)
	add("configured_hz", e.settings.Hz)
	add("lru_clock", e.clock.Now.Seconds()&(1<<24-1))
	add("executable", e.Facts.Executable)
	add("config_file", e.Facts.ConfigFile)
	add("io_threads_active", 0)
	if e.shutdown.pending != nil {
		add("shutdown_in_milliseconds", max(e.shutdown.pending.deadline-e.clock.Mono, 0))
	}
	var listener strings.Builder
	listener.WriteString("name=tcp")
	for _, ip := range e.settings.Bind {
		listener.WriteString(",bind=" + ip)
	}
	add("listener0", listener.String()+",port="+strconv.Itoa(e.Facts.TCPPort))
}

func (e *Engine) infoClients(add func(string, any)) {
	blocked, pubsub, watching, inTable := cstr.BoolInt(e.upstream.Held()), 0, 0, 0
	for _, c := range e.clients.All {
		blocked += cstr.BoolInt(c.Wait != nil)
		pubsub += cstr.BoolInt(c.Subscriptions() > 0)
		watching += cstr.BoolInt(len(c.Watched) > 0)
		inTable += cstr.BoolInt(c.Wait != nil && c.Wait.Deadline != 0)
	}
	add("connected_clients", len(e.clients.All)-e.downstream.Receivers())
	add("cluster_connections", e.clusterConnections())
	add("maxclients", e.settings.MaxClients)
	u := e.env.Gauges.Traffic()
	add("client_recent_max_input_buffer", u.RecentInput)
	add("client_recent_max_output_buffer", u.RecentOutput)
	add("blocked_clients", blocked)
	add("tracking_clients", e.tracking.Trackers)
	add("pubsub_clients", pubsub)
	add("watching_clients", watching)
	add("clients_in_timeout_table", inTable)
	add("total_watched_keys", len(e.watchers.byKey))
	add("total_blocking_keys", len(e.blocking.byKey))
	gone := 0
	for _, clients := range e.blocking.byKey {
		gone += cstr.BoolInt(slices.ContainsFunc(clients, waitsForGone))
	}
	add("total_blocking_keys_on_nokey", gone)
}

const keySizes = "keysizes"
