//go:build slow

package chaintest

import (
	"errors"
	"os"
	"os/exec"
	"slices"
	"syscall"
	"time"

	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/tests/faulty"
)

// The exit codes of docs/reference/verdicts.md, and the code of a process that a signal has ended.
const (
	exitPassed       = 0
	exitFailed       = 1
	exitInconclusive = 2
	exitIncomplete   = 3
	noExit           = -1
)

const (
	// pollInterval is how often the test looks for the events that stop a step.
	pollInterval = 10 * time.Millisecond
	// hangPatience is how long a step may take on a server that hangs. The reruns of a steady hang may rightly take longer, so the test
	// then gives up the chain, which proves nothing.
	hangPatience = 2 * time.Minute
	// patience is how long any other step may take before it fails the test. Such a step needs seconds; the rest is for a busy machine.
	patience = 10 * time.Minute
	// slotdiff has had time to note a failure once the server has been gone for noteTime, or noteStarts other servers have started since.
	// The starts are the measure in a short run.
	noteTime   = time.Second
	noteStarts = 2
)

// step is one command of a chain.
type step struct {
	args   []string
	code   int
	output string
	// dir is the directory that it has made in --out, if any.
	dir string
	// stoppedBy is the signal that it got, and stoppedAt is when.
	stoppedBy means
	stoppedAt time.Time
	// deadline is the earliest time at which its --max-time can have ended. It is zero without that flag.
	deadline  time.Time
	took, cpu time.Duration
	// isOverdue is set if the test has killed it because it took too long.
	isOverdue bool
	// damage says what has happened to a file after it.
	damage string
	// isEarlier is set if the servers had no fault yet, and isRepeated if the user has started its job again from the beginning.
	isEarlier, isRepeated bool
}

// sighting is a line of the target's witness, and what the test has seen of that process.
type sighting struct {
	faulty.Sighting
	step *step
	// seenAt is when the test has read the line.
	seenAt time.Time
	// goneAt is when the process was first found to be reaped, and startsThen is how many servers had started by then.
	goneAt     time.Time
	startsThen int64
	// couldBeNoted is set if slotdiff had time to note the failure before any signal.
	couldBeNoted bool
}

// run executes slotdiff, and stops it if the event comes before its end.
func (u *user) run(args []string, how stop) *step {
	if how.By == byTime {
		args = append(slices.Clone(args), "--max-time", (u.pace * time.Duration(how.N) / 100).Round(time.Millisecond).String())
	}
	s := &step{args: args}
	u.steps = append(u.steps, s)
	before, requests := u.results(), u.target.Count(faulty.Requests)
	output, err := os.Create(u.path("output"))
	check(u.t, err)
	defer output.Close()

	cmd := exec.Command(u.slotdiff, args...)
	cmd.Dir, cmd.Stdout, cmd.Stderr, cmd.Env = u.dir, output, output, u.env
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	start := time.Now()
	s.deadline = deadline(start, args)
	check(u.t, cmd.Start())
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()

	poll := time.NewTicker(pollInterval)
	defer poll.Stop()
	for cmdRuns := true; cmdRuns; {
		select {
		case <-ended:
			cmdRuns = false
		case <-poll.C:
		}
		u.watch(s)
		switch {
		case !cmdRuns:
		case time.Since(start) > u.patience():
			s.isOverdue = true
			s.signal(cmd.Process.Pid, byKill)
		case s.stoppedBy == notStopped && u.hasCome(how, s, output, requests):
			s.signal(cmd.Process.Pid, how.By)
		}
	}
	s.code, s.took = cmd.ProcessState.ExitCode(), time.Since(start)
	s.cpu = cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
	s.output = string(setuptest.Read(u.t, output.Name()))
	for _, dir := range u.results() {
		if !slices.Contains(before, dir) {
			s.dir = dir
		}
	}
	return s
}

// patience returns how long a step may take, given what the witness has so far.
func (u *user) patience() time.Duration {
	if u.hasHung() {
		return hangPatience
	}
	return patience
}

// deadline returns the end of the last --max-time among the arguments, or zero.
func deadline(start time.Time, args []string) (end time.Time) {
	for i, arg := range args[1:] {
		if limit, err := time.ParseDuration(arg); err == nil && args[i] == "--max-time" {
			end = start.Add(limit)
		}
	}
	return end
}

// hasCome reports whether the event of a stop has happened in a step, before which the target had got so many requests.
func (u *user) hasCome(how stop, s *step, output *os.File, requests int64) bool {
	switch how.At {
	case atOutput:
		info, err := output.Stat()
		return err == nil && info.Size() > 0
	case atRequest:
		return u.target.Count(faulty.Requests) >= requests+how.N
	case atFailure:
		return slices.ContainsFunc(u.sightings, func(f *sighting) bool { return f.step == s })
	case afterFailure:
		return slices.ContainsFunc(u.sightings, func(f *sighting) bool { return f.step == s && f.couldBeNoted })
	}
	return false
}

// signal stops a step. Ctrl-C and a CI runner's kill reach the whole process group, and a plain kill only the first process.
func (s *step) signal(pid int, by means) {
	s.stoppedBy, s.stoppedAt = by, time.Now()
	switch by {
	case byInterrupt:
		syscall.Kill(-pid, syscall.SIGINT)
	case byTerminate:
		syscall.Kill(pid, syscall.SIGTERM)
	case byKill:
		syscall.Kill(-pid, syscall.SIGKILL)
	}
}

// watch reads the new lines of both witnesses, and follows the processes that have failed in a step.
func (u *user) watch(s *step) {
	lines, targetErr := u.target.Sightings()
	ofReference, referenceErr := u.reference.Sightings()
	if err := errors.Join(targetErr, referenceErr); err != nil {
		u.t.Error(err)
		return
	}
	u.ofReference = ofReference
	for _, line := range lines[len(u.sightings):] {
		u.sightings = append(u.sightings, &sighting{Sighting: line, step: s, seenAt: time.Now()})
	}
	starts := u.target.Count(faulty.Starts)
	for _, f := range u.sightings {
		switch {
		case f.step != s:
		case f.goneAt.IsZero():
			if syscall.Kill(f.PID, 0) != nil {
				f.goneAt, f.startsThen = time.Now(), starts
			}
		case s.stoppedBy == notStopped:
			f.couldBeNoted = time.Since(f.goneAt) >= noteTime || starts >= f.startsThen+noteStarts
		}
	}
}
