package server

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/slotdiff/slotdiff/node/aof"
	"github.com/slotdiff/slotdiff/node/command"
)

// rewritten is the result of an AOF rewrite that has written its base file, or failed.
type rewritten struct {
	sn    *snapshot
	log   *aof.Log
	path  string
	plain bool // the base consists of commands, not RDB
	err   error
}

// RewriteLog implements command.DataHost. New writes go to a new incremental file while a snapshot is written as the base. With appendonly
// off, only the base is written.
func (h *host) RewriteLog() (err error) {
	s := (*server)(h)
	s.followDir()
	log := s.aof
	if log != nil {
		s.flushAOF() // the snapshot includes these writes, so they belong in the old file
		if err = s.aofWriteErr; err == nil {
			err = log.BeginRewrite()
		}
	} else if log, err = s.openAOF(); err == nil {
		err = log.BeginBase()
	}
	if err == nil {
		err = s.writeBase(log)
	}
	if err != nil {
		s.log.warning("Can't rewrite the append only file: %v", err)
	}
	return err
}

// restartAOF starts a new AOF from the current keyspace. The old AOF stays valid until the new base is on disk.
func (s *server) restartAOF() error {
	s.stopRewriting() // its snapshot is out of date
	s.fsync.stale = true
	if err := s.aof.BeginAnew(); err != nil {
		return err
	}
	s.engine.SetAOF(true)
	s.aofBuf = nil
	return s.engine.RewriteLog()
}

// stopRewriting aborts a rewrite that is running or scheduled.
func (s *server) stopRewriting() {
	if s.rewriting != nil {
		s.log.notice("Stopping the running AOF rewrite")
		s.rewriting.abort()
		s.rewriting = nil
	}
	s.engine.RewriteCanceled()
}

// writeBase starts writing the keyspace to a temporary file that will become the AOF's base.
func (s *server) writeBase(log *aof.Log) error {
	tmp, err := os.CreateTemp(log.Dir(), fmt.Sprintf("temp-rewriteaof-bg-%d-*.aof", pid))
	if err != nil {
		return err
	}
	s.log.notice("Background append only file rewriting started by pid %d", pid)
	head := s.engine.SaveHead()
	head.AOFBase = true
	to := s.syncing(tmp, "aof-rewrite-incremental-fsync")
	end := rewritten{sn: s.newSnapshot(head, to), log: log, path: tmp.Name(), plain: !s.cfg.Bool("aof-use-rdb-preamble")}
	s.rewriting = end.sn
	stamp, cpus := s.engine.TimeStamp(), s.cfg.Text("aof-rewrite-cpulist")
	s.spawn(func() {
		s.pin(cpus)
		next := func() ([]slotKeys, error) { return s.requestKeys(end.sn) }
		var err error
		if end.plain {
			err = end.sn.writeCommands(to, stamp, next)
		} else {
			_, err = end.sn.write(next)
		}
		if err == nil {
			err = errors.Join(tmp.Chmod(0o644), tmp.Sync())
		}
		end.err = errors.Join(err, tmp.Close())
		if !s.send(func() { s.handleRewritten(end) }) {
			os.Remove(end.path)
		}
	})
	return nil
}

func (s *server) handleRewritten(ev rewritten) {
	s.followDir()
	ev.path = filepath.Join(ev.log.Dir(), filepath.Base(ev.path))
	ev.sn.keys.Close()
	err := ev.err
	if ev.sn != s.rewriting {
		err = errAborted
	}
	switch {
	case err != nil:
		err = errors.Join(err, os.Remove(ev.path))
	case ev.log != s.aof && s.aof != nil:
	case ev.plain:
		err = ev.log.FinishPlainRewrite(ev.path)
	default:
		err = ev.log.FinishRewrite(ev.path)
	}
	if ev.log != s.aof {
		err = errors.Join(err, ev.log.Close())
	}
	if ev.sn != s.rewriting {
		s.log.notice("Background AOF rewrite ended: %v", err)
		return
	}
	s.rewriting = nil
	s.engine.Rewritten(err)
	if err != nil {
		s.rewriteFailed = s.now
		s.log.warning("Background AOF rewrite terminated with error: %v", err)
		return
	}
	s.log.notice("AOF rewrite done, %d keys saved, %d keys skipped.", ev.sn.keys.Keys, ev.sn.skipped)
	s.log.notice("Background AOF rewrite finished successfully")
}

// retryRewrite returns how long to wait after a failed rewrite, in ms. Every failure leaves one more file, so from the third on the wait
// doubles from a minute up to an hour. Mirrors aof.c:aofRewriteLimited.
func retryRewrite(files int) int64 {
	failures := files - 2 // an AOF normally has a base and one incremental file
	if failures < 3 {
		return 5000
	}
	return min(int64(1)<<min(failures-3, 6), 60) * 60_000
}

// maybeRewrite starts a rewrite if the AOF has grown enough or has no base yet. Mirrors that part of server.c:serverCron.
func (s *server) maybeRewrite() {
	if s.aof == nil || s.engine.Rewriting() || s.rewriteFailed != 0 && s.now-s.rewriteFailed < retryRewrite(s.aof.Files()) {
		return
	}
	if s.aof.Aside() || s.aof.Grown(s.cfg.Int("auto-aof-rewrite-min-size"), s.cfg.Int("auto-aof-rewrite-percentage")) {
		s.log.notice("Starting automatic rewriting of AOF")
		if s.engine.RewriteLog() != nil {
			s.rewriteFailed = s.now
		}
	}
}

// LogState implements command.DataHost.
func (h *host) LogState() command.LogState {
	return command.LogState{
		Size: h.aof.Size(), BaseSize: h.aof.BaseSize(), Unwritten: len(h.aofBuf), Syncing: h.fsync.running, Initial: h.aof.Aside(),
	}
}
