package server

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/slotdiff/slotdiff/node/aof"
	"github.com/slotdiff/slotdiff/node/command"
	"github.com/slotdiff/slotdiff/node/compat"
	"github.com/slotdiff/slotdiff/node/rdb"
)

// load fills the keyspace from the AOF if that is on, and otherwise from the RDB file. It then reconciles the keys with the slot table and
// starts appending to the AOF. Mirrors server.c:loadDataFromDisk and what follows it in main.
func (s *server) load() error {
	s.engine.SetLoading(true)
	s.loadDelay.Store(s.cfg.Int("key-load-delay"))
	if !s.cfg.Bool("appendonly") {
		if err := s.loadDump(); err != nil {
			return err
		}
	} else {
		if err := s.loadAOF(); err != nil {
			return err
		}
		s.engine.ResumeOffset(s.aof.LastOffset())
		s.aof.EmptyBase = s.emptyBase()
		if err := s.aof.Start(); err != nil {
			return startupErrorf("Can't open the append-only file: %v", err)
		}
		s.engine.SetAOF(true)
	}
	s.engine.SetLoading(false)
	s.progress = nil
	s.engine.Reconcile()
	s.performReady()
	if s.fatal != nil {
		return s.fatal
	}
	return s.setAppendOnly(s.cfg.Bool("appendonly")) // CONFIG SET may have changed it while loading
}

// emptyBase returns the contents of a new AOF's base file.
func (s *server) emptyBase() []byte {
	if !s.cfg.Bool("aof-use-rdb-preamble") {
		return nil
	}
	var b bytes.Buffer
	w := rdb.NewWriter(&b)
	w.Start(rdb.Head{RedisVersion: compat.Version, Created: s.now / 1000, AOFBase: true}, 0, 0)
	_, _ = w.End() // writes to a buffer cannot fail
	return b.Bytes()
}

func (s *server) openAOF() (*aof.Log, error) {
	log, err := aof.Open(s.dir, s.cfg.Text("appenddirname"), s.cfg.Text("appendfilename"))
	if err == nil {
		log.KeepHistory = s.cfg.Bool("aof-disable-auto-gc")
		log.Offset = s.engine.ReplOffset
	}
	return log, err
}

// loadAOF loads the append-only file. Its errors have Redis's wording, because scripts look for it.
func (s *server) loadAOF() (err error) {
	start := time.Now()
	if s.aof, err = s.openAOF(); err != nil {
		return err
	}
	s.aof.CorruptTail = s.cfg.Int("aof-load-corrupt-tail-max-size")
	commands, total := 0, s.aof.Size()
	s.progress = func() (int64, int64) { return s.aof.Progress(), total }
	found, err := s.aof.LoadInto(s.cfg.Bool("aof-load-truncated"), aof.Into{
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
	if found.Cut != nil {
		s.logTruncation(found.Cut)
	}
	if path, ok := errors.AsType[*os.PathError](err); ok && path.Op == "open" {
		return startupErrorf("Fatal error: can't open the append log file %s for reading: %s. Check %s.manifest.",
			filepath.Base(path.Path), capitalize(path.Err.Error()), s.cfg.Text("appendfilename"))
	}
	if format, ok := errors.AsType[*aof.FormatError](err); ok {
		path := filepath.Join(s.cfg.Text("appenddirname"), format.File)
		size := int64(0)
		if fi, err := os.Stat(filepath.Join(s.aof.Dir(), format.File)); err == nil {
			size = fi.Size()
		}
		return startupErrorf("Bad file format reading the append only file %s at offset %d.          "+
			"make a backup of your AOF file, then use ./redis-check-aof --fix <filename.manifest>.          "+
			"Alternatively you can set the 'aof-load-corrupt-tail-max-size' configuration option to %d and restart the server.",
			path, format.Offset, size-format.Offset)
	}
	if short, ok := errors.AsType[*aof.ShortError](err); ok && len(found.Files) < s.aof.Files()-1 {
		return startupErrorf("Fatal error: the truncated file is not the last file: %s", short.File)
	} else if ok {
		return startupErrorf("Unexpected end of file reading the append only file %s. "+
			"You can: 1) Make a backup of your AOF file, then use ./redis-check-aof --fix <filename.manifest>. "+
			"2) Alternatively you can set the 'aof-load-truncated' configuration option to yes and restart the server.",
			short.File)
	}
	if run, ok := errors.AsType[*aof.RunError](err); ok {
		if unknown, ok := errors.AsType[command.UnknownReplay](err); ok {
			return startupErrorf("Unknown command '%s' reading the append only file %s", string(unknown), run.File)
		}
	}
	if err != nil {
		return err
	}
	if len(found.Files) > 0 {
		s.log.notice("DB loaded from append only file: %.3f seconds", time.Since(start).Seconds())
	}
	return nil
}

func (s *server) logTruncation(cut *aof.ShortError) {
	if cut.Multi {
		s.log.warning("Revert incomplete MULTI/EXEC transaction in AOF file %s", cut.File)
	}
	directive := "aof-load-truncated"
	if cut.Corrupt {
		directive = "aof-load-corrupt-tail-max-size"
		s.log.warning("!!! Warning: corrupt AOF file tail!!!")
	} else {
		s.log.warning("!!! Warning: short read while loading the AOF file %s!!!", cut.File)
	}
	s.log.warning("!!! Truncating the AOF %s at offset %d !!!", cut.File, cut.Offset)
	s.log.warning("AOF %s loaded anyway because %s is enabled", cut.File, directive)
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
		var expired [][]byte
		s.progress = fileProgress(f)
		if head, expired, err = s.readRDB(f, master); err == nil {
			s.engine.Resume(head)
			s.engine.ExpiredWhileDown(expired)
		}
		err = errors.Join(err, f.Close())
	}
	if s.engine.ShuttingDown() {
		return err
	}
	if err != nil {
		s.log.warning("%s: %v", s.cfg.Text("dbfilename"), err)
		return startupErrorf("Fatal error loading the DB, check server logs. Exiting.")
	}
	s.log.notice("DB loaded from disk: %.3f seconds", time.Since(start).Seconds())
	return nil
}

// readRDB reads an RDB file into the keyspace and returns the keys that had expired. It may read past the end of the RDB data.
func (s *server) readRDB(from io.Reader, expire bool) (head rdb.Head, expired [][]byte, err error) {
	loaded, empty := 0, 0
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
		switch {
		case in:
			loaded++
		case k.Value != nil:
			expired = append(expired, k.Name)
		default:
			if empty++; empty <= 10 && !s.cfg.Bool("hide-user-data-from-log") {
				s.log.notice("RDB: skipping empty key: %s", k.Name)
			}
		}
		return nil
	})
	if err != nil {
		return head, expired, err
	}
	s.engine.LoadHead(head)
	s.engine.Loaded(loaded, len(expired))
	if head.RedisVersion != "" {
		s.log.notice("Loading RDB produced by version %s", head.RedisVersion)
	}
	skipped := ""
	if empty > 0 {
		skipped = ", empty keys skipped: " + itoa(empty)
	}
	s.log.notice("Done loading RDB, keys loaded: %d, keys expired: %d%s.", loaded, len(expired), skipped)
	return head, expired, nil
}
