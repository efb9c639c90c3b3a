package repl

import (
	"fmt"
	"strings"
	"testing"
)

// rig is a replica whose master is scripted by the test.
type rig struct {
	t                    *testing.T
	f                    *Replica
	h                    *Backlog
	now                  int64
	got                  struct{ sent, snapshot, stream string }
	dials, closes, loads int
}

func newRig(t *testing.T) *rig {
	h := NewBacklog(strings.Repeat("a", 40))
	return &rig{t: t, f: NewReplica(h), h: h, now: 1000}
}

// take performs the pending effects. If load is true, a snapshot is loaded at once.
func (p *rig) take(load bool) {
	for {
		r := p.f.Ready()
		if r.Empty() {
			return
		}
		if r.Dial {
			p.dials++
		}
		if r.Close {
			p.closes++
		}
		p.got.sent += strings.ReplaceAll(string(r.Send), "\r\n", " ")
		p.got.snapshot += string(r.Snapshot)
		p.got.stream += string(r.Stream)
		p.h.Append(r.Stream)
		if r.Whole {
			p.loads++
			if load {
				p.f.Loaded(p.now)
			}
		}
	}
}

const (
	theirs = "bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb"
	mark   = "cccccccccccccccccccccccccccccccccccccccc"
)

// The snapshot and the stream after it arrive intact, however the bytes are split.
func TestFullSync(t *testing.T) {
	for name, body := range map[string]string{"length": "$12\r\nREDIS + data", "mark": "$EOF:" + mark + "\r\nREDIS + data" + mark} {
		for _, size := range []int{1, 2, 7, 39, 41, 1000} {
			p := newRig(t)
			p.f.Follow(p.now, "127.0.0.1", 7000, Settings{Port: 7001, Timeout: 60_000, Password: "secret"})
			p.f.Dialed(p.now)
			text := "+PONG\r\n+OK\r\n+OK\r\n+OK\r\n\n\n+FULLRESYNC " + theirs + " 700\r\n\n" + body
			for len(text) > 0 {
				n := min(size, len(text))
				p.f.Recv(p.now, []byte(text[:n]))
				text = text[n:]
				p.take(true)
			}
			p.f.Recv(p.now, []byte("*1\r\n$4\r\nPING\r\n"))
			p.take(true)
			if p.f.State() != Connected || p.got.snapshot != "REDIS + data" || p.got.stream != "*1\r\n$4\r\nPING\r\n" || p.loads != 1 {
				t.Fatalf("%s in %d: %s %+v", name, size, p.f.State(), p.got)
			}
			if p.h.ID != theirs || p.h.Offset != 714 {
				t.Fatalf("%s: history %s:%d", name, p.h.ID, p.h.Offset)
			}
			for _, want := range []string{"AUTH $6 secret", "listening-port $4 7001", "capa $3 eof", "PSYNC $1 ? $2 -1", "ACK $3 700"} {
				if !strings.Contains(p.got.sent, want) {
					t.Errorf("%s: %q lacks %q", name, p.got.sent, want)
				}
			}
		}
	}
}

// A master that names no position in its stream gets an ACK only for an EOF mark, and is never asked to resume.
func TestSyncWithoutPosition(t *testing.T) {
	const hello = "+PONG\r\n+OK\r\n+OK\r\n"
	for name, tc := range map[string]struct{ text, sent string }{
		"length":    {"-ERR unknown command\r\n$4\r\ndata", "SYNC "},
		"mark":      {"+OK\r\n$EOF:" + mark + "\r\ndata" + mark, "SYNC *3 $8 REPLCONF $3 ACK $2 -1 "},
		"malformed": {"+FULLRESYNC short 7\r\n$4\r\ndata", ""},
	} {
		p, set := newRig(t), Settings{Timeout: 60_000}
		p.h.Resize(100)
		p.f.Follow(p.now, "127.0.0.1", 7000, set)
		p.f.Dialed(p.now)
		p.f.Recv(p.now, []byte(hello))
		p.take(true)
		p.got.sent = ""
		p.f.Recv(p.now, []byte(tc.text))
		p.take(true)
		p.f.Recv(p.now, []byte("stream"))
		p.f.Tick(p.now+5000, set)
		p.take(true)
		if p.f.State() != Connected || p.got.sent != tc.sent || p.got.snapshot != "data" || p.h.Offset != 5 {
			t.Errorf("%s: %s at %d, %+v", name, p.f.State(), p.h.Offset, p.got)
		}
		if _, ok := p.h.Since(p.h.ID, 2); ok {
			t.Errorf("%s: a replica can resume the stream", name)
		}
		p.f.Lost(p.now, "gone")
		p.f.Tick(p.now, set)
		p.f.Dialed(p.now)
		p.f.Recv(p.now, []byte(hello))
		p.take(true)
		if !strings.HasSuffix(p.got.sent, "PSYNC $1 ? $2 -1 ") {
			t.Errorf("%s: sent %q", name, p.got.sent)
		}
	}
}

func TestFirstAckAfterResumingWaitsForTheTimer(t *testing.T) {
	p, set := newRig(t), Settings{Timeout: 60_000}
	p.h.Resize(100)
	p.h.Adopt(theirs, 50)
	p.f.Follow(p.now, "127.0.0.1", 7000, set)
	p.f.Dialed(p.now)
	p.f.Recv(p.now, []byte("+PONG\r\n+OK\r\n+OK\r\n+CONTINUE\r\n"))
	for want, after := range []int64{retryInterval - 1, retryInterval} {
		p.f.Tick(p.now+after, set)
		p.take(true)
		if strings.Count(p.got.sent, "ACK $2 50") != want {
			t.Errorf("after %d ms: sent %q, want %d ACKs", after, p.got.sent, want)
		}
	}
}

// A reconnecting replica resumes at its offset, under its master's new ID.
func TestPartialSync(t *testing.T) {
	p := newRig(t)
	p.h.Resize(100)
	p.h.Adopt(theirs, 50)
	p.f.Follow(p.now, "127.0.0.1", 7000, Settings{Timeout: 60_000})
	p.f.Dialed(p.now)
	p.f.Recv(p.now, []byte("+PONG\r\n+OK\r\n+OK\r\n+CONTINUE "+mark+"\r\nstream"))
	p.take(true)
	if !strings.Contains(p.got.sent, "PSYNC $40 "+theirs+" $2 51") || p.got.stream != "stream" || p.f.State() != Connected {
		t.Errorf("%s %+v", p.f.State(), p.got)
	}
	if p.h.ID != mark || p.h.OldID != theirs || p.h.OldUntil != 50 || p.h.Offset != 56 {
		t.Errorf("%+v", p.h)
	}
	p.f.Lost(p.now, "gone")
	if p.f.DownSince != p.now {
		t.Error("the time of the loss is not known")
	}
	p.f.Tick(p.now, Settings{Timeout: 60_000})
	if p.f.State() != Connecting {
		t.Error("a link that was up is not dialled again at once")
	}
	p.f.Lost(p.now, "refused")
	p.take(true)
	dials := p.dials
	p.f.Tick(p.now+999, Settings{Timeout: 60_000})
	p.take(true)
	if p.dials != dials {
		t.Error("the next attempt came too soon")
	}
	p.f.Tick(p.now+1000, Settings{Timeout: 60_000})
	p.take(true)
	if p.dials != dials+1 {
		t.Error("no further attempt")
	}
}

// A server that is not a master or cannot serve now is disconnected and retried, and nothing is lost.
func TestRefusals(t *testing.T) {
	const hello = "+PONG\r\n+OK\r\n+OK\r\n"
	for _, text := range []string{
		"-LOADING Redis is loading the dataset in memory\r\n",
		hello + "-NOMASTERLINK Can't SYNC while not connected with my master\r\n",
		hello + "-LOADING Redis is loading the dataset in memory\r\n",
		hello + "-ERR unknown command\r\n-ERR unknown command\r\n",
		hello + "+FULLRESYNC " + theirs + " 7\r\n-ERR no\r\n",
		hello + "+FULLRESYNC " + theirs + " 7\r\n$-5\r\n",
		strings.Repeat("x", 2000),
		hello + " \r\n \r\n",
	} {
		p := newRig(t)
		p.f.Follow(p.now, "127.0.0.1", 7000, Settings{Timeout: 60_000})
		p.take(true)
		p.f.Dialed(p.now)
		p.f.Recv(p.now, []byte(text))
		p.take(true)
		if p.f.State() != Connect || p.closes != 1 || p.h.Offset != 0 {
			t.Errorf("%.60q: %s, %d closed", text, p.f.State(), p.closes)
		}
	}
	p := newRig(t)
	p.f.Follow(p.now, "127.0.0.1", 7000, Settings{Timeout: 5000})
	p.f.Tick(p.now+5001, Settings{Timeout: 5000})
	if p.f.State() != Connect {
		t.Errorf("after the timeout: %s", p.f.State())
	}
}

// FuzzRecv gives a replica arbitrary bytes in arbitrary pieces. It must not panic or output more than it received.
func FuzzRecv(f *testing.F) {
	f.Add([]byte("+PONG\r\n+OK\r\n+OK\r\n+FULLRESYNC "+theirs+" 7\r\n$3\r\nabcPING"), uint8(3))
	f.Add([]byte("+PONG\r\n+OK\r\n+OK\r\n+FULLRESYNC "+theirs+" 7\r\n$EOF:"+mark+"\r\nabc"+mark), uint8(9))
	f.Add([]byte("+PONG\r\n+OK\r\n+OK\r\n+CONTINUE\r\nabc"), uint8(1))
	f.Fuzz(func(t *testing.T, b []byte, size uint8) {
		p := newRig(t)
		p.f.Follow(p.now, "127.0.0.1", 7000, Settings{Timeout: 60_000})
		p.f.Dialed(p.now)
		total := len(b)
		for len(b) > 0 {
			n := min(int(size)+1, len(b))
			p.f.Recv(p.now, b[:n])
			b = b[n:]
			p.take(size%2 == 0)
		}
		if len(p.got.snapshot)+len(p.got.stream) > total {
			t.Error(fmt.Sprint("more came out than went in: ", len(p.got.snapshot), len(p.got.stream), total))
		}
	})
}
