//go:build slow && linux

package clock

import (
	"bufio"
	"net"
	"os/exec"
	"syscall"
	"testing"
	"time"
)

// shell starts a script, and returns its meter once the script has printed a line.
func shell(t *testing.T, script string) *Meter {
	cmd := exec.Command("sh", "-c", script)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL)
		_ = cmd.Wait()
	})
	if _, err := bufio.NewReader(out).ReadString('\n'); err != nil {
		t.Fatal(err)
	}
	return NewMeter(func() []int { return []int{cmd.Process.Pid} })
}

// The wrapper sleeps, and its child loops with the lowest priority beside another loop. In real time, the limit would pass after a few milliseconds
// of the child's work.
func TestLimitFollowsTheChildOfAWrapper(t *testing.T) {
	const limit = 300 * time.Millisecond
	const onOneCore = `taskset -c "$(taskset -cp $$ | sed 's/.*: //; s/[-,].*//')" `
	shell(t, "exec "+onOneCore+`sh -c 'echo; while :; do :; done'`)
	meter := shell(t, onOneCore+`nice -n 5 sh -c 'echo; while :; do :; done' & wait`)
	watch := meter.Start()
	passed, stop := meter.In(limit).Timer()
	defer stop()
	<-passed
	if used, heldUp := watch.Used(), watch.HeldUp(); used < limit/2 || heldUp < used {
		t.Errorf("the limit has passed after %v of processor time, and %v without a processor", used, heldUp)
	}
}

func TestSleepingAndStoppedProcessesMissTheLimit(t *testing.T) {
	for _, script := range []string{"echo; exec sleep 1000", "echo; kill -STOP $$"} {
		end := shell(t, script).In(200 * time.Millisecond)
		passed, stop := end.Timer()
		<-passed
		stop()
		if took := end.watch.lap(fresh).real; took > maxHeldUp {
			t.Errorf("%s: only the bound on all waits has ended this one, after %v", script, took)
		}
	}
}

func TestReplyThatCameInTimeIsRead(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	ours, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer ours.Close()
	theirs, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer theirs.Close()
	c, b := Conn(ours).(*conn), make([]byte, 1)
	_, _ = theirs.Write([]byte("abc"))
	_, _ = c.Read(b) // all three bytes have arrived now
	_ = c.read.set(In(time.Nanosecond), time.Unix(1, 0))
	if n, err := c.Read(b); n != 1 || b[0] != 'b' {
		t.Errorf("a reader that is late gets %q, %v", b[:n], err)
	}
	if n, err := c.Read(b); err == nil {
		t.Errorf("an endless reply would never time out: it gets %q", b[:n])
	}
}
