package bugs

import (
	"errors"
	"fmt"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/triage/tracker"
	"github.com/slotdiff/slotdiff/harness/evidence"
)

// Collection has the bugs of a campaign. All its fuzzers share it.
type Collection struct{ bugs *tracker.Collection }

// InMemory returns the collection of a campaign without --bugs. With failuresOnly, changed answers are no bugs.
func InMemory(failuresOnly bool) *Collection {
	return &Collection{&tracker.Collection{FailuresOnly: failuresOnly}}
}

// Load is [InMemory] for the collection in a directory. replay returns the command that replays a reproducer.
func Load(dir string, failuresOnly bool, replay func(file string) string) (*Collection, error) {
	c, err := tracker.Load(dir)
	if err != nil {
		return nil, err
	}
	c.FailuresOnly, c.Replay = failuresOnly, replay
	return &Collection{c}, nil
}

// ForCampaign returns the value for the Bugs fields of a campaign.
func (c *Collection) ForCampaign() *tracker.Collection { return c.bugs }

// Reported records that the user has seen the campaign's result, so that its bugs are no longer new.
func (c *Collection) Reported() error { return c.bugs.Reported() }

// Merge adds the folders of other collections to the one in dir. report is empty if that one cannot be read.
func Merge(dir string, from ...string) (report string, _ error) {
	into, err := tracker.Load(dir)
	if err != nil {
		return "", err
	}
	added, err := into.Merge(from...)
	report = fmt.Sprintf("bugs in %s: %d, of which %d were added", dir, len(tracker.Folders(dir)), added)
	return report, errors.Join(err, unreadable(into.News().Problems))
}

// Tests returns the regression tests in a directory: the reproducers of one bug, or those of a collection's fixed bugs. It returns nothing for
// any other directory. An error that comes with files names the records that cannot be read.
func Tests(dir string) (files []string, _ error) {
	if tracker.IsFolder(dir) {
		files = tracker.Reproducers(dir)
	}
	if files != nil || tracker.Folders(dir) == nil {
		return files, nil
	}
	files, problems := tracker.FixedReproducers(dir)
	if files == nil && len(problems) == 0 {
		return nil, fmt.Errorf("no bug in %s is fixed yet; to run an open one, name its folder", dir)
	}
	return files, unreadable(problems)
}

// unreadable returns nil if there are no problems. Each names a bug, so a public log only counts them.
func unreadable(problems []string) error {
	switch {
	case len(problems) == 0:
		return nil
	case evidence.HidesShipped(false):
		return fmt.Errorf("files of bugs that cannot be read: %d; %s=show lists them", len(problems), evidence.ShippedVariable)
	}
	return errors.New(strings.Join(problems, "\n"))
}
