package server

import (
	"errors"
	"os"
	"path/filepath"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/policy"
)

// ledger keeps the decisions of hardened mode: a line each, in a file that is made with the first. A line is written before anything that
// the decision allows leaves the node.
type ledger struct {
	path string
	file *os.File // nil: there was no decision yet
	due  []byte
	log  *logger
}

func (l *ledger) add(r *policy.Record) {
	level := cluster.LevelNotice
	if r.ReasonCode != "" || r.Fallback != "" {
		level = cluster.LevelWarning
	}
	l.log.Log(level, r.String())
	l.due = r.AppendLine(l.due)
}

// write writes what is due.
func (l *ledger) write() (err error) {
	if len(l.due) == 0 {
		return nil
	}
	if l.file == nil {
		if l.file, err = os.OpenFile(l.path, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644); err != nil {
			return err
		}
	}
	_, err = l.file.Write(l.due)
	l.due = l.due[:0]
	return err
}

func (l *ledger) close() error {
	if l.file == nil {
		return nil
	}
	return errors.Join(l.write(), l.file.Close())
}

// newPolicy makes the policy that the mode directive asks for.
func (s *server) newPolicy() *policy.Policy {
	path := s.cfg.Text("hardened-ledger")
	if !filepath.IsAbs(path) {
		path = filepath.Join(s.dir, path)
	}
	s.ledger = &ledger{path: path, log: s.log}
	return policy.New(policy.Config{
		Hardened: s.cfg.Text("mode") == "hardened", Budget: int(s.cfg.Int("hardened-budget")), Record: s.ledger.add,
	})
}

// observeDrift records a sign of drift before the client gets its reply.
func (s *server) observeDrift(now cluster.Time, d cluster.Drift) {
	s.policy.Observe(now, d)
	s.writeLedger()
}

// writeLedger ends the defences where they cannot be recorded.
func (s *server) writeLedger() {
	if err := s.ledger.write(); err != nil {
		s.log.warning("Strict mode from here on: can't write the ledger: %v", err)
		s.policy.End("the ledger cannot be written")
	}
}
