package launch

import (
	"errors"
	"fmt"

	"golang.org/x/sys/unix"

	"github.com/slotdiff/slotdiff/oracle/internal/proc"
)

// LimitFiles sets the soft limit on the size of the files that processes write. A negative size removes the limit. A write beyond it fails
// with EFBIG, provided that the process ignores SIGXFSZ.
func LimitFiles(processes []proc.Status, size int64) error {
	if len(processes) == 0 {
		return fmt.Errorf("%w: the server's process is not visible from here", errors.ErrUnsupported)
	}
	for _, p := range processes {
		var limit unix.Rlimit
		err := unix.Prlimit(p.PID, unix.RLIMIT_FSIZE, nil, &limit)
		if limit.Cur = limit.Max; size >= 0 {
			limit.Cur = min(uint64(size), limit.Max)
		}
		if err == nil {
			err = unix.Prlimit(p.PID, unix.RLIMIT_FSIZE, &limit, nil)
		}
		switch {
		case errors.Is(err, unix.EPERM):
			return fmt.Errorf("%w: the server runs as another user", errors.ErrUnsupported)
		case err != nil && !errors.Is(err, unix.ESRCH):
			return fmt.Errorf("limit the files of process %d: %w", p.PID, err)
		}
	}
	return nil
}
