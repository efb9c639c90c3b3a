package triage

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/baseline"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/fileutil"
)

// This file is the one way in which a failure becomes a [Finding] with a folder, whatever its input: identify, apply the baseline, track and publish.

// identify sets a finding's cause and title, and the seed and episode of its first hit. It returns the cause as the finding names it, which may have a
// prefix such as "unconfirmed".
func (g *Finding) identify(c cause.Cause, origin Candidate, res *verdict.Result) cause.Cause {
	c = g.named(c)
	g.Kind, g.Cause, g.Title, g.Digest, g.Seed, g.Episode = c.Kind, c.Key(), c.Title, res.OutputDigest, origin.Seed, origin.Episode
	return c
}

// applyBaseline sets g.Known to the reason why the baseline accepts the finding, if it does. With --update-baseline, the parts of the finding's cause are
// first added to the baseline.
func (t *Triage) applyBaseline(g *Finding, parts []verdict.Cause) {
	if g.Learnable() && !(t.reference == refkind.OtherBuild && g.Ruling.IsInherited()) {
		for _, p := range parts {
			t.opts.Baseline.AddFinding(p)
		}
	}
	if g.Known = reasonToAccept(t.opts.Baseline, parts); g.Known == "" && t.onlyLists(g.Kind) {
		g.Known = onlyListed
	}
}

// reasonToAccept is empty unless the baseline accepts every part of a cause.
func reasonToAccept(b *baseline.Baseline, parts []verdict.Cause) (reason string) {
	for _, p := range slices.Backward(parts) {
		if reason = b.AcceptFinding(p); reason == "" {
			break
		}
	}
	return reason
}

// rejudge applies the current baseline to a finding by its cause alone. It is for a finding without a case: one that was restored by --resume, or one that
// a [Subject] has produced.
func (t *Triage) rejudge(g *Finding) {
	neverAccepted := g.Kind != causekey.Divergence && g.Kind != cause.Invariant
	if t.opts.Baseline == nil || g.Bug != "" || neverAccepted {
		return
	}
	key := cause.Stable(strings.Replace(g.Cause, unconfirmedWord, "", 1))
	t.applyBaseline(g, []verdict.Cause{{Key: key, General: g.General, Title: g.Title}})
}

// excuseBug marks a finding as known if it matches a known bug of the reference. If the reference is not one of the builds whose answers were recorded,
// that holds only once the target has been tried on the same input.
func (t *Triage) excuseBug(g *Finding) {
	if g.Bug != "" && !(t.opts.Unrecorded && g.Ruling == outcome.ReferenceFails) {
		g.Known = knownBug + g.Bug
	}
}

// knownBug begins the reason of a finding that a bug of the reference excuses.
const knownBug = "a known bug of the reference: "

// publish counts a hit of the finding that full describes. If that finding exists already, old is set. Otherwise it gets a folder, named after the cause
// c, and is announced. files returns what goes into that folder, and sets the finding's Path and Replay.
func (t *Triage) publish(full Finding, c cause.Cause, res *verdict.Result, files func(*Finding) ([]evidence.File, error)) (g *Finding, old bool, _ error) {
	if g, old = t.reserve(full); old {
		return g, true, nil
	}
	if t.opts.Dir != "" {
		full.Dir, full.Count = filepath.Join(t.opts.Dir, full.folder(c)), t.copy(g).Count
		content, err := files(&full)
		if err == nil {
			err = t.writeFolder(&full, content)
		}
		if err == nil && full.Outcome().Waits() {
			err = t.bugs.KeepUnclear(full.Dir, full.Signature != "")
		}
		if err != nil {
			return nil, false, err
		}
	}
	t.announce(g, full, res)
	return g, false, nil
}

// announce fills a reserved finding from full, adds it to [Triage.Findings], and calls OnFinding.
func (t *Triage) announce(g *Finding, full Finding, res *verdict.Result) {
	t.announcing.Lock()
	defer t.announcing.Unlock()
	full.ReferenceFailed = full.ReferenceFailed || t.register.Reference.Has(full.Signature)
	kept := full
	kept.Previewed = false
	t.mu.Lock()
	t.saved[g] = kept
	kept.Count, full.Count = g.Count, g.Count
	*g = kept
	t.groups = append(t.groups, g)
	t.mu.Unlock()
	if t.opts.OnFinding != nil {
		t.opts.OnFinding(full, res)
	}
}

// writeFolder writes the files of a finding and its finding.json, all or none.
func (t *Triage) writeFolder(g *Finding, files []evidence.File) error {
	if err := os.MkdirAll(t.opts.Dir, 0o755); err != nil {
		return fmt.Errorf("triage: %w", err)
	}
	tmp, err := os.MkdirTemp(t.opts.Dir, ".partial-")
	if err != nil {
		return fmt.Errorf("triage: %w", err)
	}
	err = os.Chmod(tmp, 0o755)
	for _, file := range append(files, evidence.File{Name: findingFile, Data: g.marshal()}) {
		err = cmp.Or(err, os.WriteFile(filepath.Join(tmp, file.Name), file.Data, 0o644))
	}
	if err == nil {
		err = cmp.Or(os.RemoveAll(g.Dir), os.Rename(tmp, g.Dir)) // a directory may be left from before a resume
	}
	if err != nil {
		return fmt.Errorf("triage: %w", errors.Join(err, os.RemoveAll(tmp)))
	}
	return nil
}

// findingFile holds a [Finding], in its directory.
const findingFile = "finding.json"

func (g *Finding) marshal() []byte {
	text, err := json.MarshalIndent(g, "", "  ")
	if err != nil {
		panic(err) // a finding always marshals
	}
	return append(text, '\n')
}

// Flush rewrites the finding.json of every group that has changed since it was saved, as its count does with every hit.
func (t *Triage) Flush() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, g := range t.groups {
		now := g.shown()
		if t.opts.Dir == "" || t.saved[g] == now {
			continue
		}
		file := filepath.Join(t.opts.Dir, filepath.Base(g.Dir), findingFile) // a resumed campaign may have moved
		err := fileutil.Replace(file, now.marshal())
		if err != nil && !errors.Is(err, fs.ErrNotExist) { // the user may delete a finding
			return fmt.Errorf("triage: %w", err)
		}
		t.saved[g] = now
	}
	return nil
}

func (t *Triage) replayOf(path string, seed uint64) evidence.Replay {
	r := evidence.Replay{
		Command: t.opts.Command, Case: evidence.Absolute(path), Mode: mode, Seed: seed,
		Oracle: t.opts.OracleFlag,
		Target: t.opts.TargetFlag,
		Flags:  evidence.Flags(nil, t.opts.AllowNet) + strings.TrimPrefix(evidence.CommandLine(t.opts.Flags...), evidence.CommandLine()),
	}
	if t.reference == refkind.OtherBuild && !slices.Contains(t.opts.Flags, "--new") {
		r.Flags += " --new"
	}
	return r
}
