package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strconv"
	"time"
)

const (
	// callInterval is the time between a worker's calls. It leaves a small machine time for the cluster.
	callInterval = 2 * time.Millisecond
	// waitLimit bounds the final checks.
	waitLimit = 20 * time.Second
)

// state bounds the value of a key that only one worker writes: it is between the last acknowledged number and the last one tried.
type state struct{ acked, tried int }

// worker writes increasing numbers to its own keys.
type worker struct {
	c       caller
	notes   *notes
	name    string
	tags    []string
	channel string
	keys    map[string]*state
	last    int
	rand    *rand.Rand
}

func newWorker(c caller, n *notes, name string, tags []string, channel string) *worker {
	return &worker{c: c, notes: n, name: name, tags: tags, channel: channel, keys: map[string]*state{}, rand: rand.New(rand.NewPCG(1, 2))}
}

func (w *worker) run(ctx context.Context) {
	tick := time.NewTicker(callInterval)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
			w.call()
		}
	}
}

func (w *worker) key(kind string) string {
	return fmt.Sprintf("{%s}%s:%s", w.tags[w.rand.IntN(len(w.tags))], w.name, kind)
}

// call performs one random operation. It is never canceled, because its effect would then be unknown.
func (w *worker) call() {
	ctx := context.Background()
	w.last++
	value := strconv.Itoa(w.last)
	switch w.rand.IntN(7) {
	case 0:
		key := w.key("set")
		w.wrote([]string{key}, w.notes.add("set", w.c.set(ctx, key, value)))
	case 1, 2:
		key := w.key([]string{"set", "pipe", "tx1", "script"}[w.rand.IntN(4)])
		got, err := w.c.get(ctx, key)
		if err == nil {
			err = w.compare(key, got)
		}
		w.notes.add("get", err)
	case 3:
		keys := []string{w.key("pipe"), w.key("pipe"), w.key("pipe"), w.key("pipe")}
		w.wrote(keys, w.notes.add("pipeline", w.c.pipeline(ctx, keys, value)))
	case 4:
		key := w.key("tx")
		keys := []string{key + "1", key + "2"}
		w.wrote(keys, w.notes.add("transaction", w.c.transaction(ctx, keys, value)))
	case 5:
		key := w.key("script")
		got, err := w.c.script(ctx, key, value)
		if ok := w.notes.add("script", err); ok && got != value {
			w.notes.wrong("a script set %s to %s and read %s", key, value, got)
		}
		w.wrote([]string{key}, err == nil)
	case 6:
		w.notes.add("publish", w.c.publish(ctx, w.channel, value))
	}
}

func (w *worker) wrote(keys []string, acknowledged bool) {
	for _, key := range keys {
		s := w.keys[key]
		if s == nil {
			s = new(state)
			w.keys[key] = s
		}
		if s.tried = w.last; acknowledged {
			s.acked = w.last
		}
	}
}

// errOld is a stale read. A client gets one from a just-demoted master to which it has sent READONLY, as radix does.
var errOld = errors.New("an old value")

func (w *worker) compare(key, got string) error {
	s := w.keys[key]
	if s == nil {
		s = new(state)
	}
	n, err := strconv.Atoi("0" + got)
	switch {
	case err != nil || n > s.tried:
		w.notes.wrong("%s is %q, but %d was the last to be written", key, got, s.tried)
	case n < s.acked:
		return errOld
	}
	return nil
}

// check reads every key until it has what was acknowledged.
func (w *worker) check() {
	ctx, cancel := context.WithTimeout(context.Background(), waitLimit)
	defer cancel()
	tick := time.NewTicker(10 * time.Millisecond)
	defer tick.Stop()
	for key, s := range w.keys {
		for {
			got, err := w.c.get(ctx, key)
			if err == nil {
				err = w.compare(key, got)
			}
			if err == nil {
				break
			}
			select {
			case <-tick.C:
			case <-ctx.Done():
				w.notes.wrong("%s is %q at the end, but %d was acknowledged: %v", key, got, s.acked, err)
				return
			}
		}
	}
}

// subscriber holds a subscription.
type subscriber struct {
	c        caller
	notes    *notes
	channel  string
	received chan string
}

func listen(ctx context.Context, c caller, name string, n *notes) *subscriber {
	e := &subscriber{c: c, notes: n, channel: "news:" + name, received: make(chan string, 1)}
	go c.listen(context.WithoutCancel(ctx), e.channel, func(message string) {
		n.add("message", nil)
		select {
		case e.received <- message:
		default: // only the final check reads the channel
		}
	}, func(err error) { n.add("subscription", err) })
	return e
}

// check publishes until the subscriber receives the message, which proves that it has resubscribed after any failure.
func (e *subscriber) check() {
	deadline := time.After(waitLimit)
	tick := time.NewTicker(50 * time.Millisecond)
	defer tick.Stop()
	for {
		select {
		case m := <-e.received:
			if m == "end" {
				return
			}
		case <-tick.C:
			_ = e.c.publish(context.Background(), e.channel, "end") // retried on the next tick
		case <-deadline:
			e.notes.wrong("a subscriber receives nothing at the end")
			return
		}
	}
}
