package command

import (
	"fmt"

	"github.com/slotdiff/slotdiff/node/internal/clock"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
	"github.com/slotdiff/slotdiff/node/internal/stats"
)

// infoPersistence mirrors the section of server.c:genRedisInfoString.
func (e *Engine) infoPersistence(add func(string, any)) {
	loading, async := e.upstream.Loading()
	add("loading", cstr.BoolInt(e.persistence.loading.on || loading && !async))
	add("async_loading", cstr.BoolInt(async))
	for _, name := range []string{"current_cow_peak", "current_cow_size", "current_cow_size_age"} {
		add(name, 0)
	}
	u := e.env.Gauges.Traffic()
	add("current_fork_perc", fmt.Sprintf("%.2f", stats.Percent(u.KeysSaved, u.KeysToSave)))
	add("current_save_keys_processed", u.KeysSaved)
	add("current_save_keys_total", u.KeysToSave)
	status := func(failed bool) string {
		if failed {
			return "err"
		}
		return "ok"
	}
	add("rdb_changes_since_last_save", e.propagation.Changes)
	add("rdb_bgsave_in_progress", cstr.BoolInt(e.saving() || e.downstream.SendsSnapshot()))
	add("rdb_last_save_time", e.persistence.saves.last)
	add("rdb_last_bgsave_status", status(e.persistence.saves.failed))
	add("rdb_last_bgsave_time_sec", e.persistence.saves.lastSeconds())
	add("rdb_current_bgsave_time_sec", e.persistence.saves.seconds(e.clock.Now))
	add("rdb_saves", e.persistence.saves.count)
	add("rdb_saves_consecutive_failures", e.persistence.saves.failures)
	add("rdb_last_cow_size", 0)
	add("rdb_last_load_keys_expired", e.persistence.loading.expired)
	add("rdb_last_load_keys_loaded", e.persistence.loading.keys)
	add("aof_enabled", cstr.BoolInt(e.propagation.AOF))
	add("aof_rewrite_in_progress", cstr.BoolInt(e.persistence.rewrites.running))
	add("aof_rewrite_scheduled", cstr.BoolInt(e.persistence.rewrites.due))
	add("aof_last_rewrite_time_sec", e.persistence.rewrites.lastSeconds())
	add("aof_current_rewrite_time_sec", e.persistence.rewrites.seconds(e.clock.Now))
	add("aof_last_bgrewrite_status", status(e.persistence.rewrites.failed))
	add("aof_rewrites", e.persistence.rewrites.count)
	add("aof_rewrites_consecutive_failures", e.persistence.rewrites.failures)
	add("aof_last_write_status", status(e.persistence.aofError != ""))
	add("aof_last_cow_size", 0)
	add("module_fork_in_progress", 0)
	add("module_fork_last_cow_size", 0)
	if e.propagation.AOF {
		log := e.host.LogState()
		add("aof_current_size", log.Size)
		add("aof_base_size", log.BaseSize)
		add("aof_pending_rewrite", cstr.BoolInt(e.persistence.rewrites.due))
		add("aof_buffer_length", e.propagation.Buffered()+log.Unwritten)
		add("aof_pending_bio_fsync", cstr.BoolInt(log.Syncing))
		add("aof_delayed_fsync", 0) // no write waits for an fsync
	}
	if l := e.persistence.loading; l.on {
		add("loading_start_time", e.Facts.StartTime/1000)
		add("loading_total_bytes", l.total)
		add("loading_loaded_bytes", l.read)
		add("loading_loaded_perc", fmt.Sprintf("%.2f", stats.Percent(l.read, l.total)))
		add("loading_eta_seconds", max(e.clock.Mono.Sub(clock.Mono(e.Facts.StartTime))/1000*(l.total-l.read)/(l.read+1), 1))
	}
}
