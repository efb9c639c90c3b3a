package calibrate

import (
	"context"
	"encoding/json"
	"io"
	"os"
	"os/exec"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/app/calibrate/planted"
	"github.com/slotdiff/slotdiff/app/calibrate/tape"
)

// replayer replays tapes, the recorded inputs of a node's core, on a core with a fault. It does so in a child process that it starts on demand. See
// app/calibrate/tape.
type replayer struct {
	exe     string
	mu      sync.Mutex // serializes compare
	cmd     *exec.Cmd  // nil while no process runs
	in      io.WriteCloser
	answers chan []tape.Difference // closed when the process has ended
}

// replayTimeout limits one batch of tapes, each of which takes about a millisecond.
const replayTimeout = 20 * time.Second

func (p *replayer) start() error {
	cmd := exec.Command(p.exe)
	cmd.Env = append(os.Environ(), planted.ReplayEnv+"=1")
	in, err := cmd.StdinPipe()
	if err != nil {
		return err
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	answers := make(chan []tape.Difference)
	p.cmd, p.in, p.answers = cmd, in, answers
	go func() {
		defer close(answers)
		for dec := json.NewDecoder(out); ; {
			var differ []tape.Difference
			if dec.Decode(&differ) != nil {
				return
			}
			answers <- differ
		}
	}()
	return nil
}

// compare returns how much a fault changes the tapes in each directory. It returns nil, nil if the fault crashes or hangs the process.
func (p *replayer) compare(ctx context.Context, fault int, dirs []string) ([]tape.Difference, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.cmd == nil {
		if err := p.start(); err != nil {
			return nil, err
		}
	}
	if json.NewEncoder(p.in).Encode(tape.Question{Fault: fault, Folders: dirs}) == nil {
		timeout := time.NewTimer(replayTimeout)
		defer timeout.Stop()
		select {
		case differ, ok := <-p.answers:
			if ok {
				return differ, nil
			}
		case <-timeout.C:
		case <-ctx.Done():
		}
	}
	p.stop()
	return nil, ctx.Err()
}

func (p *replayer) stop() {
	if p.cmd == nil {
		return
	}
	_ = p.cmd.Process.Kill() // it may have ended by itself
	for range p.answers {    // drops a late answer
	}
	_ = p.cmd.Wait() // it was killed
	p.cmd = nil
}
