package server

import (
	"cmp"
	"context"
	"errors"
)

// flushAOF appends this iteration's writes to the AOF, before any reply is sent. With appendfsync always, they are on disk when it returns,
// and a write error stops the node before it replies. Otherwise they reach the disk about a second later; after a write error the data is
// kept for a retry, and the node rejects writes until that succeeds. Mirrors aof.c:flushAppendOnlyFile.
func (s *server) flushAOF() {
	if s.aof == nil {
		return
	}
	s.aofBuf = s.engine.AppendAOF(s.aofBuf)
	always := s.cfg.Text("appendfsync") == "always" && !s.fsyncSuspended()
	if s.aofWriteErr != nil && !always && s.now-s.aofFailedAt < aofRetryInterval {
		return
	}
	if len(s.aofBuf) > 0 {
		s.engine.DelayLog()
	}
	err := s.aof.Append(s.aofBuf)
	if always {
		if err = errors.Join(err, s.aof.Sync()); err != nil {
			s.log.warning("Can't recover from AOF write error when the AOF fsync policy is 'always': %v. Exiting...", err)
			s.fatal = err
		}
	}
	if err != nil {
		if s.aofWriteErr == nil {
			s.log.warning("Error writing to the AOF file: %v", err)
		}
		s.aofFailedAt = s.now
	} else {
		if s.aofWriteErr != nil {
			s.log.notice("AOF write error looks solved, Redis can write again.")
		}
		if s.aofBuf = s.aofBuf[:0]; cap(s.aofBuf) > maxKeptAOFBuffer {
			s.aofBuf = nil
		}
		s.maybeSync()
	}
	if err == nil && !s.aof.Unsynced() && !s.aof.Aside() {
		s.fsync.err = nil
		s.engine.LogSynced(s.engine.ReplOffset())
	}
	s.aofWriteErr = err
	s.engine.SetLogError(strerror(cmp.Or(err, s.fsync.err)))
}

// fsyncSuspended reports whether no-appendfsync-on-rewrite currently leaves the disk to a background save or rewrite. Mirrors
// aof.c:flushAppendOnlyFile.
func (s *server) fsyncSuspended() bool {
	return (s.saving != nil || s.rewriting != nil) && s.cfg.Bool("no-appendfsync-on-rewrite")
}

const (
	// aofRetryInterval is the wait after a failed AOF write, in ms.
	aofRetryInterval = 1000
	// maxKeptAOFBuffer is the capacity, in bytes, above which the AOF buffer is freed after a write.
	maxKeptAOFBuffer = 1 << 20
)

// setAppendOnly turns the AOF on, starting with a rewrite of the whole keyspace, or off. Mirrors aof.c:startAppendOnly and stopAppendOnly.
func (s *server) setAppendOnly(on bool) error {
	if on == (s.aof != nil) || s.progress != nil { // during startup, load applies the setting once the data is loaded
		return nil
	}
	if !on {
		s.flushAOF()
		s.stopRewriting()
		s.fsync.err = nil
		s.engine.SetAOF(false)
		err := s.closeAOF()
		s.aof, s.aofBuf, s.aofWriteErr = nil, nil, nil
		s.engine.SetLogError("")
		return err
	}
	data, err := s.openAOF()
	if err != nil {
		return err
	}
	s.aof = data
	if err := s.restartAOF(); err != nil {
		s.aof = nil
		s.engine.SetAOF(false)
		return errors.Join(err, data.Close())
	}
	return nil
}

// closeAOF closes the append-only file. It records the final replication offset unless writes are missing or the node was killed.
func (s *server) closeAOF() error {
	if s.aofWriteErr != nil || s.fatal != nil || errors.Is(context.Cause(s.ctx), errKilled) {
		return s.aof.Close()
	}
	return s.aof.Finish()
}
