package container

import (
	"context"
	"errors"
	"fmt"
	"path"
	"path/filepath"
	"strconv"
	"syscall"
	"time"

	"github.com/moby/moby/api/pkg/stdcopy"
	"github.com/moby/moby/client"

	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/oracle/internal/proc"
)

// A guest is a Redis that the engine executes in a container shared with others, the host. That costs a fraction of a container of its
// own. The engine cannot signal such a process, so there are guests only if slotdiff itself can.

// hostCmd makes Redis, which may be the only program of an image, wait for a configuration that never comes. If its input is closed after
// all, it exits for lack of a port.
var hostCmd = []string{"-", "--port", "0"}

// guestPoll is how often the engine is asked about a guest that is starting or ending.
const guestPoll = 5 * time.Millisecond

// startHost returns the running host, or nil if there can be no guests.
func (d *Driver) startHost() *box {
	ctx, cancel := clock.WithTimeout(d.nodes.Closing, d.opt.StartTimeout)
	defer cancel()
	b, err := d.create(ctx, nil, true)
	if err != nil {
		return nil
	}
	if b.start(ctx) == nil {
		if pid, err := b.pid(ctx); err == nil && syscall.Kill(pid, 0) == nil {
			return b
		}
	}
	_ = b.remove() // the next run removes what is left
	return nil
}

// newGuest returns a box in the host, whose server has not started.
func (d *Driver) newGuest(host *box) (*box, error) {
	b, err := d.newBox()
	if err != nil {
		return nil, err
	}
	b.c, b.guest, b.inside = host.c, true, path.Join(mount, filepath.Base(b.dir))
	return b, d.track(b)
}

// startGuest executes the server in the host. It cannot be canceled, because an interrupted request could leave a server that nobody tracks.
func (b *box) startGuest(ctx context.Context) error {
	ctx, cancel := clock.WithTimeout(context.WithoutCancel(ctx), b.d.opt.StartTimeout)
	defer cancel()
	api := b.d.eng.api
	exec, err := api.ExecCreate(ctx, b.c.GetContainerID(), client.ExecCreateOptions{
		Cmd: []string{b.d.entry, b.confPath()}, WorkingDir: b.inside, AttachStdout: true, AttachStderr: true,
	})
	if err != nil {
		return err
	}
	stream, err := api.ExecAttach(ctx, exec.ID, client.ExecAttachOptions{})
	if err != nil {
		return err
	}
	b.mu.Lock()
	b.exec, b.outMark = exec.ID, b.out.Mark()
	b.mu.Unlock()
	b.d.events.Go(func() {
		defer stream.Close()
		defer context.AfterFunc(b.d.watching, stream.Close)()
		_, _ = stdcopy.StdCopy(&b.out, &b.out, stream.Reader) // however it ends, the engine knows what became of the server
		b.ended(b.reapGuest(exec.ID))
	})
	return nil
}

// reapGuest waits for the exit status of a guest. It also kills the guest's children, which would have ended with a container.
func (b *box) reapGuest(exec string) (status string) {
	for ; ; time.Sleep(guestPoll) {
		res, err := b.d.eng.api.ExecInspect(b.d.watching, exec, client.ExecInspectOptions{})
		if err != nil {
			return fmt.Sprintf("its container went away: %v", err)
		}
		if res.Running {
			continue
		}
		if res.PID > 1 && syscall.Kill(-res.PID, 0) == nil {
			for _, p := range proc.List(res.PID, func(pid int) bool { return !b.contains(pid) }) {
				if p.Group == res.PID {
					_ = syscall.Kill(p.PID, syscall.SIGKILL) // it may have exited
				}
			}
		}
		return exitStatus(strconv.Itoa(res.ExitCode))
	}
}

// signalGuest signals a guest and its children, unless it has ended. It waits for one that is still starting.
func (b *box) signalGuest(ctx context.Context, sig syscall.Signal) error {
	b.mu.Lock()
	exec, done := b.exec, b.done
	b.mu.Unlock()
	for b.alive() {
		res, err := b.d.eng.api.ExecInspect(ctx, exec, client.ExecInspectOptions{})
		if err == nil && res.Running && b.contains(res.PID) {
			if err = syscall.Kill(-res.PID, sig); err == nil {
				return nil
			}
		}
		select {
		case <-done:
		case <-time.After(guestPoll):
		case <-ctx.Done():
			return errors.Join(err, ctx.Err())
		}
	}
	return nil
}

// guestOutput returns a function that returns the standard output and error of the current node's server, and on each later call only what
// is new.
func (b *box) guestOutput() func() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.out.Tail(b.outMark)
}
