package evidence

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/slotdiff/slotdiff/fixtures/commands"
	"github.com/slotdiff/slotdiff/internal/harness/causekey"
)

// This file finds the hits that prove no change of their own, because an earlier step of their case has left the sides in different states.

// commandInfo is the table of commands, by names such as "CONFIG SET".
var commandInfo = sync.OnceValue(func() map[string]commands.Info {
	byName := map[string]commands.Info{}
	for _, info := range commands.Table() {
		byName[strings.ToUpper(strings.Replace(info.Name, "|", " ", 1))] = info
	}
	return byName
})

func (d *Difference) info() commands.Info {
	return commandInfo()[causekey.Key{Subject: d.Subject}.Command()]
}

// key returns the first key of a hit's command, or "".
func (h *Hit) key() string {
	args, specs := h.arguments(), h.info().KeySpecs
	if len(specs) == 0 {
		return ""
	}
	at := max(specs[0].Index-1, slices.Index(args, specs[0].Keyword)+1) + specs[0].FirstKey
	if at >= len(args) || specs[0].FirstKey > 0 && args[at-1] == "0" {
		return ""
	}
	return args[at]
}

// reaches reports whether a hit can explain a later one. A command that takes keys does not explain what is read from another key.
func (h *Hit) reaches(later *Hit) bool {
	otherKey := len(h.info().KeySpecs) > 0 && slices.Contains(later.info().Flags, "readonly") && later.key() != "" && later.key() != h.key()
	return h.Line < later.Line && !otherKey
}

// explainsAtOnce reports whether a hit explains the next one of its case, although it would explain no later one.
func (h *Hit) explainsAtOnce(next *Hit) bool {
	switch {
	case !next.dependsOnState():
		return false
	case h.Line == next.Line: // the totals of a snapshot follow from its nodes
		return strings.HasPrefix(h.Subject, "snapshot ") && strings.Contains(h.Cause, " of a node") && !strings.Contains(next.Cause, " of a node")
	case next.Calls() != "":
		return next.Calls() == h.Subject && !causekey.Parse(h.Cause).OfFields()
	}
	// A script that fails with another error may have stopped at another call.
	return runsScript(h.Subject) && slices.Contains(next.info().Flags, "readonly") && next.key() != "" && next.key() == h.key()
}

// refusedByOne reports whether just one side has answered with an error.
func (h *Hit) refusedByOne() bool {
	byTarget, byReference := causekey.Parse(cmp.Or(h.Exact, h.Cause)).Refusals()
	return byTarget != byReference
}

// parts reports whether the sides are in different states after a hit: one has refused a command that does more than read, or the hit
// shows their state.
func (h *Hit) parts() bool {
	k := causekey.Parse(h.Cause)
	if h.refusedByOne() {
		return !slices.Contains(h.info().Flags, "readonly")
	}
	return !k.Anywhere() && !k.OfFields() && k.Kind == causekey.Divergence &&
		(causekey.IsVague(h.Cause, true) || k.InView() || k.Subject != k.Command() || actingVerb.MatchString(k.Subject))
}

// actingVerb matches the verbs after whose failure a process or a peer has not done what the case goes on from.
var actingVerb = regexp.MustCompile(`^(exits|accept|reply \w+)$`)

// dependsOnState reports whether a hit may be due to the state of the sides, and not to its request or to the form of its answer. A
// transaction is taken to set up what it reads.
func (h *Hit) dependsOnState() bool {
	k := causekey.Parse(h.Cause)
	if k.Kind != causekey.Divergence || k.OfFields() || k.AfterMalformed() || k.Anywhere() && !strings.HasPrefix(h.Want, "-CLUSTERDOWN") {
		return false
	}
	if strings.HasSuffix(h.step().Text, " EXEC") {
		return false
	}
	rejected := strings.HasPrefix(h.Want, "-ERR ") || strings.HasPrefix(h.Got, "-ERR ")
	return !rejected || slices.Contains(h.info().Flags, "readonly") || k.Command() == "FCALL"
}

// origins maps the index of each hit that may only show an earlier difference of its case to the index of the last such difference.
func origins(hits Hits) map[int]int {
	byCase, out := map[*CaseEntry][]int{}, map[int]int{}
	for i, h := range hits {
		if h.Cell.Call == "" && h.Line > 0 && !h.Follows {
			byCase[h.In] = append(byCase[h.In], i)
		}
	}
	for _, own := range byCase {
		slices.SortStableFunc(own, func(a, b int) int { return hits[a].Line - hits[b].Line })
		var parted []int // the latest first
		for n, i := range own {
			at := slices.IndexFunc(parted, func(p int) bool { return hits[p].reaches(&hits[i]) })
			switch {
			case at >= 0 && hits[i].dependsOnState():
				out[i] = parted[at]
			case n > 0 && hits[own[n-1]].explainsAtOnce(&hits[i]):
				origin, follows := out[own[n-1]]
				if !follows {
					origin = own[n-1]
				}
				out[i] = origin
			case hits[i].parts():
				parted = slices.Insert(parted, 0, i)
			}
		}
	}
	return out
}

// followOrigins moves the hits that have an origin to the end. Each joins an entry that has one of its marks, or else that of its origin.
// It never joins two entries.
func followOrigins(hits Hits, marks [][]string, origin map[int]int) (ordered Hits, out [][]string) {
	taken := map[string]bool{}
	for i, h := range hits {
		if _, follows := origin[i]; !follows {
			ordered, out = append(ordered, h), append(out, marks[i])
			for _, mark := range marks[i] {
				taken[mark] = true
			}
		}
	}
	for _, i := range slices.Sorted(maps.Keys(origin)) {
		h, mark := hits[i], marks[origin[i]][0]
		if at := slices.IndexFunc(marks[i], func(m string) bool { return taken[m] }); at >= 0 {
			mark = marks[i][at]
		} else {
			h.Later = true
		}
		ordered, out = append(ordered, h), append(out, []string{mark})
	}
	return ordered, out
}
