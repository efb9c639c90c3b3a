package container

import (
	"context"
	"errors"

	"github.com/moby/moby/client"

	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/internal/slowdown"
)

// This file has the limits on a server in a container, and on the engine that starts it.

// engineLimit returns the context in which the engine starts a server. That takes real time, because slotdiff cannot see the engine's processes.
func (d *Driver) engineLimit(ctx context.Context) (context.Context, context.CancelFunc) {
	return clock.WithTimeout(ctx, slowdown.Limit(ctx, d.opt.StartTimeout))
}

// newMeter returns the meter for the process that is about to start. The engine is asked for its pid when a limit first needs that.
func (b *box) newMeter() *clock.Meter {
	var pids []int // the meter's lock guards both
	var isHidden bool
	return clock.NewMeter(func() []int {
		b.mu.Lock()
		isAtWork := b.running && !b.frozen // a paused container looks as if it waited for the disk
		b.mu.Unlock()
		if !isAtWork {
			return nil
		}
		if pids == nil && !isHidden {
			pid, err := b.serverPid()
			if err == nil {
				pids = []int{pid}
			}
			isHidden = errors.Is(err, errors.ErrUnsupported)
		}
		return pids
	})
}

// serverPid returns the first process of the box's server. The error is an [errors.ErrUnsupported] if the engine runs on another kernel.
func (b *box) serverPid() (int, error) {
	ctx, cancel := clock.WithTimeout(b.d.watching, answerTime)
	defer cancel()
	if !b.guest {
		return b.pid(ctx)
	}
	b.mu.Lock()
	exec := b.exec
	b.mu.Unlock()
	res, err := b.d.eng.api.ExecInspect(ctx, exec, client.ExecInspectOptions{})
	if err == nil && !b.contains(res.PID) {
		err = errors.New("the server is not running")
	}
	return res.PID, err
}
