package command

import (
	"fmt"

	"github.com/slotdiff/slotdiff/node/command/acl"
)

// infoStats mirrors the section of server.c:genRedisInfoString. What this node never does is counted with 0: it
// defragments nothing, has one thread for commands and forks no process.
func infoStats(e *Engine, add func(string, any)) {
	u, base, p := e.gauges.Traffic(), &e.stats.traffic, &e.paces
	replIn, replOut := u.MasterIn-base.MasterIn, u.ReplicaIn-base.ReplicaIn
	kb := func(name string, p *pace) { add(name, fmt.Sprintf("%.2f", float64(p.perSecond())/1024)) }
	zeros := func(names ...string) {
		for _, n := range names {
			add(n, 0)
		}
	}
	add("total_connections_received", e.stats.connections)
	add("total_commands_processed", e.stats.commands)
	add("instantaneous_ops_per_sec", p.commands.perSecond())
	add("total_net_input_bytes", u.Received-base.Received+replIn)
	add("total_net_output_bytes", u.Sent-base.Sent+replOut)
	add("total_net_repl_input_bytes", replIn)
	add("total_net_repl_output_bytes", replOut)
	kb("instantaneous_input_kbps", &p.received)
	kb("instantaneous_output_kbps", &p.sent)
	kb("instantaneous_input_repl_kbps", &p.masterIn)
	kb("instantaneous_output_repl_kbps", &p.replicaIn)
	add("rejected_connections", e.stats.rejected)
	add("sync_full", e.stats.fullSyncs)
	add("sync_partial_ok", e.stats.partialOK)
	add("sync_partial_err", e.stats.partialErr)
	add("expired_subkeys", e.stats.expiredFields)
	add("expired_subkeys_active", e.stats.expiredFieldsActive)
	add("expired_keys", e.stats.expired)
	add("expired_keys_active", e.stats.expiredActive)
	_, overdue := e.DB.Expiry(e.now)
	add("expired_stale_perc", fmt.Sprintf("%.2f", percent(int64(overdue), int64(e.DB.Expires()))))
	add("expired_time_cap_reached_count", e.stats.expireCutShort)
	add("expire_cycle_cpu_milliseconds", e.stats.expireMicros/1000)
	add("evicted_keys", e.stats.evicted)
	add("evicted_clients", e.stats.evictedClients)
	add("evicted_scripts", e.stats.evictedScripts)
	over := int64(0)
	if e.stats.overLimitSince != 0 {
		over = e.steady - e.stats.overLimitSince
	}
	add("total_eviction_exceeded_time", e.stats.overLimit+over)
	add("current_eviction_exceeded_time", over)
	add("keyspace_hits", e.stats.hits)
	add("keyspace_misses", e.stats.misses)
	add("pubsub_channels", len(e.channels))
	add("pubsub_patterns", len(e.patterns))
	add("pubsubshard_channels", len(e.shards))
	zeros("latest_fork_usec", "total_forks")
	add("migrate_cached_sockets", u.MigrateSockets)
	add("slave_expires_tracked_keys", len(e.localExpiries))
	zeros("active_defrag_hits", "active_defrag_misses", "active_defrag_key_hits", "active_defrag_key_misses", "total_active_defrag_time", "current_active_defrag_time")
	add("tracking_total_keys", len(e.tracking.keys))
	add("tracking_total_items", e.tracking.items)
	add("tracking_total_prefixes", len(e.tracking.prefixes))
	add("unexpected_error_replies", e.stats.unexpected)
	add("total_error_replies", e.stats.errors)
	add("dump_payload_sanitizations", e.stats.payloadsChecked)
	add("total_reads_processed", u.Reads-base.Reads)
	add("total_writes_processed", u.Writes-base.Writes)
	zeros("io_threaded_reads_processed", "io_threaded_writes_processed", "io_threaded_total_prefetch_batches", "io_threaded_total_prefetch_entries")
	add("client_query_buffer_limit_disconnections", e.stats.queryCut)
	add("client_output_buffer_limit_disconnections", e.stats.outputCut)
	add("reply_buffer_shrinks", u.RepliesShrunk-base.RepliesShrunk)
	add("reply_buffer_expands", u.RepliesGrown-base.RepliesGrown)
	add("eventloop_cycles", e.stats.turns)
	add("eventloop_duration_sum", u.Busy-base.Busy)
	add("eventloop_duration_cmd_sum", e.stats.micros)
	add("instantaneous_eventloop_cycles_per_sec", p.turns.perSecond())
	add("instantaneous_eventloop_duration_usec", p.busy.perSecond()/max(p.turns.perSecond(), 1))
	add("acl_access_denied_auth", e.stats.denied[acl.DeniedAuth])
	add("acl_access_denied_cmd", e.stats.denied[acl.DeniedCommand])
	add("acl_access_denied_key", e.stats.denied[acl.DeniedKey])
	add("acl_access_denied_channel", e.stats.denied[acl.DeniedChannel])
	add("acl_access_denied_tls_cert", 0)
}

// infoThreads describes the one thread that serves clients.
func infoThreads(e *Engine, add func(string, any)) {
	u, base := e.gauges.Traffic(), &e.stats.traffic
	add("io_thread_0", fmt.Sprintf("clients=%d,reads=%d,writes=%d", len(e.clients), u.Reads-base.Reads, u.Writes-base.Writes))
}

// infoCPU mirrors the section of server.c:genRedisInfoString; this node has no child processes.
func infoCPU(e *Engine, add func(string, any)) {
	u := e.gauges.Usage()
	seconds := func(us int64) string { return fmt.Sprintf("%d.%06d", us/1e6, us%1e6) }
	add("used_cpu_sys", seconds(u.SystemCPU))
	add("used_cpu_user", seconds(u.UserCPU))
	add("used_cpu_sys_children", seconds(0))
	add("used_cpu_user_children", seconds(0))
	if u.OwnThread { // Redis too leaves these out where it cannot measure them
		add("used_cpu_sys_main_thread", seconds(u.ThreadSystemCPU))
		add("used_cpu_user_main_thread", seconds(u.ThreadUserCPU))
	}
}
