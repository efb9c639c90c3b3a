package evidence

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/internal/harness/causekey"
)

// This file joins the hits that read one effect in different ways: by a command, a script, a peer or the final snapshot. They must agree both
// in what they read and in what has led to it.

// These match the names of causes by what they read.
var (
	countsKeys  = regexp.MustCompile(`^(wait )?((DBSIZE|CLUSTER \w+KEYSINSLOT): \w+ of|snapshot keys:|snapshot: keys$)`)
	showsShards = regexp.MustCompile(`^(wait )?(CLUSTER SHARDS: array of|snapshot: shard(-order|-slots)?$)`)
	showsOwner  = regexp.MustCompile(`: slots of a node|CLUSTER SLOTS: (port|node id) of`)
	newPacket   = regexp.MustCompile(`^(?:recv|reply) ([A-Z_]+): \w+, not nothing`)
)

var (
	callsCluster  = regexp.MustCompile(`(?i)redis\.call\('cluster', '([\w-]+)'`)
	countsPackets = regexp.MustCompile(`([a-z]+)_sent:`)
)

// markEffects adds to the marks of each hit that of its effect.
func markEffects(hits Hits, marks [][]string, origin map[int]int) {
	var atStart []int
	elsewhere := map[string]bool{}
	for i := range hits {
		h, k := &hits[i], causekey.Parse(hits[i].Cause)
		if _, follows := origin[i]; follows {
			continue
		}
		if h.Follows || h.Cell.Call != "" || k.Kind != causekey.Divergence {
			elsewhere[marks[i][0]] = true
			continue
		}
		s := h.scene()
		if effect := h.effect(s); effect != "" {
			if showsShards.MatchString(k.Name()) { // its key would join it with the shards of any other nodes.conf
				marks[i] = nil
			}
			marks[i] = append(marks[i], effect)
		}
		// A vague cause has a mark for each case, so its showing nowhere else means nothing.
		telling := countsKeys.MatchString(k.Name()) || k.Subject != "node" && !causekey.IsVague(h.Cause, true)
		if s.loadedStrays && s.event == masterStarts && telling {
			atStart = append(atStart, i)
		} else {
			elsewhere[marks[i][0]] = true
		}
	}
	for _, i := range atStart {
		if !elsewhere[marks[i][0]] {
			marks[i] = append(marks[i], "only at a start with stray keys")
		}
	}
}

// effect names what a hit reads and what has led to it. It is empty unless both are known.
func (h *Hit) effect(s *scene) string {
	k, text := causekey.Parse(h.Cause), h.step().Text
	k.Subject = cmp.Or(h.Calls(), k.Subject)
	name, counter := k.Name(), countsPackets.FindStringSubmatch(text)
	setting := s.settings[strings.Trim(strings.TrimPrefix(h.Got, ":"), `"`)]
	switch {
	case countsKeys.MatchString(name) && !s.loadedStrays && s.strays() > 0 && h.keysFewer() == s.strays():
		return "stray keys are not counted"
	case showsShards.MatchString(name):
		return given("the shards", s.oddShards)
	case causekey.Parse(h.Cause).InView() && setting != "":
		return given(k.Command(), setting)
	case showsOwner.MatchString(name) && s.event == peerFollows:
		return given("the owner of slots", s.event)
	case newPacket.MatchString(name) && !k.AfterMalformed():
		return given("more "+newPacket.FindStringSubmatch(name)[1], s.admin)
	case counter != nil && h.trend() > 0:
		return given("more "+strings.ToUpper(counter[1]), s.admin)
	case name == "snapshot: shard-id" || k.Subject == "CLUSTER MYSHARDID" && k.Want == "":
		return given("the shard id", s.admin)
	case k.Subject == "CLUSTER COUNT-FAILURE-REPORTS" && k.Want == "" || name == "snapshot: failure-reports":
		_, was, is := edit(h.Want, h.Got) // a script may list several counts
		return fmt.Sprint("failure reports ", cmp.Or(h.trend(), slices.Compare(is, was)))
	case k.Subject == "recv" && k.Got == "closed" && len(s.previous) > 1 && strings.HasPrefix(text, s.previous[0]+" "):
		command := s.previous[1:min(3, len(s.previous))]
		return given("closed, not "+k.Want, strings.Join(causekey.Options(command), " "))
	case !strings.HasSuffix(text, " EXEC") || !causekey.IsVague(h.Cause, true) || k.Subject == "EXEC" || runsScript(k.Subject):
		return ""
	case s.scripted:
		return given(name, "a script in the transaction")
	}
	return fmt.Sprintln(h.In.Case, h.Line, h.Want, h.Got)
}

// Calls returns the subcommand of CLUSTER that a hit's script calls, if there is just one. It is empty for any other step.
func (h *Hit) Calls() string {
	calls := callsCluster.FindAllStringSubmatch(h.step().Text, -1)
	if len(calls) != 1 || !runsScript(causekey.Parse(h.Cause).Command()) {
		return ""
	}
	return "CLUSTER " + strings.ToUpper(calls[0][1])
}

func given(what, circumstance string) string {
	if circumstance == "" {
		return ""
	}
	return what + ", given " + circumstance
}

// keysFewer is by how much a count or a listing of keys has shrunk.
func (h *Hit) keysFewer() int {
	if h.trend() != 0 {
		return -h.growth()
	}
	_, _, want, got := h.step().Sides()
	return len(want) - len(got)
}
