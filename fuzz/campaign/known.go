package campaign

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/baseline"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/oracle"
)

// Without applies the omit and hold lines for the target's version to env, and returns a line of explanation for each.
// A campaign without a reference compares nothing, so its omit lines get no explanation.
func (env *Env) Without(lists []*baseline.Differences, id oracle.Identity) (lines []string, err error) {
	alone := env.Target != nil && env.Oracle == nil
	for _, d := range lists {
		if !d.Covers(id.Product, id.Version) {
			continue
		}
		for _, e := range d.Omits {
			env.Omit = env.Omit.Join(e.Omit)
			env.Views = append(env.Views, e.Views...)
			if alone {
				continue
			}
			if !e.IsZero() {
				lines = append(lines, fmt.Sprintf("packets are compared without %s: %s (%s:%d)", e.Omit, e.Reason, d.File, e.Line))
			}
			if len(e.Views) > 0 {
				lines = append(lines, fmt.Sprintf("states are compared without %s: %s (%s:%d)", strings.Join(e.Views, ","), e.Reason,
					d.File, e.Line))
			}
		}
		for _, h := range d.Holds {
			if env.Quirks, err = env.Quirks.With([]string{h.When}); err != nil {
				return nil, fmt.Errorf("%s:%d: %w", d.File, h.Line, err)
			}
			lines = append(lines, fmt.Sprintf("holding back %s: %s (%s:%d)", h.When, h.Reason, d.File, h.Line))
		}
	}
	return lines, nil
}

// Lack is a feature that the target does not have, and that the campaign therefore did not test.
type Lack struct {
	Cause    string `json:"cause"`    // as in a baseline: "lacks scripts"
	Evidence string `json:"evidence"` // what the probe tried, and the result
	Known    string `json:"known,omitempty"`
	// Shared is set if the reference lacks it too. Known then says so.
	Shared bool `json:"shared,omitempty"`
	// Differences has a cause for each missing command that this lack covers and that nothing accepts.
	Differences []verdict.Cause `json:"-"`
}

// AcceptLacks looks up the features that an engine has found missing in the baseline b, which may be nil. If b is being updated, it adds them.
func AcceptLacks(b *baseline.Baseline, engine string, lacks []Lack) []Lack {
	for i := range lacks {
		l := &lacks[i]
		key := string(cause.Invariant) + " " + engine + " " + l.Cause
		l.Differences = []verdict.Cause{{Key: key, General: key, Title: l.Evidence}}
		if b != nil {
			l.Known = b.AddFinding(l.Differences[0])
		}
	}
	return lacks
}

// SetReference notes what the probe has found out about the first of two builds. An invariant that a fresh node of that build breaks would end
// every input at its first step, so neither side is sent the commands that show it. [Env.Lacking] counts that.
func (env *Env) SetReference(reference feature.Server) {
	env.Reference = reference
	env.Reference.Missing |= reference.Contradicting
	env.Server.Missing |= reference.Contradicting
}

// Lacking lists those of the features that the target lacks, and adds them to a baseline that is being updated.
func (env *Env) Lacking(features feature.Set) (out []Lack) {
	if commands := env.Reference.Contradicting; commands != 0 {
		out = append(out, Lack{Cause: "is not checked with " + commands.String(), Known: "a new node of the reference fails that check", Shared: true})
	}
	for f := range (env.Server.Lacks & features).Each() {
		l := Lack{Cause: causekey.Lacking(f.Title()), Evidence: env.Server.Evidence[f]}
		if env.Reference.Lacks.Has(f) {
			l.Shared, l.Known = true, "the reference lacks it too"
		} else if env.Baseline != nil {
			l.Known = env.Baseline.AddFinding(verdict.Cause{Key: l.Cause, Title: l.Evidence})
		}
		out = append(out, l)
	}
	return out
}

// Learnable returns the findings for [Learn], and one more for each missing command, which the probe before the campaign has confirmed.
func (s *Summary) Learnable() []*triage.Finding {
	groups := slices.Clone(s.Findings)
	for _, l := range s.Lacks {
		for _, d := range l.Differences {
			groups = append(groups, &triage.Finding{Kind: causekey.Divergence, Cause: d.Key, Title: d.Title, Confirmed: 1, Times: 1})
		}
	}
	return groups
}

// Learn appends a campaign's new confirmed differences to the list for the target's version in dir. Crashes and hangs are never added.
func Learn(dir string, id oracle.Identity, groups []*triage.Finding) (file string, n int, err error) {
	version := id.Version
	if parts := strings.SplitN(version, ".", 3); len(parts) == 3 {
		version = parts[0] + "." + parts[1]
	}
	file = fmt.Sprintf("%s/%s-%s.txt", dir, id.Product, version)
	var entries []baseline.Difference
	for _, g := range groups {
		if g.Learnable() && g.Known == "" {
			entries = append(entries, baseline.Difference{Cause: g.Cause, Case: baseline.Fuzzing, Reason: g.Title})
		}
	}
	if len(entries) == 0 {
		return file, 0, nil
	}
	head := fmt.Sprintf("# Known differences of %s %s from Redis 8.6. See README.md.\n#\n# STATUS | CAUSE | REASON\n\n", id.Product,
		version)
	err = os.MkdirAll(dir, 0o755)
	if err == nil {
		err = baseline.Update(file, head, entries, time.Now())
	}
	if err != nil {
		return file, 0, fmt.Errorf("--learn: %w", err)
	}
	return file, len(entries), nil
}
