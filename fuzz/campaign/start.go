package campaign

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/evidence/mark"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/internal/fileutil"
	"github.com/slotdiff/slotdiff/oracle/rundir"
)

// Start is the directory of a campaign, marked as unfinished from before its servers start until its summary is written.
//
//	start, err := campaign.Begin(...)
//	...                    // open the servers with start.Failures(), and call Run or RunInTurns with Options.Start
//	err = start.Close(...) // in case no campaign has run
//
// A nil Start marks nothing. It is for a campaign inside a run or another campaign, whose mark covers it.
type Start struct {
	dir     string
	mark    mark.Mark
	carrier *register.Carrier
	keeper  *mark.Keeper
	// isNew is set if Begin has made the directory, and wasUnfinished if it had a mark already. hasRun is set once a campaign uses it.
	isNew, wasUnfinished, hasRun bool
	isDismissed                  bool
	// isPrivate is set if the campaign is to work in another directory. private holds that once the campaign runs.
	isPrivate bool
	private   *rundir.Dir
}

// Begin makes and marks the directory of a campaign below root. If resume is not empty, it marks that campaign instead, and takes on its open failures.
func Begin(root, resume, engine, settings string, shard Shard, now time.Time) (s *Start, err error) {
	s = &Start{isNew: resume == ""}
	s.mark = mark.Mark{Command: "fuzz " + engine, StartedUTC: evidence.Timestamp(now), Shard: shard.String(), Pipeline: evidence.Pipeline()}
	s.mark.Settings = settings
	var earlier []register.Entry
	if s.isNew {
		s.dir, err = makeDir(cmp.Or(root, DefaultDir), engine, now)
	} else if earlier, err = s.reopen(resume); err != nil {
		err = fmt.Errorf("resume: %w", err)
	}
	if err != nil {
		return nil, err
	}
	s.carrier = register.NewCarrier(earlier, false)
	if s.keeper, err = mark.Keep(s.dir, s.mark, s.carrier, evidence.OmitsShipped()); err != nil {
		return nil, fmt.Errorf("campaign: %w", err)
	}
	return s, nil
}

// reopen finds the campaign to resume, and returns the failures that it has left open.
func (s *Start) reopen(path string) (_ []register.Entry, err error) {
	if s.dir, err = dirToResume(path); err != nil {
		return nil, err
	}
	var sum Summary
	unread := readJSON(filepath.Join(s.dir, "summary.json"), &sum, &sum.SchemaVersion)
	switch s.wasUnfinished = mark.Exists(s.dir); {
	case s.wasUnfinished:
	case unread == nil:
		s.mark.Shard = sum.Shard.String()
		return sum.Open, nil
	case !hasState(s.dir, func(*State) bool { return true }):
		return nil, fmt.Errorf("%s has no readable %s, so it is no campaign that can be resumed", s.dir, stateFile)
	case !hasState(s.dir, func(st *State) bool { return st.Marked }):
		return nil, nil
	case !errors.Is(unread, fs.ErrNotExist):
		return nil, fmt.Errorf("%w; it may list failures of the target, so start a new campaign", unread)
	}
	m, err := mark.Read(s.dir)
	s.mark.Shard = m.Shard
	return m.Open, cmp.Or(err, s.checkNotLost(m))
}

// hasState reports whether a campaign, or one of the engines that take turns in it, has a state with some property.
func hasState(dir string, is func(*State) bool) bool {
	dirs := []string{dir}
	engines, _ := os.ReadDir(filepath.Join(dir, enginesDir)) // a campaign of one engine has none
	for _, e := range engines {
		dirs = append(dirs, filepath.Join(dir, enginesDir, e.Name(), "latest"))
	}
	return slices.ContainsFunc(dirs, func(dir string) bool {
		_, state, err := readState(dir)
		return err == nil && is(state)
	})
}

// dirToResume returns the directory of a campaign, given that directory, its state.json or a link to it.
func dirToResume(path string) (dir string, err error) {
	if filepath.Base(path) == stateFile {
		path = filepath.Dir(path)
	}
	if dir, err = filepath.EvalSymlinks(path); err != nil { // the link "latest" is about to be replaced
		return "", err
	}
	return dir, fileutil.CheckContained(dir)
}

// Failures returns the register that must watch the campaign's servers.
func (s *Start) Failures() register.Register { return s.carrier.Main }

// isEmpty reports whether the directory has no campaign yet. That is also so if one was killed while it opened its servers.
func (s *Start) isEmpty() bool {
	if s == nil {
		return false
	}
	entries, _ := os.ReadDir(s.dir) // an error shows again when the campaign writes
	return s.isNew || s.wasUnfinished && len(entries) == 1
}

// use notes that a campaign of some build runs in dir, and returns the directory in which it must work. An earlier summary goes, so that it never stands
// for this part of the campaign.
func (s *Start) use(dir, build string) (work string, _ error) {
	if s == nil {
		return dir, nil
	}
	s.hasRun = true
	s.keeper.Tests(build)
	if err := os.Remove(filepath.Join(s.dir, "summary.json")); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", err
	}
	if s.isPrivate {
		return s.moveToPrivate()
	}
	return dir, nil
}

// finish writes the summary, with the failures that are still open, and then removes the mark.
func (s *Start) finish(sum *Summary, shards ...*Summary) error {
	if s != nil {
		sum.StartedUTC = s.mark.StartedUTC
		sum.Settings = s.mark.Settings
		sum.Open = s.carrier.Left()
	}
	if _, err := sum.write(shards...); err != nil || s == nil {
		return err
	}
	if s.private != nil {
		if err := s.publish(sum, shards); err != nil {
			return fmt.Errorf("campaign: %w", err)
		}
	}
	return s.keeper.Remove()
}

// Dismiss says that the command has used the servers for a job of its own, such as a reduction, whose failures it reports itself.
func (s *Start) Dismiss() {
	if s != nil {
		s.isDismissed = true
	}
}

// Close takes back what [Begin] has done, if no campaign has run. The mark stays if the target has failed or the command was interrupted, because an
// earlier result must not stand in for such a campaign. The error then says how to go on.
func (s *Start) Close(interrupted bool) error {
	switch {
	case s == nil:
		return nil
	case s.private != nil:
		return s.private.Close()
	case s.hasRun:
		return nil
	case s.isDismissed && s.isNew:
		return os.RemoveAll(s.dir)
	case s.keeper.HasFailures():
		return fmt.Errorf("the target has failed before the first episode; to have that ruled on, repeat the command with --resume %s", s.dir)
	case interrupted, s.wasUnfinished:
		return nil
	case s.isNew:
		return os.RemoveAll(s.dir)
	}
	return s.keeper.Remove()
}

// newDir returns the directory for a campaign that begins, and links "latest" to it. It is the marked one, if there is any.
func (s *Start) newDir(root, engine string, now time.Time) (dir string, err error) {
	if s != nil {
		dir = s.dir
	} else if dir, err = makeDir(root, engine, now); err != nil {
		return "", err
	}
	return dir, pointLatest(dir)
}

// makeDir creates a campaign's directory. If the name is taken, it appends a number.
func makeDir(root, engine string, now time.Time) (string, error) {
	if err := fileutil.CheckLatest(root); err != nil {
		return "", fmt.Errorf("campaign: %w", err)
	}
	base := filepath.Join(root, now.UTC().Format("20060102T150405Z")+"-"+engine)
	dir, err := base, os.MkdirAll(root, 0o755)
	for n := 2; err == nil; n++ {
		if err = os.Mkdir(dir, 0o755); err == nil {
			return dir, nil
		} else if errors.Is(err, os.ErrExist) {
			dir, err = fmt.Sprintf("%s-%d", base, n), nil
		}
	}
	return "", fmt.Errorf("campaign: %w (choose another directory with --out)", err)
}

// newDir is [Start.newDir] for a directory that needs no mark, because no server runs for it.
func newDir(root, engine string, now time.Time) (string, error) {
	return (*Start).newDir(nil, root, engine, now)
}

// pointLatest makes the link "latest" next to dir point to it.
func pointLatest(dir string) error {
	if err := fileutil.PointLatest(filepath.Dir(dir), filepath.Base(dir)); err != nil {
		return fmt.Errorf("campaign: %w", err)
	}
	return nil
}
