package main

import (
	"context"
	"encoding/json"
	"io"
	"os"
	"os/exec"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/harness/calibrate/planted"
)

// player plays tapes on cores with a fault, in a process that it starts when it is asked. See harness/calibrate/tape.
type player struct {
	exe     string
	mu      sync.Mutex // one question is asked at a time
	cmd     *exec.Cmd  // nil: none runs
	in      io.WriteCloser
	answers chan []tapeDifference // closed when the process has ended
}

// tapeDifference is a tape.Difference: 0 is none, and the greater it is, the more likely a case notices it.
type tapeDifference int

const (
	timesDiffer   tapeDifference = iota + 1 // tape.Times
	actionDiffers                           // tape.Plain
	replyDiffers                            // tape.Asked
)

// playerPatience is how long the tapes of some cases may take. They need about a millisecond each.
const playerPatience = 20 * time.Second

func (p *player) start() error {
	cmd := exec.Command(p.exe)
	cmd.Env = append(os.Environ(), planted.PlayEnv+"=1")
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
	answers := make(chan []tapeDifference)
	p.cmd, p.in, p.answers = cmd, in, answers
	go func() {
		defer close(answers)
		for dec := json.NewDecoder(out); ; {
			var differ []tapeDifference
			if dec.Decode(&differ) != nil {
				return
			}
			answers <- differ
		}
	}()
	return nil
}

// ask returns how much the tapes of each folder show a fault. Without an error and an answer, the fault ended the process or held it up.
func (p *player) ask(ctx context.Context, fault int, folders []string) ([]tapeDifference, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.cmd == nil {
		if err := p.start(); err != nil {
			return nil, err
		}
	}
	question := struct {
		Fault   int
		Folders []string
	}{fault, folders}
	if json.NewEncoder(p.in).Encode(question) == nil {
		late := time.NewTimer(playerPatience)
		defer late.Stop()
		select {
		case differ, ok := <-p.answers:
			if ok {
				return differ, nil
			}
		case <-late.C:
		case <-ctx.Done():
		}
	}
	p.close()
	return nil, ctx.Err()
}

// close ends the process.
func (p *player) close() {
	if p.cmd == nil {
		return
	}
	_ = p.cmd.Process.Kill() // it may have ended by itself
	for range p.answers {    // one that comes too late
	}
	_ = p.cmd.Wait() // it was killed
	p.cmd = nil
}
