package evidence

import (
	"cmp"
	"fmt"
	"os"
	"time"

	"github.com/slotdiff/slotdiff/harness/evidence/mark"
	"github.com/slotdiff/slotdiff/harness/observe/register"
)

// partialPrefix marks a run directory that is not finished.
const partialPrefix = ".partial-"

// Start is a run directory that has only its mark yet. A run begins it before any server starts, and gives it to [Create] once they are open.
type Start struct {
	dir, id string
	mark    mark.Mark
	keeper  *mark.Keeper
}

// Begin makes the temporary directory of a run below root, with a mark that follows the failures of a carrier. m has the command, and may have a
// shard and the runs that this one takes over.
func Begin(root string, m mark.Mark, now time.Time, c *register.Carrier) (s *Start, err error) {
	defer func() {
		if err != nil {
			s, err = nil, fmt.Errorf("evidence: %w (choose another directory with --out)", err)
		}
	}()
	root = cmp.Or(root, DefaultDir)
	if err := os.MkdirAll(root, 0o755); err != nil {
		return nil, err
	}
	m.StartedUTC, m.Pipeline = Timestamp(now), Pipeline()
	s = &Start{id: now.UTC().Format("20060102T150405Z") + "-" + m.Command, mark: m}
	if s.dir, err = os.MkdirTemp(root, partialPrefix+s.id+"-"); err != nil {
		return nil, err
	}
	if err := os.Chmod(s.dir, 0o755); err != nil {
		return nil, err
	}
	s.keeper, err = mark.Keep(s.dir, m, c, OmitsShipped())
	return s, err
}

// Timestamp returns a time as summaries and marks have it. Such texts sort by time.
func Timestamp(t time.Time) string { return t.UTC().Format(timeFormat) }

// Abandon is for a run that ends before [Create]. It removes the directory, unless the target has failed or the run was interrupted: an earlier
// result must not stand in for such a run. The error then says how to go on.
func (s *Start) Abandon(interrupted bool) error {
	switch {
	case s.keeper.HasFailures():
		return fmt.Errorf("the target has failed before the first case; to have that ruled on, repeat the command with --rest-of %s", s.dir)
	case interrupted:
		return nil
	}
	return os.RemoveAll(s.dir)
}
