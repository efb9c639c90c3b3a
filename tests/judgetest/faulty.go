package judgetest

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/slotdiff/slotdiff/node/server"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// kind is a kind of fault.
type kind string

const (
	healthy    kind = "healthy"
	crashOnce  kind = "crashes once"
	crashLate  kind = "crashes late"
	hang       kind = "hangs"
	slow       kind = "answers slowly"
	wrongStart kind = "is wrong in one start of five"
	wrongRare  kind = "is wrong once in a thousand answers"
	drops      kind = "drops"
	garbles    kind = "garbles"
	delays     kind = "delays"
)

// faulty is the bundled node on 127.0.0.2 behind a proxy on 127.0.0.1 that has a fault.
type faulty struct {
	Kind kind
	// Dir has the files by which the servers of a campaign count together.
	Dir string
	// Trigger is a part of the requests that the proxy counts. It crashes, hangs or slows down at the third, or crashes late at number Late.
	Trigger string
	Late    int64
	// A wrong answer has From, and To at Offset from there. One of Every such answers is about one of a thousand answers of any kind.
	From, To string
	Offset   int
	Every    int64
	// Start says which of five starts is wrong, after those that open the driver. Zero is the fifth.
	Start int64
	// Reply is the number of the one reply that is dropped, garbled or delayed, counted over all servers from the first request that
	// has Trigger.
	Reply int64

	requests atomic.Int64
	wrong    bool // in this start
	slow     atomic.Bool
	frozen   sync.RWMutex
}

// delay is longer than any fuzzer waits for a reply.
const delay = 12 * time.Second

// count adds one to a counter that all servers share, and returns it.
func (f *faulty) count(name string) int64 {
	file, err := os.OpenFile(filepath.Join(f.Dir, name), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	check(err)
	defer file.Close()
	_, err = file.Write([]byte{0})
	check(err)
	n, err := file.Seek(0, io.SeekCurrent)
	check(err)
	return n
}

// These counters are those of faults, of starts and of replies.
const (
	occurred = "occurred"
	starts   = "starts"
	replies  = "replies"
)

func check(err error) {
	if err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
}

// serve is the program "faulty SETTINGS CONF".
func serve(settings, conf string) {
	f := &faulty{}
	text, err := os.ReadFile(settings)
	check(err)
	check(json.Unmarshal(text, f))
	text, err = os.ReadFile(conf)
	check(err)
	port := directive(text, "port", 0)
	f.wrong = f.Kind == wrongStart && f.count(starts)%5 == f.Start
	go func() {
		os.Exit(server.Main(context.Background(), []string{conf, "--bind", "127.0.0.2"}, os.Stdout, os.Stderr))
	}()
	go f.listen(directive(text, "cluster-port", port+10000), false)
	f.listen(port, f.Reply != 0)
}

func directive(conf []byte, name string, fallback int) int {
	for _, m := range regexp.MustCompile(`(?m)^`+name+` "?([1-9]\d*)`).FindAllSubmatch(conf, -1) {
		fallback, _ = strconv.Atoi(string(m[1])) // they are digits
	}
	return fallback
}

func (f *faulty) listen(port int, byReply bool) {
	backend := fmt.Sprint("127.0.0.2:", port)
	for range time.Tick(time.Millisecond) {
		if c, err := net.Dial("tcp", backend); err == nil {
			c.Close()
			break
		}
	}
	l, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", port))
	check(err)
	for {
		c, err := l.Accept()
		check(err)
		s, err := net.Dial("tcp", backend)
		check(err)
		go func() {
			defer c.Close()
			defer s.Close()
			go f.relay(s, c, f.request)
			if byReply {
				f.relayReplies(c, s)
			} else {
				f.relay(c, s, f.answer)
			}
			_, _ = io.Copy(io.Discard, c) // a close with unread input would reset the connection
		}()
	}
}

func (f *faulty) relay(to, from net.Conn, change func([]byte) []byte) {
	defer func() { _ = to.(*net.TCPConn).CloseWrite() }() // the peer may be gone
	for buf := make([]byte, 64<<10); ; {
		n, err := from.Read(buf)
		if err != nil {
			return
		}
		b := change(buf[:n])
		f.frozen.RLock()
		_, _ = to.Write(b) // the other direction ends too
		f.frozen.RUnlock()
	}
}

// relayReplies passes on one reply at a time, and meddles with the one that has the number Reply.
func (f *faulty) relayReplies(to, from net.Conn) {
	defer func() { _ = to.(*net.TCPConn).CloseWrite() }() // the peer may be gone
	for r := resp.NewReader(bufio.NewReader(from), resp.Limits{}); ; {
		v, err := r.Read()
		if err != nil {
			return
		}
		reply := v.Append(nil)
		if f.requests.Load() > 0 && f.count(replies) == f.Reply {
			f.count(occurred)
			switch f.Kind {
			case drops:
				continue
			case garbles:
				reply = []byte("-ERR garbled\r\n")
			default:
				time.Sleep(delay)
			}
		}
		_, _ = to.Write(reply) // the other direction ends too
	}
}

func (f *faulty) request(b []byte) []byte {
	for range strings.Count(string(b), f.Trigger) {
		switch n := f.requests.Add(1); {
		case f.Kind == crashOnce && n == 3 && f.count(occurred) == 1, f.Kind == crashLate && n == f.Late && f.count(occurred) == 1:
			panic("the heap is corrupt")
		case f.Kind == hang && n == 3 && f.count(occurred) == 1:
			f.frozen.Lock()
		case f.Kind == slow && n == 3 && f.count(occurred) == 1:
			f.slow.Store(true)
		}
	}
	if f.slow.Load() && bytes.Contains(b, []byte(f.Trigger)) {
		time.Sleep(delay)
	}
	return b
}

func (f *faulty) answer(b []byte) []byte {
	for rest := b; f.wrong || f.Kind == wrongRare; rest = rest[len(f.From):] {
		at := bytes.Index(rest, []byte(f.From))
		if at < 0 {
			break
		}
		rest = rest[at:]
		if f.Offset < len(rest) && (f.wrong || f.count("answers")%f.Every == 0) {
			copy(rest[f.Offset:], f.To)
			f.count(occurred)
		}
	}
	return b
}
