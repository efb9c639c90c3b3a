package server

// fsync is the state of appendfsync everysec. The disk is synced in the background, so that no client waits for it.
type fsync struct {
	running bool
	stale   bool  // the AOF was replaced since the running fsync began, so its offset is meaningless
	began   int64 // when the last fsync began, in ms
	err     error // the result of the last fsync; writes are rejected until one succeeds
}

// maybeSync starts a background fsync if one is due. All writes must have been appended. Mirrors aof.c:aof_background_fsync.
func (s *server) maybeSync() {
	f := &s.fsync
	if f.running || !s.aof.Unsynced() || s.now-f.began < 1000 || s.fsyncSuspended() ||
		s.cfg.Text("appendfsync") != "everysec" && f.err == nil {
		return
	}
	f.running, f.stale, f.began = true, s.aof.Aside(), s.now
	run, done := s.aof.BeginSync()
	offset := s.engine.ReplOffset()
	s.spawn(func() {
		err := run()
		s.send(func() { s.handleFsynced(offset, done, err) })
	})
}

// handleFsynced ends a background fsync. offset is the replication offset when it began.
func (s *server) handleFsynced(offset int64, done func(), err error) {
	s.fsync.running = false
	if s.aof == nil {
		return
	}
	if s.fsync.err = err; err != nil {
		s.log.warning("Can't sync the AOF file: %v", err)
		return
	}
	done()
	if !s.fsync.stale && s.aof.Unsynced() { // otherwise flushAOF reports a later offset
		s.engine.LogSynced(offset)
	}
}
