package server

// fsync is the state of appendfsync everysec. The disk is synced in the background, so that no client waits for it.
type fsync struct {
	running bool
	stale   bool  // the log was replaced since the running one began, so its offset means nothing
	began   int64 // ms
	err     error // of the last one; writes are refused until one succeeds
}

// fsynced is the end of an fsync in the background.
type fsynced struct {
	offset int64 // of the replication stream when it began
	done   func()
	err    error
}

// maybeSync begins an fsync if one is due. All changes must have been appended. Mirrors aof.c:aof_background_fsync.
func (s *server) maybeSync() {
	f := &s.fsync
	if f.running || !s.data.Unsynced() || s.now-f.began < 1000 || s.leavesDisk() || s.cfg.Text("appendfsync") != "everysec" && f.err == nil {
		return
	}
	f.running, f.stale, f.began = true, s.data.Aside(), s.now
	run, done := s.data.BeginSync()
	offset := s.engine.ReplOffset()
	s.spawn(func() { s.send(fsynced{offset, done, run()}) })
}

func (s *server) handleFsynced(ev fsynced) {
	s.fsync.running = false
	if s.data == nil {
		return
	}
	if s.fsync.err = ev.err; ev.err != nil {
		s.log.warning("Can't sync the AOF file: %v", ev.err)
		return
	}
	ev.done()
	if !s.fsync.stale && s.data.Unsynced() { // otherwise writeLog reports a later offset
		s.engine.LogSynced(ev.offset)
	}
}
