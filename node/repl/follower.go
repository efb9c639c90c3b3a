package repl

import (
	"bytes"
	"fmt"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/wire/resp"
)

// State is how far a replica is with its master, as ROLE names it.
type State uint8

// The states, in their order.
const (
	None       State = iota // follows nobody
	Connect                 // will connect
	Connecting              // waits for the connection
	Handshake
	Sync      // receives or loads a snapshot
	Connected // receives the stream
)

// String is the word that ROLE answers.
func (s State) String() string {
	return [...]string{"none", "connect", "connecting", "handshake", "sync", "connected"}[s]
}

// Promotion is the state of a FAILOVER, in which a former master asks its replica to take over.
type Promotion uint8

// The owner sets PromotionWanted. The reply to PSYNC changes it to one of the others.
const (
	NoPromotion Promotion = iota
	PromotionWanted
	PromotionRefused
)

// Settings are the directives that a replica obeys.
type Settings struct {
	Port           int // that it announces
	IP             string
	User, Password string
	Timeout        int64 // ms without a word from the master
	Beside         bool  // the snapshot may come over a connection of its own
	Diskless       bool  // the snapshot is loaded as it arrives
	Limit          int64 // bytes of the stream that are kept until the snapshot is loaded
}

// Ready is what the driver must do, in the order of the fields.
type Ready struct {
	Log   []Line
	Close bool // the connection, and the one beside it
	Dial  bool // a new one, to Host and Port
	Send  []byte
	// CloseBeside, DialBeside and SendBeside are the same for the connection that brings the snapshot alone.
	CloseBeside, DialBeside bool
	SendBeside              []byte
	// Snapshot is a part of an RDB file; with Whole it is the last. The driver then loads the file and calls Loaded or Lost.
	Snapshot []byte
	Whole    bool
	Renamed  bool   // the stream has another id, which the replicas of this server must learn
	Stream   []byte // commands, to be run and counted
}

// Empty reports whether there is nothing to do.
func (r *Ready) Empty() bool {
	return len(r.Log) == 0 && !r.Close && !r.Dial && len(r.Send) == 0 && !r.CloseBeside && !r.DialBeside && len(r.SendBeside) == 0 && len(r.Snapshot) == 0 && !r.Whole && !r.Renamed && len(r.Stream) == 0
}

// Line is a line for the log.
type Line struct {
	Warning bool
	Text    string
}

// Follower is a replica's side of the link to its master. The history is its server's.
type Follower struct {
	Host string
	Port int
	// Heard is when the master said something last; DownSince is since when the link is down, 0: it never was up. Both in ms.
	Heard, DownSince int64
	// UpSince is since when the link is up; Down is how long it was down in all, but for the last time. Both in ms.
	UpSince, Down int64
	// Attempts is how often it was tried to connect, since the link was lost and since this master is followed.
	Attempts, AllAttempts int64
	// Size is how many bytes the snapshot that comes has, 0: unknown; Came is how many of them are here. Peak is the most that Held was.
	Size, Came, Peak int64
	// Synced is up to where the stream is on disk, -1: it is not logged.
	Synced int64
	// Promotion says whether PSYNC asks the other server to become the master.
	Promotion Promotion

	history *History
	set     Settings
	state   State
	step    step
	line    []byte // of which the end has not come yet
	next    int64  // when to connect
	acked   int64  // when the master was told the offset last
	cutOff  bool   // the connection ended while the snapshot was being loaded
	beside  bool   // the handshake and the snapshot are a matter of the connection beside the one for the stream

	id     string // of the stream that the snapshot belongs to
	offset int64
	left   int64  // bytes of the snapshot that are still to come; -1: until the mark
	mark   []byte // 40 bytes
	tail   []byte // the last bytes of the snapshot that came, which may be the mark
	held   []byte // stream that came while the snapshot is loaded

	ready Ready
}

// step is what the next line of the handshake answers.
type step uint8

const (
	pong step = iota
	authReply
	replconfReply
	psyncReply
	snapshotHead
	snapshotBody
	loading
)

// NewFollower returns a follower of nobody.
func NewFollower(h *History) *Follower { return &Follower{history: h, Synced: -1} }

// State is how far it is.
func (f *Follower) State() State { return f.state }

// Receiving reports whether a snapshot is arriving.
func (f *Follower) Receiving() bool { return f.state == Sync && f.step == snapshotBody }

// Loading reports whether a snapshot has arrived and is being loaded.
func (f *Follower) Loading() bool { return f.state == Sync && f.step == loading }

// SameHistory reports whether the snapshot belongs to the stream that this server already follows.
func (f *Follower) SameHistory() bool { return f.id == f.history.ID }

// Ready takes what is to be done.
func (f *Follower) Ready() Ready {
	r := f.ready
	f.ready = Ready{}
	return r
}

func (f *Follower) logf(warning bool, format string, args ...any) {
	f.ready.Log = append(f.ready.Log, Line{warning, fmt.Sprintf(format, args...)})
}

// Follow begins to follow a master, at once. Mirrors replicationSetMaster.
func (f *Follower) Follow(now int64, host string, port int, set Settings) {
	f.Unfollow()
	f.Host, f.Port, f.set = host, port, set
	f.state, f.next, f.DownSince, f.Attempts, f.AllAttempts = Connect, now, 0, 0, 0
	f.Tick(now, set)
}

// Unfollow ends the link.
func (f *Follower) Unfollow() {
	if f.state > Connect {
		f.ready.Close = true
	}
	f.state, f.line, f.held, f.tail, f.beside, f.cutOff = None, nil, nil, nil, false, false
	f.ready.Dial, f.ready.DialBeside, f.ready.Send, f.ready.SendBeside = false, false, nil, nil
	f.ready.Snapshot, f.ready.Whole, f.ready.Stream = nil, false, nil // they were not counted, and come again
}

// retry is how long a replica waits between two attempts, and between two reports of its offset, in ms.
const retry = 1000

// Lost says that the connection is gone, could not be made, or is of no use.
func (f *Follower) Lost(now int64, why string) {
	if f.state <= Connect {
		return
	}
	next := now + retry
	if f.state == Connected {
		f.DownSince, f.Attempts, next = now, 0, now // at once, while the backlog still has what is missing
		f.logf(false, "Connection with master lost.")
	} else {
		f.logf(true, "MASTER <-> REPLICA sync: %s", why)
	}
	f.Unfollow()
	f.state, f.next = Connect, next
}

// Disconnected is Lost for a connection that has ended. A snapshot that has arrived in full is still loaded, so that a partial
// resynchronization can follow.
func (f *Follower) Disconnected(now int64, why string) {
	if !f.Loading() {
		f.Lost(now, why)
		return
	}
	f.cutOff = true
	if f.beside {
		f.logf(false, "Aborting rdb channel sync while loading the RDB.")
	}
	f.logf(false, "After loading RDB, replica will try psync with master.")
}

// Tick does what is due. Mirrors replicationCron.
func (f *Follower) Tick(now int64, set Settings) {
	f.set = set
	switch {
	case f.state == None:
	case f.state == Connect:
		if now >= f.next {
			f.logf(false, "Connecting to MASTER %s:%d", f.Host, f.Port)
			f.state, f.Heard, f.ready.Dial = Connecting, now, true
			f.Attempts++
			f.AllAttempts++
		}
	case now-f.Heard > set.Timeout && f.step != loading:
		f.Lost(now, "timeout: the master says nothing")
	case f.state == Connected && now-f.acked >= retry:
		f.Ack(now)
	case f.step == loading && now-f.acked >= retry:
		f.acked = now
		f.ready.Send = append(f.ready.Send, '\n') // a sign of life
	}
}

// Ack tells the master how far this replica is.
func (f *Follower) Ack(now int64) {
	if f.state == Connected {
		f.acked = now
		words := []string{"REPLCONF", "ACK", strconv.FormatInt(f.history.Offset, 10)}
		if f.Synced >= 0 {
			words = append(words, "FACK", strconv.FormatInt(f.Synced, 10))
		}
		f.send(words...)
	}
}

func (f *Follower) send(words ...string) {
	to := &f.ready.Send
	if f.beside && f.step != loading && f.state != Connected {
		to = &f.ready.SendBeside
	}
	*to = resp.AppendCommandStrings(*to, words...)
}

// Dialled says that the connection stands.
func (f *Follower) Dialled(now int64) {
	f.state, f.step, f.Heard = Handshake, pong, now
	f.send("PING")
}

// DialledBeside says that the other connection stands, too. Mirrors rdbChannelSendHandshake.
func (f *Follower) DialledBeside(now int64) {
	f.step, f.left, f.Heard = replconfReply, 1, now
	f.authenticate()
	words := []string{"REPLCONF", "capa", "eof", "rdb-only", "1", "rdb-channel", "1", "main-ch-client-id", f.id, "listening-port", strconv.Itoa(f.set.Port)}
	if f.set.IP != "" {
		words = append(words, "ip-address", f.set.IP)
	}
	f.send(words...)
}

func (f *Follower) hold(b []byte) {
	wasFull := f.Full()
	if f.held = append(f.held, b...); f.Full() && !wasFull {
		f.logf(false, "Replication buffer limit has been reached (%d bytes). The rest waits on the master.", f.set.Limit)
	}
	f.Peak = max(f.Peak, f.Held())
}

// Held is how much of the stream waits for that, in bytes.
func (f *Follower) Held() int64 { return int64(len(f.held)) }

// Full reports whether no more of the stream should be read until the snapshot is loaded.
func (f *Follower) Full() bool { return f.Held() > f.set.Limit }

// Recv takes what came from the master.
func (f *Follower) Recv(now int64, b []byte) {
	if f.Heard = now; f.beside && f.state != Connected {
		f.hold(b)
	} else {
		f.sync(now, b)
	}
}

// RecvBeside takes what came over the connection beside it.
func (f *Follower) RecvBeside(now int64, b []byte) {
	if f.Heard = now; f.beside && f.step != loading {
		f.sync(now, b)
	}
}

// sync takes what comes before the stream. Mirrors syncWithMaster and readSyncBulkPayload.
func (f *Follower) sync(now int64, b []byte) {
	beside := f.beside
	for len(b) > 0 && f.state > Connect {
		switch {
		case f.state == Connected:
			f.ready.Stream = append(f.ready.Stream, b...)
			return
		case f.step == loading || f.beside != beside: // the stream, too early
			f.hold(b)
			return
		case f.step == snapshotBody:
			b = f.body(b)
		default:
			i := bytes.IndexByte(b, '\n')
			if i < 0 {
				if f.line = append(f.line, b...); len(f.line) > 1024 {
					f.Lost(now, "the master sends no reply")
				}
				return
			}
			line := strings.TrimSuffix(string(append(f.line, b[:i]...)), "\r")
			f.line, b = nil, b[i+1:]
			if line != "" || f.step < psyncReply { // else a sign of life
				f.reply(now, line)
			}
		}
	}
}

// reply takes a line of the handshake.
func (f *Follower) reply(now int64, line string) {
	refused := strings.HasPrefix(line, "-")
	switch f.step {
	case pong:
		if refused && !strings.HasPrefix(line, "-NOAUTH") && !strings.HasPrefix(line, "-NOPERM") {
			f.Lost(now, fmt.Sprintf("Error reply to PING from master: '%s'", line))
			return
		}
		f.handshake()
	case authReply:
		if refused {
			f.Lost(now, "Unable to AUTH to MASTER: "+line)
			return
		}
		f.step = replconfReply
	case replconfReply: // an old master may refuse what it does not know
		if refused && f.beside {
			f.Lost(now, "Master replied error to replconf: "+line)
			return
		}
		if f.left--; f.left == 0 {
			f.step = psyncReply
			switch {
			case f.Promotion == PromotionWanted:
				f.send("PSYNC", f.history.ID, strconv.FormatInt(f.history.Offset+1, 10), "FAILOVER")
			case f.history.Active() && !f.beside:
				f.send("PSYNC", f.history.ID, strconv.FormatInt(f.history.Offset+1, 10))
			default:
				f.send("PSYNC", "?", "-1")
			}
		}
	case psyncReply:
		f.psync(now, line)
	case snapshotHead:
		f.head(now, line)
	}
}

// handshake says who this replica is and what it understands.
func (f *Follower) handshake() {
	f.step, f.left = replconfReply, 2
	f.authenticate()
	f.send("REPLCONF", "listening-port", strconv.Itoa(f.set.Port))
	if f.set.IP != "" {
		f.left++
		f.send("REPLCONF", "ip-address", f.set.IP)
	}
	if f.set.Diskless {
		f.left++
		f.send("REPLCONF", "rdb-no-compress", "1")
	}
	words := []string{"REPLCONF", "capa", "eof", "capa", "psync2"}
	if f.set.Beside {
		words = append(words, "capa", "rdb-channel-repl")
	}
	f.send(words...)
}

func (f *Follower) authenticate() {
	if f.set.Password == "" {
		return
	}
	f.step = authReply
	if f.set.User != "" {
		f.send("AUTH", f.set.User, f.set.Password)
	} else {
		f.send("AUTH", f.set.Password)
	}
}

// psync takes the answer to PSYNC. Mirrors slaveTryPartialResynchronization.
func (f *Follower) psync(now int64, line string) {
	if f.Promotion == PromotionWanted {
		if f.Promotion = NoPromotion; line[0] != '+' {
			f.Promotion = PromotionRefused
		}
	}
	words := strings.Split(line, " ")
	switch {
	case words[0] == "+FULLRESYNC" && len(words) == 3 && len(words[1]) == len(noID):
		offset, err := strconv.ParseInt(words[2], 10, 64)
		if err != nil {
			f.Lost(now, fmt.Sprintf("the master replied to PSYNC: %q", line))
			return
		}
		f.id, f.offset, f.state, f.step = words[1], offset, Sync, snapshotHead
		f.logf(false, "Full resync from master: %s:%d", f.id, offset)
	case words[0] == "+RDBCHANNELSYNC" && len(words) == 2 && !f.beside:
		f.id, f.state, f.beside, f.ready.DialBeside = words[1], Sync, true, true
		f.logf(false, "PSYNC is not possible, initialize RDB channel.")
	case words[0] == "+CONTINUE" && !f.beside:
		if len(words) > 1 && len(words[1]) == len(noID) && words[1] != f.history.ID {
			f.history.Lead(words[1])
			f.ready.Renamed = true
		}
		f.logf(false, "Successful partial resynchronization with master.")
		f.logf(false, "MASTER <-> REPLICA sync: Master accepted a Partial Resynchronization.")
		f.online(now)
	default:
		f.Lost(now, fmt.Sprintf("the master replied to PSYNC: %q", line))
	}
}

// head takes the line before a snapshot.
func (f *Follower) head(now int64, line string) {
	mark, isMark := strings.CutPrefix(line, "$EOF:")
	size, err := strconv.ParseInt(strings.TrimPrefix(line, "$"), 10, 64)
	switch {
	case isMark && len(mark) == len(noID):
		f.left, f.mark, f.tail = -1, []byte(mark), nil
	case line[0] == '$' && err == nil && size >= 0:
		f.left = size
	default:
		f.Lost(now, fmt.Sprintf("the master sends no snapshot but %q", line))
		return
	}
	f.step, f.Size, f.Came = snapshotBody, max(f.left, 0), 0
	f.logf(false, "MASTER <-> REPLICA sync: receiving a snapshot from master")
	if f.set.Diskless {
		f.logf(false, "MASTER <-> REPLICA sync: Loading DB in memory")
	}
}

// body takes a part of the snapshot and returns what is behind it. The mark is the last that a master sends until it hears from
// the replica.
func (f *Follower) body(b []byte) (rest []byte) {
	defer func() { f.Came += int64(len(b) - len(rest)) }()
	if f.left >= 0 {
		n := min(f.left, int64(len(b)))
		f.ready.Snapshot = append(f.ready.Snapshot, b[:n]...)
		if f.left -= n; f.left == 0 {
			f.whole()
		}
		return b[n:]
	}
	f.tail = append(f.tail, b...)
	if bytes.HasSuffix(f.tail, f.mark) {
		f.ready.Snapshot = append(f.ready.Snapshot, f.tail[:len(f.tail)-len(f.mark)]...)
		f.whole()
		return nil
	}
	if n := len(f.tail) - len(f.mark); n > 0 {
		f.ready.Snapshot = append(f.ready.Snapshot, f.tail[:n]...)
		f.tail = append(f.tail[:0], f.tail[n:]...)
	}
	return nil
}

func (f *Follower) whole() {
	f.tail, f.step, f.ready.Whole, f.ready.CloseBeside = nil, loading, true, f.beside
	if !f.set.Diskless {
		f.logf(false, "MASTER <-> REPLICA sync: Loading DB in memory")
	}
}

// Loaded says that the data of the snapshot is that of this server now.
func (f *Follower) Loaded(now int64) {
	f.history.Adopt(f.id, f.offset)
	f.logf(false, "MASTER <-> REPLICA sync: Finished with success")
	f.online(now)
	f.ready.Stream = append(f.ready.Stream, f.held...)
	f.held = nil
	if f.cutOff {
		f.Lost(now, "")
	}
}

func (f *Follower) online(now int64) {
	if f.DownSince != 0 {
		f.Down += now - f.DownSince
	}
	f.UpSince = now
	f.state, f.step, f.DownSince, f.Heard, f.beside = Connected, pong, 0, now, false
	f.Ack(now)
}
