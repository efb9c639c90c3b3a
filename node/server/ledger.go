package server

import (
	"errors"
	"os"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/policy"
)

// ledger records the decisions of hardened mode, one per line, in a file that is created on the first decision. A line is written before
// any effect of its decision leaves the node.
type ledger struct {
	path    string
	file    *os.File // nil until the first decision
	pending []byte
	log     *logger
}

func (l *ledger) add(r *policy.Record) {
	level := cluster.LevelNotice
	if r.ReasonCode != "" || r.Fallback != "" {
		level = cluster.LevelWarning
	}
	l.log.Log(level, r.String())
	l.pending = r.AppendLine(l.pending)
}

// write appends the pending lines to the file.
func (l *ledger) write() (err error) {
	if len(l.pending) == 0 {
		return nil
	}
	if l.file == nil {
		if l.file, err = os.OpenFile(l.path, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644); err != nil {
			return err
		}
	}
	_, err = l.file.Write(l.pending)
	l.pending = l.pending[:0]
	return err
}

func (l *ledger) close() error {
	if l.file == nil {
		return nil
	}
	return errors.Join(l.write(), l.file.Close())
}

// newPolicy creates the policy selected by the mode directive.
func (s *server) newPolicy() *policy.Policy {
	s.ledger = &ledger{path: s.inDir(s.cfg.Text("hardened-ledger")), log: s.log}
	return policy.New(policy.Config{
		Hardened: s.cfg.Text("mode") == "hardened", Budget: int(s.cfg.Int("hardened-budget")), Record: s.ledger.add,
	})
}

// observeDrift records a sign of drift before the client gets its reply.
func (s *server) observeDrift(now cluster.Time, d cluster.Drift) {
	s.policy.Observe(now, d)
	s.writeLedger()
}

// writeLedger writes pending decisions. If that fails, the node falls back to strict mode, so that no defense goes unrecorded.
func (s *server) writeLedger() {
	if err := s.ledger.write(); err != nil {
		s.log.warning("Falling back to strict mode: can't write the hardened-ledger file: %v", err)
		s.policy.End("the ledger cannot be written")
	}
}
