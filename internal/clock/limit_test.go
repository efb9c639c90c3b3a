package clock

import (
	"context"
	"errors"
	"net/netip"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slotdiff/slotdiff/internal/slowdown"
)

// life says what the threads of a server have done until some time after its start.
type life func(age time.Duration) map[string]thread

func asleep(time.Duration) map[string]thread { return map[string]thread{"1": {}} }

// looping is a thread that always wants a processor, and gets one part in load of the time.
func looping(load time.Duration) life {
	return func(age time.Duration) map[string]thread {
		return map[string]thread{"1": {used: age / load, waited: age - age/load, ready: true}}
	}
}

// starved is a thread that gets no processor for a while, and then sleeps. The kernel shows its wait only when that has ended.
func starved(long time.Duration) life {
	return func(age time.Duration) map[string]thread {
		if age < long {
			return map[string]thread{"1": {ready: true}}
		}
		return map[string]thread{"1": {used: time.Millisecond, waited: long}}
	}
}

// ticking is a thread that is asleep at each look, but has spent half of its time waiting for a processor.
func ticking(age time.Duration) map[string]thread {
	return map[string]thread{"1": {used: age / 100, waited: age / 2}}
}

// crowded is a server that has more busy threads than the machine has processors.
func crowded(age time.Duration) map[string]thread {
	threads := map[string]thread{}
	for _, id := range []string{"1", "2", "3", "4"} {
		threads[id] = thread{used: age / 2, waited: age / 2, ready: true}
	}
	return threads
}

func meterOf(l life) *Meter {
	born := time.Now()
	return newMeter(func() map[string]thread { return l(time.Since(born)) })
}

func TestLimitCountsTheServersOwnTime(t *testing.T) {
	const limit = 2 * time.Second
	addr := netip.MustParseAddrPort("127.0.0.1:1")
	for name, row := range map[string]struct {
		life     life
		slowdown int
		want     time.Duration
	}{
		"it sleeps":                    {life: asleep, want: limit},
		"it sleeps, with --slowdown":   {life: asleep, slowdown: 3, want: 3 * limit},
		"it loops":                     {life: looping(1), want: limit},
		"it loops on a busy machine":   {life: looping(20), want: 20 * limit},
		"it loops in many threads":     {life: crowded, want: limit},
		"it is held up between sleeps": {life: ticking, want: 2 * limit},
		"it gets no time for a while":  {life: starved(30 * time.Second), want: 30*time.Second + limit},
		"it never gets time":           {life: starved(Forever), want: maxHeldUp + limit},
		"its process cannot be seen":   {life: func(time.Duration) map[string]thread { return nil }, want: limit},
	} {
		synctest.Test(t, func(t *testing.T) {
			defer meterOf(row.life).Serve(addr)()
			began := time.Now()
			passed, stop := Limit(slowdown.With(t.Context(), row.slowdown), limit, addr).Timer()
			defer stop()
			<-passed
			if got := time.Since(began); (got - row.want).Abs() > row.want/10 {
				t.Errorf("%s: it passed after %v, want %v", name, got, row.want)
			}
		})
	}
}

func TestOldHoldUpsGiveNoTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		meter := meterOf(starved(time.Minute))
		<-time.After(time.Hour)
		end := meter.In(time.Second)
		<-time.After(time.Second)
		if !end.Passed() {
			t.Errorf("%v are left", end.Left())
		}
	})
}

func TestOnlyAServedLoopbackPortHasAMeter(t *testing.T) {
	local, remote := netip.MustParseAddrPort("127.0.0.1:2"), netip.MustParseAddrPort("192.0.2.1:2")
	old, restarted := meterOf(asleep), meterOf(asleep)
	stopOld := old.Serve(local)
	stop := restarted.Serve(local)
	stopOld()
	if meterAt(local) != restarted || meterAt(remote) != nil {
		t.Error("want the newer meter, and only on loopback")
	}
	stop()
	if meterAt(local) != nil {
		t.Error("the meter has outlived its server")
	}
}

// A socket makes a limit of a long deadline, so a time that is meant to pass must reach it in pieces.
func TestAwaitOnlyPollsWithoutAServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		_, err := In(time.Second).Await(t.Context(), os.IsTimeout, func(_ context.Context, d time.Duration) (int, error) {
			if d > longestPoll {
				t.Errorf("a read gets %v", d)
			}
			<-time.After(d)
			return 0, os.ErrDeadlineExceeded
		})
		if took := time.Since(began); took != time.Second || !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("it ends after %v with %v", took, err)
		}
	})
}
