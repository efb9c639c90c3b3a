//go:build !linux

package launch

import (
	"errors"
	"fmt"

	"github.com/slotdiff/slotdiff/oracle/internal/proc"
)

// LimitFiles is not supported here.
func LimitFiles([]proc.Status, int64) error {
	return fmt.Errorf("%w: only Linux can limit a running process", errors.ErrUnsupported)
}
