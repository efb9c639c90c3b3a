package server

import (
	"errors"
	"fmt"
	"syscall"

	"github.com/slotdiff/slotdiff/node/cluster"
)

// performReady performs the core's pending effects in order.
func (s *server) performReady() {
	for s.core.HasReady() && s.fatal == nil {
		rd := s.core.Ready()
		for _, r := range rd.Log {
			s.log.Log(r.Level, r.Text)
		}
		for i := range rd.Marks {
			s.log.Log(cluster.LevelWarning, rd.Marks[i].String())
		}
		s.writeLedger()
		if rd.Persist != nil {
			if err := s.nodes.save(rd.Persist, rd.Sync); err != nil && s.saveMayFail {
				s.saveErr = err
			} else if err != nil {
				s.log.warning("Could not save the cluster config file: %v", err)
				s.log.warning("Fatal: can't update cluster config file.")
				s.fatal = errLogged{fmt.Errorf("can't update cluster config file: %w", err)}
				return
			}
		}
		for _, op := range rd.Data {
			s.engine.Perform(op)
		}
		for _, id := range rd.Close {
			s.closeLink(id)
		}
		for _, d := range rd.Dial {
			s.dial(d)
		}
		s.sendFrames(rd.Send)
	}
}

// SaveNodes implements command.Host.
func (h *host) SaveNodes() error {
	s := (*server)(h)
	s.saveMayFail, s.saveErr = true, nil
	s.performReady()
	s.saveMayFail = false
	if errno, ok := errors.AsType[syscall.Errno](s.saveErr); ok {
		return errors.New(capitalize(errno.Error()))
	}
	return s.saveErr
}
