package server

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"

	"golang.org/x/sys/unix"
)

func (s *server) dumpFile() string { return filepath.Join(s.dir, s.cfg.Text("dbfilename")) }

// startSave opens a temporary file in the data directory and takes a snapshot to write to it.
func (s *server) startSave() (sn *snapshot, tmp *os.File, err error) {
	s.followDir()
	tmp, err = os.OpenFile(s.inDir(fmt.Sprintf("temp-%d.rdb", pid)), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if errors.Is(err, os.ErrExist) { // an abandoned save still has the name that Redis uses
		tmp, err = os.CreateTemp(s.dir, fmt.Sprintf("temp-%d-*.rdb", pid))
	}
	if err != nil {
		s.log.warning("Failed opening the temp RDB file for saving: %v", err)
		return nil, nil, err
	}
	return s.newSnapshot(s.engine.SaveHead(), s.syncing(tmp, "rdb-save-incremental-fsync")), tmp, nil
}

// finishSave writes the snapshot and durably replaces the RDB file with it. Mirrors rdb.c:rdbSave.
func finishSave(sn *snapshot, tmp, home *os.File, name string, next func() ([]slotKeys, error)) error {
	defer runtime.KeepAlive(home)
	var err error
	sn.size, err = sn.write(next)
	if err == nil {
		err = tmp.Chmod(0o644)
	}
	if err == nil {
		err = tmp.Sync()
	}
	err = errors.Join(err, tmp.Close())
	if err == nil && !sn.unlessAborted(func() { err = renameIn(home, filepath.Base(tmp.Name()), name) }) {
		err = errAborted
	}
	if err != nil {
		return errors.Join(err, unix.Unlinkat(int(home.Fd()), filepath.Base(tmp.Name()), 0))
	}
	return nil
}

func syncDir(path string) error {
	dir, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}

// Save implements command.Host.
func (h *host) Save() error {
	s := (*server)(h)
	s.stopSaving()
	sn, tmp, err := s.startSave()
	if err != nil {
		return err
	}
	path := tmp.Name()
	s.savingTo.Store(&path)
	defer s.savingTo.Store(nil)
	err = finishSave(sn, tmp, s.dirFile, s.cfg.Text("dbfilename"), func() ([]slotKeys, error) { return sn.nextBatch(), nil })
	s.logSaved(sn, err)
	return err
}

func (s *server) logSaved(sn *snapshot, err error) {
	if err != nil {
		sn.keys.Close()
		s.log.warning("Error saving DB to disk: %v", err)
	} else {
		s.log.notice("BGSAVE done, %d keys saved, %d keys skipped, %d bytes written.", sn.keys.Keys, sn.skipped, sn.size)
		s.log.notice("DB saved on disk")
	}
}

// SaveInBackground implements command.Host.
func (h *host) SaveInBackground() {
	s := (*server)(h)
	sn, tmp, err := s.startSave()
	if err != nil {
		// The engine gets the error after the current command has finished.
		s.spawn(func() { s.send(func() { s.handleSaved(nil, err) }) })
		return
	}
	s.log.notice("Background saving started by pid %d", pid)
	s.saving = sn
	home, name, cpus := s.dirFile, s.cfg.Text("dbfilename"), s.cfg.Text("bgsave-cpulist")
	s.spawn(func() {
		s.pin(cpus)
		err := finishSave(sn, tmp, home, name, func() ([]slotKeys, error) { return s.requestKeys(sn) })
		s.send(func() { s.handleSaved(sn, err) })
	})
}

// StopSaving implements command.DataHost.
func (h *host) StopSaving() { (*server)(h).stopSaving() }

// stopSaving aborts the background save, if any.
func (s *server) stopSaving() {
	if s.saving != nil {
		s.saving.abort()
		s.saving = nil
	}
}

// handleSaved ends a background save. sn is nil if it could not start.
func (s *server) handleSaved(sn *snapshot, err error) {
	if sn != nil {
		sn.keys.Close()
	}
	if sn != s.saving {
		return // it was aborted
	}
	s.saving = nil
	if sn != nil {
		s.logSaved(sn, err)
	}
	if err == nil {
		s.log.notice("Background saving terminated with success")
	} else {
		s.log.warning("Background saving error")
	}
	s.engine.Saved(err)
}
