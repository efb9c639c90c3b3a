package server

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/slotdiff/slotdiff/node/aof"
	"github.com/slotdiff/slotdiff/node/command"
	"github.com/slotdiff/slotdiff/node/rdb"
)

// load fills the keyspace from the append-only file, if that is on, else from the RDB file, brings it and the slot table
// together, and begins to log. Mirrors server.c:loadDataFromDisk and what follows it in main.
func (s *server) load() error {
	s.engine.SetLoading(true)
	if !s.cfg.Bool("appendonly") {
		if err := s.loadDump(); err != nil {
			return err
		}
	} else {
		if err := s.loadLog(); err != nil {
			return err
		}
		if err := s.data.Start(); err != nil {
			return refuse("Can't open the append-only file: %v", err)
		}
		s.engine.SetJournal(true)
	}
	s.engine.SetLoading(false)
	s.engine.Reconcile()
	s.performReady()
	return s.fatal
}

func (s *server) openLog() (*aof.Log, error) {
	log, err := aof.Open(s.dir, s.cfg.Text("appenddirname"), s.cfg.Text("appendfilename"))
	if err == nil {
		log.KeepHistory = s.cfg.Bool("aof-disable-auto-gc")
	}
	return log, err
}

// loadLog says what Redis says of a log that it cannot read; scripts look for it.
func (s *server) loadLog() (err error) {
	start := time.Now()
	if s.data, err = s.openLog(); err != nil {
		return err
	}
	s.data.CorruptTail = s.cfg.Int("aof-load-corrupt-tail-max-size")
	commands := 0
	found, err := s.data.LoadInto(s.cfg.Bool("aof-load-truncated"), aof.Into{
		Run: func(argv [][]byte) error {
			s.delayLoad()
			if commands++; commands%commandsAtOnce == 0 {
				if err := s.answerWhileLoading(); err != nil {
					return err
				}
			}
			if len(argv) > 2 {
				s.engine.Keep(argv[2])
			}
			return s.engine.Replay(argv)
		},
		Check: s.engine.CheckReplay,
		Snapshot: func(from io.Reader) (int64, error) {
			head, _, err := s.readRDB(from, false)
			return head.Size, err
		},
	})
	if found.Adopted {
		s.log.notice("Successfully migrated an old-style AOF file (%s) into the AOF directory (%s).",
			s.cfg.Text("appendfilename"), s.cfg.Text("appenddirname"))
	}
	if format, ok := errors.AsType[*aof.FormatError](err); ok {
		path := filepath.Join(s.cfg.Text("appenddirname"), format.File)
		size := int64(0)
		if fi, err := os.Stat(filepath.Join(s.data.Dir(), format.File)); err == nil {
			size = fi.Size()
		}
		return refuse("Bad file format reading the append only file %s at offset %d.          make a backup of your AOF file, then use ./redis-check-aof --fix <filename.manifest>.          Alternatively you can set the 'aof-load-corrupt-tail-max-size' configuration option to %d and restart the server.",
			path, format.Offset, size-format.Offset)
	}
	if short, ok := errors.AsType[*aof.ShortError](err); ok && len(found.Files) < s.data.Files()-1 {
		return refuse("Fatal error: the truncated file is not the last file: %s", short.File)
	} else if ok {
		return refuse("Unexpected end of file reading the append only file %s. You can: 1) Make a backup of your AOF file, then use ./redis-check-aof --fix <filename.manifest>. 2) Alternatively you can set the 'aof-load-truncated' configuration option to yes and restart the server.",
			short.File)
	}
	if run, ok := errors.AsType[*aof.RunError](err); ok {
		if unknown, ok := errors.AsType[command.UnknownReplay](err); ok {
			return refuse("Unknown command '%s' reading the append only file %s", string(unknown), run.File)
		}
	}
	if err != nil {
		return err
	}
	if cut := found.Cut; cut != nil {
		if cut.Multi {
			s.log.warning("Revert incomplete MULTI/EXEC transaction in AOF file %s", cut.File)
		}
		if cut.Corrupt {
			s.log.warning("!!! Warning: corrupt AOF file tail!!!")
		} else {
			s.log.warning("!!! Warning: short read while loading the AOF file %s!!!", cut.File)
		}
		s.log.warning("!!! Truncating the AOF %s at offset %d !!!", cut.File, cut.Offset)
	}
	if len(found.Files) > 0 {
		s.log.notice("DB loaded from append only file: %.3f seconds", time.Since(start).Seconds())
	}
	return nil
}

// loadDump fills the keyspace from the RDB file, if there is one. Mirrors server.c:loadDataFromDisk.
func (s *server) loadDump() error {
	start := time.Now()
	f, err := os.Open(s.dumpFile())
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if err == nil {
		master := !s.engine.IsReplica()
		var head rdb.Head
		var expired int
		if head, expired, err = s.readRDB(f, master); err == nil && expired == 0 {
			s.engine.Resume(head)
		}
		err = errors.Join(err, f.Close())
	}
	if s.engine.ShuttingDown() {
		return err
	}
	if err != nil {
		s.log.warning("%s: %v", s.cfg.Text("dbfilename"), err)
		return refuse("Fatal error loading the DB, check server logs. Exiting.")
	}
	s.log.notice("DB loaded from disk: %.3f seconds", time.Since(start).Seconds())
	return nil
}

// readRDB reads a file into the keyspace, and returns how many keys had expired. It may have read on behind the end of the file.
func (s *server) readRDB(from io.Reader, expire bool) (head rdb.Head, expired int, err error) {
	loaded := 0
	file := &meter{Reader: from, every: s.cfg.Int("loading-process-events-interval-bytes")}
	head, err = rdb.Read(file, s.engine.VerifiesFiles(), func(k rdb.Key) error {
		s.delayLoad()
		if file.due() {
			if err := s.answerWhileLoading(); err != nil {
				return err
			}
		}
		in, isNew := s.engine.Load(k, expire)
		if !isNew {
			return fmt.Errorf("RDB has duplicated key %q", k.Name)
		}
		if in {
			loaded++
		} else {
			expired++
		}
		return nil
	})
	if err != nil {
		return head, expired, err
	}
	s.engine.LoadHead(head)
	s.engine.Loaded(loaded, expired)
	if head.RedisVersion != "" {
		s.log.notice("Loading RDB produced by version %s", head.RedisVersion)
	}
	s.log.notice("Done loading RDB, keys loaded: %d, keys expired: %d.", loaded, expired)
	return head, expired, nil
}
