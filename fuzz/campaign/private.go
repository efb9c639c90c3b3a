package campaign

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/evidence/mark"
	"github.com/slotdiff/slotdiff/oracle/rundir"
)

// A campaign learns only by and by which of its failures have shipped, and may be killed at any moment. So if its directory must not have them, it
// works in a private one, and only the public result ever reaches the directory that a job uploads.

// WorkInPrivate makes the campaign keep its files out of its directory until it has finished, if [evidence.OmitsShipped].
func (s *Start) WorkInPrivate() { s.isPrivate = evidence.OmitsShipped() }

// moveToPrivate moves all that the directory has, except for its mark, to a private one, and returns that. A later run removes it if this one is killed.
func (s *Start) moveToPrivate() (work string, err error) {
	if s.private, _, err = rundir.OpenOnDisk(); err != nil {
		return "", err
	}
	work = filepath.Join(s.private.Path(), filepath.Base(s.dir))
	if err := os.CopyFS(work, os.DirFS(s.dir)); err != nil {
		return "", err
	}
	return work, errors.Join(
		os.Remove(filepath.Join(work, mark.File)),
		keepOnly(s.dir, func(name string) bool { return name == mark.File }))
}

// published returns the directory to which a campaign that works in private moves its public findings, or "" for any other campaign. s may be nil.
func (s *Start) published() string {
	if s == nil || s.private == nil {
		return ""
	}
	return s.dir
}

// finalReplay returns the command that replays a finding once its campaign has finished.
func (r *runner) finalReplay(g *triage.Finding) string {
	dir := r.opts.Start.published()
	if r.opts.Turn != nil {
		dir = r.opts.Turn.published
	}
	if dir == "" {
		return g.Replay
	}
	return evidence.WithCase(g.Replay, evidence.Absolute(filepath.Join(dir, "findings", filepath.Base(g.Dir), filepath.Base(g.Path))))
}

// publish writes the public part of a finished campaign from the private directory to its own, and makes sum refer to that.
func (s *Start) publish(sum *Summary, shards []*Summary) error {
	public := *sum
	if sum.public() != sum {
		shards = []*Summary{&public}
	}
	if err := public.OmitShipped(); err != nil {
		return err
	}
	from := &part{dir: sum.Dir}
	var err error
	if from.log, err = readLog(from.dir); err != nil {
		return err
	}
	sum.Dir = s.dir
	public.Dir = s.dir
	var log []byte
	for _, g := range public.Findings {
		line, err := public.adopt(g, from)
		if err != nil {
			return err
		}
		log = line.Append(log)
	}
	rewritten := []string{"findings", "log.jsonl", "summary.json", "summary.md", reportFile}
	err = keepOnly(from.dir, func(name string) bool { return !slices.Contains(rewritten, name) })
	if err = errors.Join(err, os.CopyFS(s.dir, os.DirFS(from.dir)), os.WriteFile(filepath.Join(s.dir, "log.jsonl"), log, 0o644)); err != nil {
		return err
	}
	_, err = public.write(shards...)
	return err
}

// checkNotLost returns an error for an unfinished campaign that has run in a private directory. What it had found there is lost, so resuming it
// could pass over a failure.
func (s *Start) checkNotLost(m mark.Mark) error {
	if m.Build == "" || !s.isEmpty() {
		return nil
	}
	return fmt.Errorf("%s was killed while %s kept its findings out of that directory; start a new campaign", s.dir, evidence.ShippedVariable)
}
