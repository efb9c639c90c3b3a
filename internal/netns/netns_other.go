//go:build !linux || portable

package netns

import (
	"context"
	"fmt"
)

// Rerun fails: only Linux has network namespaces.
func Rerun(context.Context) (code int, err error) {
	return 0, fmt.Errorf("%w: namespaces need Linux", ErrUnavailable)
}

// Enter reports that this process was not started by Rerun.
func Enter(ctx context.Context) (_ context.Context, inside bool) { return ctx, false }

// Decline is never called on this system.
func Decline(reason error) { panic("netns: not in a namespace: " + reason.Error()) }
