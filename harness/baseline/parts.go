package baseline

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
)

// This file lets a listing accept a difference that has become smaller: it has only some of the listed parts, or it is a slight one where
// the answer was wrong as a whole.

// noValue is the value of a fingerprint that only says that an answer was wrong as a whole.
const noValue = "00000000"

func stepOf(p causekey.Part) Step {
	if p.Size == causekey.Whole {
		return Step{shortHash(p.Place + " whole"), p.Value}
	}
	return Step{shortHash(p.Place + " part"), p.Value}
}

// Steps returns the fingerprints under which the entry for a cause lists the hit. varies says that its values are not the same in every run.
func (h *Hit) Steps(cause string, varies bool) (out []Step) {
	parts := causekey.ParseParts(h.Parts)
	absent := !slices.ContainsFunc(parts, func(p causekey.Part) bool { return p.Value != causekey.Absent })
	var byParts bool
	switch {
	case len(parts) == 0:
	case absent: // a missing part has no value that could vary
		byParts = true
	case !varies:
		byParts = len(parts) > 1 || h.Follows || parts[0].Size != causekey.Inner
	}
	if !byParts {
		out = append(out, Step{ID: h.StepUnder(cause)})
		if !varies {
			out[0].Value = h.Value
		}
	}
	for _, p := range parts {
		if !byParts {
			p.Value = noValue
		}
		if byParts || p.Size == causekey.Whole {
			out = append(out, stepOf(p))
		}
	}
	return out
}

// lacksCommand reports whether the hit shows a command that the target does not have, whose value is only the server's sentence for that.
func (h *Hit) lacksCommand() bool {
	return !h.Follows && strings.HasSuffix(h.Cause, causekey.UnknownCommand) && causekey.Parse(h.Cause).Want == ""
}

// listedParts returns the fingerprints that are about the parts of a hit, and reports whether they accept them all. With closer, a slight
// part is accepted where the answer was wrong as a whole.
func (d *Differences) listedParts(h *Hit, closer bool) (uses []use, all bool) {
	parts := causekey.ParseParts(h.Parts)
	if parts == nil {
		return nil, false
	}
	byID := map[string][]use{}
	for e, l := range d.listings(h) {
		for i, s := range l.Steps {
			byID[s.ID] = append(byID[s.ID], use{e, l, i})
		}
	}
	all = true
	for _, p := range parts {
		found := false
		for _, u := range byID[stepOf(p).ID] {
			value := u.listed.Steps[u.step].Value
			if value == p.Value || value == "" || value == noValue {
				uses, found = append(uses, u), found || value != noValue
			}
		}
		if !found && closer && p.Size == causekey.Slight {
			p.Size = causekey.Whole
			before := byID[stepOf(p).ID]
			uses, found = append(uses, before...), before != nil
		}
		all = all && found
	}
	return uses, all
}
