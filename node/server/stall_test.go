//go:build slow

package server

import (
	"fmt"
	"io"
	"runtime"
	"strconv"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/wire/resp"
)

// stallingClock stands for a process that is stopped or descheduled right after its event loop has read the time.
type stallingClock struct {
	*clock
	meanwhile chan func(ms int64)
}

func newStallingClock() stallingClock {
	c := stallingClock{newClock(realTimeRate), make(chan func(int64), 1)}
	c.unix = func() int64 {
		select {
		case f := <-c.meanwhile:
			r := *c.rate.Load()
			r.shows += time.Second.Microseconds()
			c.set(r)
			f(c.micros() / 1000)
		default:
		}
		return time.Now().UnixMicro()
	}
	return c
}

// XCLAIM takes a TIME in the future for now, so a replica with a stale clock stores another time than its master.
func TestMasterInputDuringAStall(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only on Linux has a write to loopback arrived when it returns")
	}
	t.Parallel()
	c := newStallingClock()
	l, port := listenLocal(t)
	n := startWithClock(t, c.clock, "--cluster-enabled", "no", "--save", "")
	n.expect("XADD x 1 f v", "1-0")
	n.expect("XGROUP CREATE x g 0", "+OK")
	n.expect(fmt.Sprint("REPLICAOF 127.0.0.1 ", port), "+OK")
	master, _ := fakeMaster(t, l)
	io.WriteString(master, "+CONTINUE\r\n")
	n.await("INFO replication", "master_link_status:up")
	client, replies := n.dialClient()
	for range 10 { // now and then a tick stalls, in which the loop reads nothing
		delivered := make(chan string, 1)
		c.meanwhile <- func(ms int64) {
			at := strconv.FormatInt(ms, 10)
			master.Write(resp.AppendCommandStrings(nil, "XCLAIM", "x", "g", "c", "0", "1", "TIME", at, "FORCE", "JUSTID"))
			delivered <- at
		}
		io.WriteString(client, "PING\r\n")
		readReply(t, replies)
		n.expect("XINFO STREAM x FULL", "$1\r\nc\r\n:"+<-delivered+"\r\n")
	}
}

func TestClientInputDuringAStall(t *testing.T) {
	t.Parallel()
	c := newStallingClock()
	n := startWithClock(t, c.clock, "--cluster-enabled", "no", "--save", "")
	early, _ := n.dialClient()
	late, replies := n.dialClient()
	for range 10 {
		sent := make(chan int64, 1)
		c.meanwhile <- func(ms int64) {
			io.WriteString(late, "TIME\r\n")
			for range 10_000 {
				runtime.Gosched() // so that the command is likely to be queued for this iteration
			}
			sent <- ms
		}
		io.WriteString(early, "PING\r\n")
		var seconds int64
		got := readReply(t, replies)
		if _, err := fmt.Sscanf(got, "*2\r\n$10\r\n%d", &seconds); err != nil || seconds < <-sent/1000 {
			t.Fatalf("TIME is %q, which is before it was sent: %v", got, err)
		}
	}
}

// After a stall between the readings of the two clocks, that of the system clock is old.
func TestStallIsNoStepOfTheSystemClock(t *testing.T) {
	t.Parallel()
	c, stall := newClock(realTimeRate), time.Second
	c.unix = func() int64 {
		defer func() { stall = 0 }()
		return time.Now().Add(-stall).UnixMicro()
	}
	if got := c.stepped(); got < -time.Second.Microseconds()/2 {
		t.Errorf("the system clock counts as stepped by %d us", got)
	}
}
