package server

import (
	"errors"
	"fmt"
	"syscall"

	"github.com/slotdiff/slotdiff/node/cluster"
)

// performReady performs the effects of the core in their order.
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
			if err := s.nodes.save(rd.Persist, rd.Sync); err != nil && s.mayFail {
				s.refusal = err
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
	s.mayFail, s.refusal = true, nil
	s.performReady()
	s.mayFail = false
	if number, ok := errors.AsType[syscall.Errno](s.refusal); ok {
		return errors.New(capital(number.Error()))
	}
	return s.refusal
}
