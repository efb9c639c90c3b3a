package stats

import (
	"fmt"

	"github.com/slotdiff/slotdiff/node/command/acl"
)

// InfoStats mirrors the section of server.c:genRedisInfoString. The counters for defragmentation, I/O threads and forks are always 0.
func (s *Stats) InfoStats(add func(string, any)) {
	u, base, p := s.Gauges.Traffic(), &s.trafficAtReset, &s.rates
	sizes := s.source.TableSizes()
	replIn, replOut := u.MasterIn-base.MasterIn, u.ReplicaIn-base.ReplicaIn
	kb := func(name string, p *rate) { add(name, twoDecimals(float64(p.perSecond())/1024)) }
	zeros := func(names ...string) {
		for _, n := range names {
			add(n, 0)
		}
	}
	add("total_connections_received", s.Connections)
	add("total_commands_processed", s.Commands)
	add("instantaneous_ops_per_sec", p.commands.perSecond())
	add("total_net_input_bytes", u.Received-base.Received+replIn)
	add("total_net_output_bytes", u.Sent-base.Sent+replOut)
	add("total_net_repl_input_bytes", replIn)
	add("total_net_repl_output_bytes", replOut)
	kb("instantaneous_input_kbps", &p.received)
	kb("instantaneous_output_kbps", &p.sent)
	kb("instantaneous_input_repl_kbps", &p.masterIn)
	kb("instantaneous_output_repl_kbps", &p.replicaIn)
	add("rejected_connections", s.Rejected)
	add("sync_full", s.FullSyncs)
	add("sync_partial_ok", s.PartialSyncs)
	add("sync_partial_err", s.PartialSyncsDenied)
	add("expired_subkeys", s.ExpiredFields)
	add("expired_subkeys_active", s.ExpiredFieldsActive)
	add("expired_keys", s.Expired)
	add("expired_keys_active", s.ExpiredActive)
	_, overdue := s.DB.Expiry(s.Clock.Now.Ms())
	add("expired_stale_perc", twoDecimals(Percent(int64(overdue), int64(s.DB.Expires()))))
	add("expired_time_cap_reached_count", s.ExpireTimeCapped)
	add("expire_cycle_cpu_milliseconds", s.ExpireMicros/1000)
	add("evicted_keys", s.Evicted)
	add("evicted_clients", s.EvictedClients)
	add("evicted_scripts", s.EvictedScripts)
	over := int64(0)
	if s.overLimitSince != 0 {
		over = s.Clock.Mono.Sub(s.overLimitSince)
	}
	add("total_eviction_exceeded_time", s.overLimit+over)
	add("current_eviction_exceeded_time", over)
	add("keyspace_hits", s.Hits)
	add("keyspace_misses", s.Misses)
	add("pubsub_channels", sizes.Channels)
	add("pubsub_patterns", sizes.Patterns)
	add("pubsubshard_channels", sizes.ShardChannels)
	zeros("latest_fork_usec", "total_forks")
	add("migrate_cached_sockets", u.MigrateSockets)
	add("slave_expires_tracked_keys", sizes.LocalExpiries)
	zeros("active_defrag_hits", "active_defrag_misses", "active_defrag_key_hits", "active_defrag_key_misses", "total_active_defrag_time", "current_active_defrag_time")
	add("tracking_total_keys", sizes.TrackedKeys)
	add("tracking_total_items", sizes.TrackedItems)
	add("tracking_total_prefixes", sizes.TrackedPrefixes)
	add("unexpected_error_replies", s.UnexpectedErrors)
	add("total_error_replies", s.Errors)
	add("dump_payload_sanitizations", s.PayloadsChecked)
	add("total_reads_processed", u.Reads-base.Reads)
	add("total_writes_processed", u.Writes-base.Writes)
	zeros("io_threaded_reads_processed", "io_threaded_writes_processed", "io_threaded_total_prefetch_batches", "io_threaded_total_prefetch_entries")
	add("client_query_buffer_limit_disconnections", s.QueryLimitDisconnects)
	add("client_output_buffer_limit_disconnections", s.OutputLimitDisconnects)
	add("reply_buffer_shrinks", u.RepliesShrunk-base.RepliesShrunk)
	add("reply_buffer_expands", u.RepliesGrown-base.RepliesGrown)
	add("eventloop_cycles", s.Cycles)
	add("eventloop_duration_sum", u.Busy-base.Busy)
	add("eventloop_duration_cmd_sum", s.CommandMicros)
	add("instantaneous_eventloop_cycles_per_sec", p.turns.perSecond())
	add("instantaneous_eventloop_duration_usec", p.busy.perSecond()/max(p.turns.perSecond(), 1))
	add("acl_access_denied_auth", s.ACLDenied[acl.DeniedAuth])
	add("acl_access_denied_cmd", s.ACLDenied[acl.DeniedCommand])
	add("acl_access_denied_key", s.ACLDenied[acl.DeniedKey])
	add("acl_access_denied_channel", s.ACLDenied[acl.DeniedChannel])
	add("acl_access_denied_tls_cert", 0)
}

// InfoThreads describes the one thread that serves clients.
func (s *Stats) InfoThreads(add func(string, any)) {
	u, base := s.Gauges.Traffic(), &s.trafficAtReset
	add("io_thread_0", fmt.Sprintf("clients=%d,reads=%d,writes=%d", len(s.Clients.All), u.Reads-base.Reads, u.Writes-base.Writes))
}

// InfoCPU mirrors the section of server.c:genRedisInfoString; this node has no child processes.
func (s *Stats) InfoCPU(add func(string, any)) {
	u := s.Gauges.Usage()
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
