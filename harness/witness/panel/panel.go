package panel

import (
	"slices"

	"github.com/slotdiff/slotdiff/harness/bugs"
	"github.com/slotdiff/slotdiff/oracle"
)

// Panel follows a target through one case, and keeps the references that have answered as it did in every step so far.
type Panel struct {
	members []*member
	bugs    []*bugs.Bug
	name    string // of the case
}

type member struct {
	*Recording
	// own is set if the target is this server, or a fork of it. Where it has no answers, the others cannot speak for it.
	own bool
	// leftAt is the first step in which the target answered otherwise. It is zero while they agree.
	leftAt int
	// missing is the first command of the case that the server lacks.
	missing string
}

// New returns the panel for a case. The recordings are in the order of preference.
func New(name string, recordings []*Recording, target oracle.Identity) *Panel {
	p := &Panel{name: name, bugs: bugs.InCase(name)}
	for _, r := range recordings {
		m := &member{Recording: r, own: r.Server.SameSeries(target)}
		if m.own {
			p.members = slices.Insert(p.members, 0, m)
		} else {
			p.members = append(p.members, m)
		}
	}
	return p
}

func (p *Panel) remaining() []*member {
	return slices.DeleteFunc(slices.Clone(p.members), func(m *member) bool { return m.leftAt != 0 })
}

// Stop returns why a step cannot be judged and must not be run, or "". A step in which the target's own release fails is run, because a
// crash of the target counts.
func (p *Panel) Stop(step int) string {
	remaining := p.remaining()
	first := remaining[0]
	covers := func(m *member) bool { return m.End.Covers(step) }
	runs := slices.ContainsFunc(remaining, covers)
	if first.own { // the others cannot speak for it
		runs = covers(first) || first.End.Kind == Fails
	}
	if runs {
		return ""
	}
	return first.Silence()
}

// Same compares two answers. lenient is set if they come from servers whose packets differ in every header.
type Same func(a, b []string, lenient bool) bool

// Judge takes the target's answer to a step. If a remaining reference gave it too, want is that answer and the others leave the panel.
// Otherwise want is the answer of the closest one and the panel stays as it is, so that the case can go on after an accepted difference.
// skip, if not empty, says why no reference can judge the step.
func (p *Panel) Judge(step int, expected, got []string, same Same) (want []string, skip string) {
	remaining := p.remaining()
	agree := slices.DeleteFunc(slices.Clone(remaining), func(m *member) bool { return !p.agrees(m, step, expected, got, same) })
	if len(agree) == 0 {
		return p.closest(remaining, step, expected, got)
	}
	for _, m := range remaining {
		switch {
		case slices.Contains(agree, m):
			if lines, _ := m.Answer(step, expected); m.missing == "" {
				m.missing = MissingCommand(lines, expected)
			}
		case !m.own || m.End.Covers(step): // the target's own release stays where it merely has no answer
			m.leftAt = step
		}
	}
	return got, ""
}

// closest returns the answer of the first remaining reference that can judge a step.
func (p *Panel) closest(remaining []*member, step int, expected, got []string) (want []string, skip string) {
	for _, m := range remaining {
		lines, ok := m.Answer(step, expected)
		if !ok && m.own {
			return got, m.Silence()
		}
		if fix, at := p.fixOf(m, step); at {
			lines, ok = fix.Answer(step, expected)
		}
		if ok && MissingCommand(lines, expected) == "" {
			return lines, ""
		}
	}
	// No remaining reference can answer. The case's own recording then decides, but only against the target, and only while the target
	// has not sided with some of the references: from then on its state may differ from the recorded one.
	tookSides := len(remaining) < len(p.members)
	if !tookSides && !slices.Equal(got, expected) {
		return expected, ""
	}
	m := remaining[0]
	if lines, ok := m.Answer(step, expected); ok {
		return got, lacksText(MissingCommand(lines, expected), m)
	}
	return got, m.Silence()
}

func lacksText(command string, m *member) string {
	return "needs " + command + ", which " + m.Server.Short() + " does not know"
}

func (p *Panel) agrees(m *member, step int, expected, got []string, same Same) bool {
	if fix, at := p.fixOf(m, step); fix != nil {
		fixed, ok := fix.Answer(step, expected)
		if ok && same(got, fixed, true) {
			return true
		}
		if at {
			return false
		}
	}
	lines, ok := m.Answer(step, expected)
	return ok && (same(got, lines, false) || bothLackCommand(lines, got, expected))
}

// bothLackCommand reports whether a reference and the target refuse a command as unknown, in whatever words.
func bothLackCommand(reference, got, expected []string) bool {
	return MissingCommand(reference, expected) != "" && IsError(got) && MissingCommand(got, expected) != ""
}

// fixOf returns the recording that has the fix for a bug which a member has shown up to this step, or nil. at is set if the member's answer
// to this very step is the bug.
func (p *Panel) fixOf(m *member, step int) (fix *Recording, at bool) {
	for _, b := range p.bugs {
		steps := b.Shows[p.name]
		if len(steps) == 0 || step < steps[0] || !b.Affects(m.Server) {
			continue
		}
		for _, other := range p.members {
			if b.FixedIn(other.Server) && other.End.Covers(step) {
				fix = other.Recording
				if slices.Contains(steps, step) {
					return fix, true
				}
			}
		}
	}
	return fix, false
}

// Agreeing returns the references that have answered the whole case as the target did. If each of them lacks a command of the case or has
// no answers for a part of it, the case has shown nothing, and skip says so.
func (p *Panel) Agreeing() (servers []string, skip string) {
	remaining := p.remaining()
	for _, m := range remaining {
		if m.missing == "" && m.End.Step == 0 {
			servers = append(servers, m.Server.Short())
		}
	}
	switch m := remaining[0]; {
	case servers != nil:
		return servers, ""
	case m.missing != "":
		return nil, lacksText(m.missing, m)
	default:
		return nil, m.Silence()
	}
}

// Opinion is one answer to a step, and the references that gave it.
type Opinion struct {
	Servers []string
	Lines   []string
}

// Opinions returns what the references answered in a step. If an answer does not count, the reason follows the name.
func (p *Panel) Opinions(step int, expected []string) (out []Opinion) {
	for _, m := range p.members {
		lines, ok := m.Answer(step, expected)
		if !ok {
			continue
		}
		name := m.Server.Short()
		if _, at := p.fixOf(m, step); at {
			name += " (a known bug)"
		} else if m.leftAt != 0 {
			name += " (differs earlier)"
		}
		if i := slices.IndexFunc(out, func(o Opinion) bool { return slices.Equal(o.Lines, lines) }); i >= 0 {
			out[i].Servers = append(out[i].Servers, name)
		} else {
			out = append(out, Opinion{[]string{name}, lines})
		}
	}
	return out
}
