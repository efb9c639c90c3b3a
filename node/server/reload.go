package server

import (
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/slotdiff/slotdiff/node/aof"
	"github.com/slotdiff/slotdiff/node/rdb"
)

// Reload implements command.Reloader.
func (h *host) Reload(merge bool) error {
	s := (*server)(h)
	f, err := os.Open(s.dumpFile())
	if err != nil {
		return err
	}
	defer f.Close()
	keys := 0
	var expired [][]byte
	head, err := rdb.Read(f, s.engine.VerifiesFiles(), func(k rdb.Key) error {
		if merge {
			s.engine.DB.Delete(k.Name)
		}
		switch loaded, isNew := s.engine.Load(k, !s.engine.DB.KeepExpired); {
		case !isNew:
			return fmt.Errorf("RDB has duplicated key %q", k.Name)
		case loaded:
			keys++
		default:
			expired = append(expired, k.Name)
		}
		return nil
	})
	if err == nil {
		s.engine.Loaded(keys, len(expired))
		s.engine.ExpiredWhileDown(expired)
		err = s.engine.AddHead(head, merge)
	}
	return err
}

// ReloadLog implements command.Reloader.
func (h *host) ReloadLog() error {
	s := (*server)(h)
	s.flushAOF()
	log, err := s.openAOF()
	if err != nil {
		return err
	}
	s.engine.ForgetData()
	_, err = log.LoadInto(s.cfg.Bool("aof-load-truncated"), aof.Into{
		Run: s.engine.Replay,
		Snapshot: func(from io.Reader) (int64, error) {
			head, _, err := s.readRDB(from, false)
			return head.Size, err
		},
	})
	if err == nil && log.Files() == 0 { // Redis has dropped its keys by now too
		err = errors.New("there is no append-only file to load")
	}
	return errors.Join(err, log.Close())
}
