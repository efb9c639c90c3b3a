package server

import (
	"cmp"
	"errors"
	"syscall"
)

// writeLog appends what changed in this turn, before anyone is told of it. With appendfsync always it is on disk when writeLog
// returns, and a log that cannot be written ends the node before it answers. Else it is on disk about a second later, and what
// cannot be written is kept: until it can, the node takes no writes. Mirrors aof.c:flushAppendOnlyFile.
func (s *server) writeLog() {
	if s.data == nil {
		return
	}
	s.text = s.engine.AppendJournal(s.text)
	always := s.cfg.Text("appendfsync") == "always" && !s.leavesDisk()
	if s.logError != nil && !always && s.now-s.tried < logRetry {
		return
	}
	if len(s.text) > 0 {
		s.engine.DelayLog()
	}
	err := s.data.Append(s.text)
	if always {
		if err = errors.Join(err, s.data.Sync()); err != nil {
			s.log.warning("Can't recover from AOF write error when the AOF fsync policy is 'always': %v. Exiting...", err)
			s.fatal = err
		}
	}
	if err != nil {
		if s.logError == nil {
			s.log.warning("Error writing to the AOF file: %v", err)
		}
		s.tried = s.now
	} else {
		if s.logError != nil {
			s.log.notice("AOF write error looks solved, Redis can write again.")
		}
		if s.text = s.text[:0]; cap(s.text) > maxKeptLog {
			s.text = nil
		}
		s.maybeSync()
	}
	if err == nil && !s.data.Unsynced() && !s.data.Aside() {
		s.fsync.err = nil
		s.engine.LogSynced(s.engine.ReplOffset())
	}
	s.logError = err
	err = cmp.Or(err, s.fsync.err)
	reason := ""
	if number, ok := errors.AsType[syscall.Errno](err); ok {
		reason = capital(number.Error())
	} else if err != nil {
		reason = err.Error()
	}
	s.engine.SetLogError(reason)
}

// leavesDisk reports whether the log is not synced now, so that a file which is being written gets the whole disk.
// Mirrors aof.c:flushAppendOnlyFile.
func (s *server) leavesDisk() bool {
	return (s.saving != nil || s.rewriting != nil) && s.cfg.Bool("no-appendfsync-on-rewrite")
}

const (
	// logRetry is how long a log that could not be written is left alone, in ms.
	logRetry = 1000
	// maxKeptLog is the largest buffer that is kept for the next turn, in bytes.
	maxKeptLog = 1 << 20
)

// switchLog puts a changed appendonly into effect: the log begins with all keys that are there, or
// ends. Mirrors aof.c:startAppendOnly and stopAppendOnly.
func (s *server) switchLog(on bool) error {
	if on == (s.data != nil) || s.progress != nil { // load applies it when all keys are there
		return nil
	}
	if !on {
		s.writeLog()
		s.stopRewriting()
		s.fsync.err = nil
		s.engine.SetJournal(false)
		err := s.closeLog()
		s.data, s.text, s.logError = nil, nil, nil
		s.engine.SetLogError("")
		return err
	}
	data, err := s.openLog()
	if err != nil {
		return err
	}
	s.data = data
	if err := s.renewLog(); err != nil {
		s.data = nil
		s.engine.SetJournal(false)
		return errors.Join(err, data.Close())
	}
	return nil
}

// closeLog closes the append-only file, with its final offset unless writes are missing.
func (s *server) closeLog() error {
	if s.logError != nil || s.fatal != nil {
		return s.data.Close()
	}
	return s.data.Finish()
}
