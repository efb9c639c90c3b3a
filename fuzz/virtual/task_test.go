//go:build linux

package virtual

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/internal/longtest"
)

func TestTasksTakeTurns(t *testing.T) {
	longtest.Slow(t)
	w, err := New(t.Context(), Config{})
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	ctx, log := w.Context(), ""
	var tasks clock.Group
	var mu clock.Mutex
	for _, name := range []string{"a", "b"} {
		tasks.Go(ctx, func() {
			mu.Lock(ctx)
			defer mu.Unlock()
			clock.Sleep(ctx, time.Hour)
			log += fmt.Sprint(name, w.Now().Sub(epoch).Hours(), " ")
		})
	}
	short, cancel := context.WithCancel(ctx)
	tasks.Go(ctx, func() {
		woken := !clock.Sleep(short, 24*time.Hour)
		log += fmt.Sprint("c", w.Now().Sub(epoch).Hours(), woken, " ")
	})
	w.Sleep(90 * time.Minute)
	cancel()
	tasks.Wait()
	if want := "a1 c1.5 true b2 "; log != want {
		t.Errorf("got %q, want %q", log, want)
	}
}

func TestCloseEndsTasksThatWaitForOthers(t *testing.T) {
	longtest.Slow(t)
	w, err := New(t.Context(), Config{})
	if err != nil {
		t.Fatal(err)
	}
	log := ""
	w.Go(func() {
		var inner clock.Group
		inner.Go(w.Context(), func() {
			clock.Await(w.Context(), nil)
			log += "inner "
		})
		inner.Wait()
		log += "outer"
	})
	w.Sleep(time.Second)
	w.Close()
	if log != "inner outer" {
		t.Errorf("the tasks have ended so: %q", log)
	}
}
