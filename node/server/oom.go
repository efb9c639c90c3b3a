package server

import (
	"errors"
	"os"
	"strconv"
	"strings"
)

// oomScore is how soon the kernel ends the process when memory runs out.
type oomScore struct {
	changed bool // by the directive oom-score-adj
	base    int  // before that
	replica bool // it is set for a replica
}

const oomFile = "/proc/self/oom_score_adj"

var errOOMScore = errors.New("Failed to set current oom_score_adj. Check server logs.") //nolint:staticcheck,revive // the words of Redis

// adjustOOM sets the score by the directives oom-score-adj and oom-score-adj-values. Mirrors server.c:setOOMScoreAdj.
func (s *server) adjustOOM() error {
	how, o := s.cfg.Text("oom-score-adj"), &s.oom
	o.replica = s.engine.IsReplica()
	if how == "no" && !o.changed {
		return nil
	}
	if !o.changed {
		text, err := os.ReadFile(oomFile)
		if err != nil {
			s.log.warning("Unable to read oom_score_adj: %s", reason(err))
			return errOOMScore
		}
		o.base, _ = strconv.Atoi(strings.TrimSpace(string(text)))
	}
	score := o.base
	if how != "no" {
		class := 0
		if o.replica {
			class = 1
		}
		score, _ = strconv.Atoi(strings.Fields(s.cfg.Text("oom-score-adj-values"))[class])
		if how != "absolute" {
			score += o.base
		}
	}
	if err := os.WriteFile(oomFile, []byte(strconv.Itoa(min(max(score, -1000), 1000))), 0); err != nil {
		s.log.warning("Unable to write oom_score_adj: %s", reason(err))
		return errOOMScore
	}
	o.changed = how != "no"
	return nil
}

// followRole sets the score anew where the node has become a master or a replica.
func (s *server) followRole() {
	if s.oom.changed && s.oom.replica != s.engine.IsReplica() {
		_ = s.adjustOOM() // the log says why not
	}
}
