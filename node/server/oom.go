package server

import (
	"errors"
	"os"
	"strconv"
	"strings"
)

// oomScore is the state of the process's OOM killer adjustment.
type oomScore struct {
	changed bool // oom-score-adj has modified the score
	base    int  // the score before that
	replica bool // the score was set for the replica role
}

const oomFile = "/proc/self/oom_score_adj"

var errOOMScore = errors.New("Failed to set current oom_score_adj. Check server logs.") //nolint:staticcheck,revive // Redis's wording

// adjustOOM applies oom-score-adj and oom-score-adj-values. Mirrors server.c:setOOMScoreAdj.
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

// adjustOOMForRole updates the score after the node has changed between master and replica.
func (s *server) adjustOOMForRole() {
	if s.oom.changed && s.oom.replica != s.engine.IsReplica() {
		_ = s.adjustOOM() // it logs its errors
	}
}
