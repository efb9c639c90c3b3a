package guard

import (
	"encoding/binary"
	"io"
	"os"
	"os/exec"
	"sync/atomic"
	"time"
)

// A goroutine that loops cannot be ended, but a process can. So once a layer of the codec has looped, a child process tries each input first.

// screenVariable is the environment variable that turns this program into the screen, a child process that tries inputs. The child reads from
// standard input a byte for the layer, four bytes for the length, and the input. It answers each input with one byte, and exits if an input loops.
const screenVariable = "SLOTDIFF_AS_SCREEN"

// screenTime is the processor time after which the child takes an input for a loop. The child does nothing else, so the time can be short.
const screenTime = 100 * time.Millisecond

func init() {
	if os.Getenv(screenVariable) != "" {
		serveScreen()
	}
}

func serveScreen() {
	var progress atomic.Uint64
	go func() {
		seen, since := progress.Load(), processorTime()
		for range time.Tick(screenTime / 4) {
			isWaiting := progress.Load()%2 == 0
			if isWaiting || progress.Load() != seen {
				seen, since = progress.Load(), processorTime()
			} else if processorTime()-since > screenTime {
				os.Exit(1)
			}
		}
	}()
	for {
		var head [5]byte
		if _, err := io.ReadFull(os.Stdin, head[:]); err != nil {
			os.Exit(0)
		}
		input := make([]byte, binary.BigEndian.Uint32(head[1:]))
		if _, err := io.ReadFull(os.Stdin, input); err != nil {
			os.Exit(0)
		}
		progress.Add(1)
		func() {
			defer func() { _ = recover() }() // the parent will see the panic for itself
			Layer(head[0]).exercise(input)
		}()
		progress.Add(1)
		_, _ = os.Stdout.Write(head[:1]) // if the parent is gone, the next read fails too
	}
}

// screen is the parent's handle on the child process that tries inputs. The zero value has no child yet.
type screen struct {
	child *exec.Cmd
	in    io.Writer
	out   io.Reader
}

// loops reports whether a layer loops on an input. If the child process cannot be started, loops reports true, which is the safe answer.
func (s *screen) loops(l Layer, input []byte) bool {
	if s.child == nil && s.start() != nil {
		return true
	}
	_, err := s.in.Write(append(binary.BigEndian.AppendUint32([]byte{byte(l)}, uint32(len(input))), input...))
	if err == nil {
		_, err = io.ReadFull(s.out, make([]byte, 1))
	}
	if err != nil {
		_ = s.child.Wait() // the exit code adds nothing
		s.child = nil
	}
	return err != nil
}

func (s *screen) start() error {
	program, err := os.Executable()
	if err != nil {
		return err
	}
	child := exec.Command(program)
	child.Env = append(os.Environ(), screenVariable+"=1")
	if s.in, err = child.StdinPipe(); err != nil {
		return err
	}
	if s.out, err = child.StdoutPipe(); err != nil {
		return err
	}
	if err := child.Start(); err != nil {
		return err
	}
	s.child = child
	return nil
}
