//go:build slow

package server

import (
	"io"
	"testing"
	"time"
)

// A client that is always a little behind costs what it has not read, not all that it was ever sent.
func TestSocketForgetsWhatWasWritten(t *testing.T) {
	p, err := newSockets()
	if err != nil {
		t.Fatal(err)
	}
	defer p.close()
	l, _ := listenLocal(t)
	client, _ := dial(t, "tcp", l.Addr().String())
	client.SetDeadline(time.Time{})
	s, err := p.adopt(accept(t, l))
	if err != nil {
		t.Fatal(err)
	}
	chunk := make([]byte, 1<<20)
	for s.queued() < 16<<20 {
		s.write(chunk)
	}
	behind := s.queued()
	for range 200 {
		if _, err := io.ReadFull(client, chunk); err != nil {
			t.Fatal(err)
		}
		s.written += s.put(s.pending[s.written:])
		s.write(chunk)
	}
	if s.queued() == 0 || int64(cap(s.pending)) > 8*behind {
		t.Errorf("%d bytes wait in %d", s.queued(), cap(s.pending))
	}
}
