package triage

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/evidence/bugpage"
	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
)

// Finding is one bug with all its hits, which are the times that the campaign has run into it.
type Finding struct {
	Kind  cause.Kind `json:"kind"`
	Cause string     `json:"cause"` // the key, see cause.Cause
	// General is the cause of the step as a whole. It is set if Cause names only one part of the step's answer.
	General string `json:"general,omitempty"`
	Title   string `json:"title"` // a one-line description of the first hit
	Count   int    `json:"count"` // hits so far
	// Dir is the finding's directory, Path its reduced case and Replay the command that replays it. They are empty if nothing is saved.
	Dir    string `json:"dir"`
	Path   string `json:"path"`
	Replay string `json:"replay_cmd"`
	// Seal proves to the user who ran the campaign that the programs in Replay are that user's. It is empty if there are none.
	Seal string `json:"seal,omitempty"`
	// Digest is the output digest of the reduced case. Equal behavior gives equal digests.
	Digest string `json:"output_digest"`
	// Confirmed is how many of Times runs of the reduced case reproduced the bug.
	Confirmed int `json:"confirmed"`
	Times     int `json:"times"`
	Steps     int `json:"steps"` // of the reduced case
	// Rates says how often each of two builds has shown the bug. It is empty unless the campaign compares two builds.
	Rates string `json:"rates,omitempty"`
	// OutOfTime is set if the campaign ended before the hit could be confirmed or dismissed.
	OutOfTime bool `json:"not_confirmed_in_time,omitempty"`
	// Flaky is set if the bug reproduced too rarely to tell the target from the reference.
	Flaky bool `json:"flaky,omitempty"`
	// Returned is set if the bug is confirmed because it has shown again in a later campaign. Confirmed and Times then count the runs of both.
	Returned bool `json:"returned,omitempty"`
	// Reduction is one line on what the reduction did.
	Reduction string `json:"reduction"`
	// Survival is set for a failure of the reference. It says how the target alone handled the case: "lives", "shows the same", or its own cause.
	Survival string `json:"survival,omitempty"`
	// Reference is set for a new failure of the target. It says how the reference handled the same input: "lives", or its own failure.
	Reference string `json:"reference,omitempty"`
	// Signature identifies the target's failure, for example by its error and its innermost functions. It is empty for a difference, and may be
	// missing in a stored group.
	Signature failure.Signature `json:"signature,omitempty"`
	// ReferenceFailed is set if the reference has failed in any run of the saved input, or with the same Signature on any input. The bug may then be
	// in a released build.
	ReferenceFailed bool `json:"reference_failed,omitempty"`
	// Noise is how often the reference changed its own answer, if that variation explains the target's answer. If Noise is not zero, the finding says
	// nothing about the target.
	Noise int `json:"noise"`
	// Ruling is the outcome that follows from the other side's behavior on the same input, such as "inherited". It is empty if the failure is the
	// target's own, and for most differences. See [Finding.Outcome].
	Ruling outcome.Outcome `json:"ruling,omitempty"`
	// Remembered is set if the first hit is inherited because the reference has failed on that very input in an earlier campaign.
	Remembered bool `json:"remembered,omitempty"`
	// Known is the reason why the difference is accepted, if it is.
	Known string `json:"known,omitempty"`
	// Bug names the bug of the reference that excuses the finding, if one does. Known is then set too.
	Bug string `json:"reference_bug,omitempty"`
	// Inherited names the known bug of Redis that the input triggers. It excuses nothing, but bugs that only the target has are listed first.
	Inherited string `json:"inherited_bug,omitempty"`
	// BugID is the id of the finding's bug in the campaign's collection of bugs. It is empty unless the finding fails the campaign, or is a duplicate of
	// an open bug.
	BugID string `json:"bug_id,omitempty"`
	// Page describes the bug for a bug report. It is empty for a failure of the reference, and may be missing in a stored group.
	Page bugpage.Page `json:"page,omitzero"`
	// Seed and Episode are those of the first hit. Episode is -1 for a failure that no episode reported.
	Seed    uint64 `json:"seed"`
	Episode int    `json:"episode"`
	Note    string `json:"note,omitempty"` // of the first hit
	// Pipeline is the [Candidate].Pipeline of the first hit.
	Pipeline string `json:"pipeline,omitempty"`
	// Previewed is set only for [Options].OnFinding, if the first hit has been shown before its reduction.
	Previewed bool `json:"-"`
}

// Ruled returns a finding with the counts of a trial. A crash or a hang that no rerun has shown still counts as confirmed once, by the run that first
// showed it, unless the trial was inconclusive.
func Ruled(t judge.Tally, class judge.Class) Finding {
	g := Finding{Confirmed: t.Hits, Times: t.Runs, Rates: t.Rates, Returned: t.Returned, ReferenceFailed: class != judge.Difference && t.Shared > 0}
	switch open := t.Ruling == judge.Unconfirmed || t.Ruling == judge.Rare; {
	case open || class != judge.Fatal:
		g.OutOfTime, g.Flaky = t.OutOfTime && t.Ruling != judge.Rare, open && t.Hits > 0
	case t.Hits == 0:
		g.Confirmed, g.Times = 1, t.Runs+1
	}
	if t.Ruling != judge.Confirmed {
		g.Noise = t.Noise
	}
	return g
}

// Rule sets the ruling of a finding. If the ruling blames neither side, Rule also sets Noise, which finding.json shows too.
func (g *Finding) Rule(o outcome.Outcome) {
	g.Ruling = o
	switch o {
	case outcome.Varies, outcome.Busy, outcome.Waived, outcome.Outlier:
		g.Noise, g.OutOfTime = max(1, g.Noise), false
	}
}

// Doubt marks a difference between two builds as rare if the trial t says so, and the finding has no other ruling.
func (g *Finding) Doubt(t judge.Tally) {
	if g.Ruling == "" && g.ruling() == judge.Unconfirmed && t.Ruling == judge.Rare {
		g.Ruling = outcome.Rare
	}
}

// Outcome returns what each hit of the finding counts as.
func (g *Finding) Outcome() outcome.Outcome {
	switch ruling := g.ruling(); {
	case g.Known != "" && g.Bug != "":
		return outcome.ReferenceBug
	case g.Known != "":
		return outcome.Accepted
	case g.Ruling == outcome.Rare && g.Count > 1:
		return outcome.Unconfirmed
	case g.Ruling == outcome.Sighted && judge.TooOftenSighted(g.Count) && !g.ReferenceFailed:
		return outcome.Unconfirmed
	case g.Ruling != "" && g.Ruling != outcome.Unasked:
		return g.Ruling
	case ruling == judge.Noise:
		return outcome.Varies
	case g.Kind.OfOracle():
		return outcome.ReferenceFails
	case ruling == judge.Unconfirmed:
		return outcome.Unconfirmed
	}
	return cmp.Or(g.Ruling, outcome.Different)
}

// Reproducible reports whether the bug reproduced as often as the judge demands of its kind.
func (g *Finding) Reproducible() bool {
	class := judge.Broken
	if g.Kind == causekey.Divergence { // a stored difference may be flaky even if Flaky is not set
		class = judge.Difference
	}
	return g.Returned || !g.Flaky && judge.Reproduces(class, g.Confirmed, g.Times)
}

// ruling returns the judge's decision. A race that the reference is known to have counts as noise.
func (g *Finding) ruling() judge.Ruling {
	return judge.Standing(g.Ruling, g.Noise > 0 || g.Bug != "" && !g.Kind.OfOracle(), g.Reproducible())
}

// Verdict returns the verdict under which a report shows the finding. It does not take --new into account.
func (g *Finding) Verdict() verdict.Verdict {
	switch {
	case g.Known != "" || g.Ruling == outcome.Duplicate || g.ruling() == judge.Noise:
		return verdict.Known
	case g.ruling() == judge.Unconfirmed || g.Ruling == outcome.VirtualOnly || g.Ruling == outcome.Undecided:
		return verdict.Unknown
	case g.Kind.OfOracle():
		return verdict.OracleFault
	}
	return verdict.Fail
}

// These words are put before the cause of a [Finding] that is unconfirmed or noise, so that it never shares its name with a confirmed one.
const (
	unconfirmedWord = "unconfirmed "
	noiseWord       = "noise "
)

// named returns c with "unconfirmed " or "noise " before its name if the finding has that ruling, and otherwise c as it is.
func (g *Finding) named(c cause.Cause) cause.Cause {
	ruled := *g
	ruled.Kind = c.Kind
	switch ruled.ruling() {
	case judge.Unconfirmed:
		c.Core = unconfirmedWord + c.Core
	case judge.Noise:
		c.Core = noiseWord + c.Core
	}
	return c
}

// key identifies a finding by its ruling and its bug id or cause. The cause alone is not enough: in a finding that was read from disk, it may lack the
// prefix "unconfirmed " or "noise ".
func (g *Finding) key() string { return fmt.Sprint(g.ruling(), cmp.Or(g.BugID, g.Cause)) }

// folder returns the name of the finding's directory, given its cause c. The cause alone is not enough: a new failure may have the same cause as an
// inherited one, and so may two different bugs.
func (g *Finding) folder(c cause.Cause) string {
	if g.BugID != "" {
		c.Trigger += " " + g.BugID
	}
	if g.Ruling.IsInherited() {
		return "inherited-" + c.Slug()
	}
	return c.Slug()
}

// Learnable reports whether a baseline can accept the finding: it is a confirmed difference of the target, and no crash or hang.
func (g *Finding) Learnable() bool {
	confirmed := g.Reproducible() && g.Noise == 0 && g.Ruling != outcome.Undecided
	return confirmed && (g.Kind == causekey.Divergence || g.Kind == cause.Invariant)
}

// Severity returns the severity of the finding's cause.
func (g *Finding) Severity() causekey.Severity {
	return causekey.SeverityOf(strings.Replace(g.Cause, unconfirmedWord, "", 1))
}

// Public reports whether the finding's failure may be shown in a public log, in a run that has a reference. A failure that may be in a released build
// could be a vulnerability, and is not public.
func (g *Finding) Public() bool { return judge.Public(g.Outcome(), refkind.Trusted, g.ReferenceFailed) }
