package runner

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/target/feature"
	"github.com/slotdiff/slotdiff/oracle"
)

// unmetNeed describes what the case needs and a side lacks, or returns "". Needs that a verb implies (kill needs a process that we own) do
// not have to be in the header.
func (r *run) unmetNeed() string {
	needs, err := Needs(r.c)
	if err != nil {
		return err.Error()
	}
	if r.cfg.tls != nil && slices.Contains(r.c.Header.Needs, needPlaintext) {
		return "a run without --tls"
	}
	if many := r.cfg.drivers().TooMany(r.c); many != "" {
		return many
	}
	if r.cfg.Oracle == nil && mixed(r.steps) {
		return "a live oracle, because the case mixes Redis and the target in one cluster"
	}
	if r.cfg.Oracle == nil && r.c.Unrecorded != "" && r.c.UnrecordedFrom == 0 {
		return "recorded answers: " + r.c.Unrecorded
	}
	if missing := missingAddress(r.c, r.steps, hostHas); missing != "" {
		return missing
	}
	if r.foreign && r.c.UnrecordedFrom == 0 && strings.HasSuffix(r.c.Unrecorded, inconsistent) {
		return stableAnswers(r.cfg.Oracle.Identity())
	}
	for _, s := range r.sides {
		if missing := s.driver.Capabilities().Missing(needs); missing != 0 {
			return fmt.Sprintf("%s, which %s (%s) does not have", missing, s.driver.Identity().Short(), s.driver.Identity().How)
		}
	}
	return ""
}

// Needs returns the capabilities that a case requires of a driver: those in its header and those that its verbs imply.
func Needs(c *scenario.Case) (oracle.Capabilities, error) {
	var needs oracle.Capabilities
	for _, name := range c.Header.Needs {
		if isHostNeed(name) {
			continue
		}
		n, _, err := parseNeed(name)
		if err != nil {
			return 0, fmt.Errorf("needs: %w", err)
		}
		needs |= n
	}
	nodes := 0
	for _, st := range Read(c) {
		if _, isNode := st.Op.(*StartNode); isNode {
			nodes++
		}
		if op, ok := st.Op.(needer); ok {
			needs |= op.needs()
		}
		if op, ok := st.Op.(*Command); ok && st.Conn == "" && strings.EqualFold(op.Words[0].String(), "DEBUG") {
			needs |= oracle.CapDebug
		}
		if usesFreePort(st.Step) {
			needs |= oracle.CapFresh
		}
		recorded := st.Step.Expect
		if slices.ContainsFunc(recorded, neverExtended.MatchString) || neverReplicated.MatchString(strings.Join(recorded, "\n")) {
			needs |= oracle.CapFresh
		}
	}
	if nodes > 1 {
		needs |= oracle.CapMany
	}
	return needs, nil
}

// parseNeed reads the name of a capability of drivers, of a feature of servers, or of both.
func parseNeed(name string) (oracle.Capabilities, feature.Set, error) {
	capability, err := oracle.ParseCapability(name)
	f, notFeature := feature.Parse(name)
	if err != nil && notFeature != nil {
		return 0, 0, fmt.Errorf("%w, or a feature: %s", err, feature.All|feature.TLS)
	}
	return capability, f, nil
}

// holds reports whether every condition of a step is true of every side. A
// condition is the name of a capability or a feature.
func (r *run) holds(conds []scenario.Cond) bool {
	for _, c := range conds {
		need, f, err := parseNeed(c.Name)
		if err != nil {
			return false // Check has already rejected the case
		}
		lacks := func(s *side) bool { return !s.driver.Capabilities().Has(need) || s.server.Lacks&f != 0 }
		if slices.ContainsFunc(r.sides, lacks) != c.Not {
			return false
		}
	}
	return true
}

// neverExtended matches the flags of a packet whose sender has never met a peer that supports extensions. Once it has, Redis sets the flag
// until it exits; CLUSTER RESET does not clear it (cluster_legacy.c:clusterProcessPingExtensions).
var neverExtended = regexp.MustCompile(`^  flags=master,myself state=`)

// neverReplicated matches the replication offset of a server that never had a replica. The offset is never reset to 0.
var neverReplicated = regexp.MustCompile(`"replication-offset"\n *:0(?m:$)|_repl_offset:0(?m:$)`)

// goesDownAgain reports whether the cluster of a case goes down, or loses a slot, after it was up.
func goesDownAgain(c *scenario.Case) bool {
	up := false
	for _, st := range c.Steps() {
		recorded := strings.Join(st.Expect, "\n")
		down := strings.Contains(recorded, "CLUSTERDOWN") || strings.Contains(recorded, "cluster_state:fail")
		if up && (down || losesSlots.MatchString(st.Text())) {
			return true
		}
		up = up || strings.Contains(recorded, "cluster_state:ok")
	}
	return false
}

// losesSlots matches the commands that leave slots without an owner.
var losesSlots = regexp.MustCompile(`(?i)\bCLUSTER (DELSLOTS|DELSLOTSRANGE|FLUSHSLOTS|RESET)\b`)
