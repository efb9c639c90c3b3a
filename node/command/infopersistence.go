package command

import "fmt"

// infoPersistence mirrors the section of server.c:genRedisInfoString.
func infoPersistence(e *Engine, add func(string, any)) {
	loading, async := e.syncLoading()
	add("loading", b2i(e.loading.on || loading && !async))
	add("async_loading", b2i(async))
	for _, name := range []string{"current_cow_peak", "current_cow_size", "current_cow_size_age"} {
		add(name, 0)
	}
	u := e.gauges.Traffic()
	add("current_fork_perc", fmt.Sprintf("%.2f", percent(u.KeysSaved, u.KeysToSave)))
	add("current_save_keys_processed", u.KeysSaved)
	add("current_save_keys_total", u.KeysToSave)
	status := func(failed bool) string {
		if failed {
			return "err"
		}
		return "ok"
	}
	add("rdb_changes_since_last_save", e.saves.changes)
	add("rdb_bgsave_in_progress", b2i(e.saves.running || e.sendsSnapshot()))
	add("rdb_last_save_time", e.saves.last)
	add("rdb_last_bgsave_status", status(e.saves.failed))
	add("rdb_last_bgsave_time_sec", e.saves.lastSeconds())
	add("rdb_current_bgsave_time_sec", e.saves.seconds(e.now))
	add("rdb_saves", e.saves.count)
	add("rdb_saves_consecutive_failures", e.saves.failures)
	add("rdb_last_cow_size", 0)
	add("rdb_last_load_keys_expired", e.loading.expired)
	add("rdb_last_load_keys_loaded", e.loading.keys)
	add("aof_enabled", b2i(e.journal.log))
	add("aof_rewrite_in_progress", b2i(e.rewrites.running))
	add("aof_rewrite_scheduled", b2i(e.rewrites.due))
	add("aof_last_rewrite_time_sec", e.rewrites.lastSeconds())
	add("aof_current_rewrite_time_sec", e.rewrites.seconds(e.now))
	add("aof_last_bgrewrite_status", status(e.rewrites.failed))
	add("aof_rewrites", e.rewrites.count)
	add("aof_rewrites_consecutive_failures", e.rewrites.failures)
	add("aof_last_write_status", status(e.logError != ""))
	add("aof_last_cow_size", 0)
	add("module_fork_in_progress", 0)
	add("module_fork_last_cow_size", 0)
	if e.journal.log {
		log := e.host.LogState()
		add("aof_current_size", log.Size)
		add("aof_base_size", log.BaseSize)
		add("aof_pending_rewrite", b2i(e.rewrites.due))
		add("aof_buffer_length", len(e.journal.text)+log.Unwritten)
		add("aof_pending_bio_fsync", b2i(log.Syncing))
		add("aof_delayed_fsync", 0) // no write waits for an fsync
	}
	if l := e.loading; l.on {
		add("loading_start_time", e.Facts.StartTime/1000)
		add("loading_total_bytes", l.total)
		add("loading_loaded_bytes", l.read)
		add("loading_loaded_perc", fmt.Sprintf("%.2f", percent(l.read, l.total)))
		add("loading_eta_seconds", max((e.steady-e.Facts.StartTime)/1000*(l.total-l.read)/(l.read+1), 1))
	}
}
