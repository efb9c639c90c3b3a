package ownbug

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"runtime/debug"
	"strconv"
	"sync/atomic"
	"syscall"
)

// variable is the environment variable that gives the worker the descriptor of a socket to its supervisor. The socket carries the records of [Keep],
// and a copy of the Go runtime's crash report.
const variable = "SLOTDIFF_SUPERVISOR"

// Ending says how the worker, the child process that runs the command, has ended.
type Ending struct {
	Code int
	// Crashed is set if the Go runtime has ended the worker, and has printed why.
	Crashed bool
	// Kept has the records that the worker has given to [Keep], in order.
	Kept [][]byte
}

// recordMark begins the line of a record on the socket. No line of a crash report begins with it.
const recordMark = "\x1e"

// supervisor is the worker's end of the socket. It is nil in any other process.
var supervisor atomic.Pointer[os.File]

// Keep hands a record to the supervisor as JSON, so that the record outlives a crash of this process. Without a supervisor, Keep does nothing.
func Keep(record any) {
	link := supervisor.Load()
	if link == nil {
		return
	}
	if text, err := json.Marshal(record); err == nil {
		_, _ = link.Write(fmt.Appendf(nil, "%s%s\n", recordMark, text)) // if the supervisor is gone, this process is about to end
	}
}

// split separates the records from the crash report. A record that the crash has cut short is not valid JSON.
func split(received []byte) (records [][]byte, report []byte) {
	for line := range bytes.Lines(received) {
		if record, isRecord := bytes.CutPrefix(line, []byte(recordMark)); isRecord && json.Valid(record) {
			records = append(records, record)
		} else {
			report = append(report, line...)
		}
	}
	return records, report
}

// Supervise runs this program again as a worker process, forwards the signals to the worker, and returns how the worker has ended. A signal that
// kills the worker kills this process too. Supervise returns nil in the worker itself, and if no worker can be started; the caller then does the
// work.
func Supervise(signals ...os.Signal) *Ending {
	if fd, err := strconv.Atoi(os.Getenv(variable)); err == nil {
		work(fd)
		return nil
	}
	received := make(chan os.Signal, 4)
	signal.Notify(received, append(signals, syscall.SIGQUIT)...)
	worker, link, err := start()
	if err != nil {
		signal.Stop(received)
		return nil
	}
	defer link.Close()
	go func() {
		for s := range received {
			_ = worker.Process.Signal(s) // the worker may have ended
		}
	}()
	sent, _ := io.ReadAll(link) // EOF comes when the worker exits
	_ = worker.Wait()           // ProcessState says more than the error
	if status, _ := worker.ProcessState.Sys().(syscall.WaitStatus); status.Signaled() {
		signal.Reset(status.Signal())
		_ = syscall.Kill(os.Getpid(), status.Signal())
		return &Ending{Code: 128 + int(status.Signal())} // as a shell reports it, in case the signal is late or ignored
	}
	kept, report := split(sent)
	// A report that begins with SIGQUIT is no crash: the user has asked Go for the stacks of all goroutines.
	return &Ending{Code: worker.ProcessState.ExitCode(), Crashed: len(report) > 0 && !bytes.HasPrefix(report, []byte("SIGQUIT")), Kept: kept}
}

// start starts the worker. The worker inherits its socket under the number that the socket has here, not as descriptor 3, so that arguments such as
// /dev/fd/3 still name what the user meant.
func start() (worker *exec.Cmd, link *os.File, err error) {
	program, err := os.Executable()
	if err != nil {
		return nil, nil, err
	}
	fds, err := syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_STREAM, 0)
	if err != nil {
		return nil, nil, err
	}
	defer syscall.Close(fds[1])
	syscall.CloseOnExec(fds[0])
	link = os.NewFile(uintptr(fds[0]), "worker")
	worker = &exec.Cmd{
		Path: program, Args: os.Args, Env: append(os.Environ(), variable+"="+strconv.Itoa(fds[1])),
		Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr,
	}
	if err := worker.Start(); err != nil {
		link.Close()
		return nil, nil, err
	}
	return worker, link, nil
}

// work connects the worker to its supervisor. If the supervisor is killed, the worker kills itself.
func work(fd int) {
	_ = os.Unsetenv(variable) // it cannot fail on Unix
	syscall.CloseOnExec(fd)
	link := os.NewFile(uintptr(fd), "supervisor")
	supervisor.Store(link)
	_ = debug.SetCrashOutput(link, debug.CrashOptions{}) // if this fails, a crash keeps Go's own exit code
	go func() {
		if _, err := io.Copy(io.Discard, link); err == nil { // the supervisor writes nothing, so this returns when it is gone
			_ = syscall.Kill(os.Getpid(), syscall.SIGKILL)
		}
	}()
}
