package repl

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/wire/resp"
)

// State is the state of a replica's link to its master, as ROLE reports it.
type State uint8

// The states, in the order in which a link passes through them.
const (
	None       State = iota // no master is set
	Connect                 // waiting for the next connection attempt
	Connecting              // the connection is being made
	Handshake
	Sync      // receiving or loading an RDB snapshot
	Connected // receiving the command stream
)

// String returns the state as ROLE spells it.
func (s State) String() string {
	return [...]string{"none", "connect", "connecting", "handshake", "sync", "connected"}[s]
}

// Promotion is the state of a FAILOVER, in which a former master asks its replica to take over.
type Promotion uint8

// The caller sets PromotionWanted. The reply to PSYNC changes it to one of the others.
const (
	NoPromotion Promotion = iota
	PromotionWanted
	PromotionRefused
)

// Settings holds the directives that affect a replica.
type Settings struct {
	Port           int // the port announced to the master
	IP             string
	User, Password string
	Timeout        int64 // repl-timeout, in ms
	Beside         bool  // repl-rdb-channel: the snapshot may come over a second connection
	Diskless       bool  // the snapshot is loaded as it arrives
	Limit          int64 // bytes of the command stream to buffer while a snapshot loads
}

// Replica is a replica's side of the link to its master. It shares its server's [Backlog].
type Replica struct {
	Host string
	Port int
	// Heard is when data last arrived from the master. DownSince is when the link went down, or zero if it has never been up. Both are in
	// ms.
	Heard, DownSince int64
	// UpSince is when the link came up. Down is the total downtime, excluding a current outage. Both are in ms.
	UpSince, Down int64
	// Attempts counts connection attempts since the link was lost, and AllAttempts those since this master was set.
	Attempts, AllAttempts int64
	// Size is the length of the incoming snapshot, or zero if unknown. Came is how many of its bytes have arrived. Peak is the maximum of
	// Buffered so far.
	Size, Came, Peak int64
	// Synced is the offset up to which the stream has been fsynced to the AOF. It is -1 if the AOF is off.
	Synced int64
	// Promotion says whether PSYNC asks the other server to become the master.
	Promotion Promotion
	// Demoted makes PSYNC offer the server's own ID and offset even without a backlog. The caller sets it when a master begins to follow
	// another; it lasts until that one has sent data. Mirrors replicationCacheMasterUsingMyself.
	Demoted bool
	// Uncached makes PSYNC ask for a full sync although there is a backlog. It lasts until the link is up again.
	Uncached bool
	// OtherShard means that the data and the offset are not those of the master's shard. The caller sets it; it lasts until the link is up.
	OtherShard bool

	backlog      *Backlog
	settings     Settings
	state        State
	step         step
	line         []byte // an incomplete reply line
	nextAttempt  int64  // when to try to connect
	lastAck      int64  // when the last ACK or keepalive was sent
	firstBreak   int64  // when a transfer first broke off since the link was last up; zero if none has
	disconnected bool   // the connection ended while the snapshot was being loaded
	rdbChannel   bool   // the full sync uses the RDB channel
	legacy       bool   // the master has not given its offset, so it gets no periodic ACK

	pendingReplies int    // REPLCONF replies still expected
	clientID       string // the master's id for the main connection, from +RDBCHANNELSYNC

	// The remaining fields describe the full sync in progress.
	replID    string // from +FULLRESYNC; empty after SYNC
	offset    int64
	remaining int64  // snapshot bytes still to come; -1 if an EOF mark ends the snapshot
	mark      []byte // the EOF mark, 40 bytes
	tail      []byte // the latest snapshot bytes, withheld because they may be part of the mark
	buffered  []byte // the command stream received while the snapshot is transferred and loaded

	ready Ready
}

// step says what the replica expects next during the handshake and the full sync.
type step uint8

const (
	pong step = iota
	authReply
	replconfReply
	psyncReply
	snapshotHeader
	snapshotBody
	loading
)

// NewReplica returns a Replica that has no master.
func NewReplica(h *Backlog) *Replica { return &Replica{backlog: h, Synced: -1} }

// State returns the state of the link. The handshake lasts until the RDB channel has had its +FULLRESYNC.
func (r *Replica) State() State {
	if r.state == Sync && r.rdbChannel && r.step <= psyncReply {
		return Handshake
	}
	return r.state
}

// Receiving reports whether a snapshot is arriving.
func (r *Replica) Receiving() bool { return r.state == Sync && r.step == snapshotBody }

// Loading reports whether a snapshot has arrived and is being loaded.
func (r *Replica) Loading() bool { return r.state == Sync && r.step == loading }

// SameHistory reports whether the incoming snapshot has the replication ID that this server already has.
func (r *Replica) SameHistory() bool { return r.replID == r.backlog.ID }

// Ready returns the pending effects and clears them.
func (r *Replica) Ready() Ready {
	ready := r.ready
	r.ready = Ready{}
	return ready
}

func (r *Replica) logf(warning bool, format string, args ...any) {
	r.ready.Log = append(r.ready.Log, Line{warning, fmt.Sprintf(format, args...)})
}

// Follow sets the master and connects to it immediately. The age of the data, which decides whether the replica may start an election,
// still counts from the last contact with the former master. Mirrors replicationSetMaster.
func (r *Replica) Follow(now int64, host string, port int, set Settings) {
	switch r.state {
	case None:
		r.DownSince, r.firstBreak = 0, 0
	case Connected:
		r.DownSince = now
	}
	r.Unfollow()
	r.Host, r.Port, r.settings = host, port, set
	r.state, r.nextAttempt, r.Attempts, r.AllAttempts = Connect, now, 0, 0
	r.Tick(now, set)
}

// Unfollow closes the link and clears the master.
func (r *Replica) Unfollow() {
	if r.state > Connect {
		r.ready.Close = true
	}
	r.state, r.line, r.buffered, r.tail, r.rdbChannel, r.disconnected = None, nil, nil, nil, false, false
	r.ready.Dial, r.ready.DialBeside, r.ready.Send, r.ready.SendBeside = false, false, nil, nil
	r.ready.Snapshot, r.ready.Whole, r.ready.Stream = nil, false, nil // not yet counted in the offset, so the master will resend it
}

// retryInterval is the time between connection attempts, and between ACKs, in ms.
const retryInterval = 1000

// Lost reports that the connection was closed, could not be made, or is unusable.
func (r *Replica) Lost(now int64, why string) {
	if r.state <= Connect {
		return
	}
	if r.State() == Sync && r.firstBreak == 0 {
		r.firstBreak = now
	}
	next := now + retryInterval
	if r.state == Connected {
		r.DownSince, r.Attempts, next = now, 0, now // reconnect at once, while the master's backlog still covers the gap
		r.logf(false, "Connection with master lost.")
	} else {
		r.logf(true, "MASTER <-> REPLICA sync: %s", why)
	}
	r.Unfollow()
	r.state, r.nextAttempt = Connect, next
}

// Disconnected is Lost for a connection that has ended. A snapshot that has arrived in full is still loaded, so that a partial
// resynchronization can follow.
func (r *Replica) Disconnected(now int64, why string) {
	if !r.Loading() {
		inTransfer := r.state == Sync && r.step >= snapshotHeader
		r.Lost(now, why)
		if inTransfer {
			r.nextAttempt = now // as after a bad header
		}
		return
	}
	r.disconnected = true
	if r.rdbChannel {
		r.logf(false, "Aborting rdb channel sync while loading the RDB.")
	}
	r.logf(false, "After loading RDB, replica will try psync with master.")
}

// Tick connects, times out or sends an ACK when that is due. Mirrors replicationCron.
func (r *Replica) Tick(now int64, set Settings) {
	r.settings = set
	switch {
	case r.state == None:
	case r.state == Connect:
		if now >= r.nextAttempt {
			r.logf(false, "Connecting to MASTER %s:%d", r.Host, r.Port)
			r.state, r.Heard, r.ready.Dial = Connecting, now, true
			r.Attempts++
			r.AllAttempts++
		}
	case now-r.Heard > set.Timeout && r.step != loading:
		r.Lost(now, "timeout: no data from the master within repl-timeout")
	case r.state == Connected && !r.legacy && now-r.lastAck >= retryInterval:
		r.Ack(now)
	case r.step == loading && now-r.lastAck >= retryInterval:
		r.lastAck = now
		r.ready.Send = append(r.ready.Send, '\n') // keepalive
	}
}

// Ack sends the replica's offset to the master.
func (r *Replica) Ack(now int64) {
	if r.state == Connected {
		r.lastAck = now
		words := []string{"REPLCONF", "ACK", strconv.FormatInt(r.backlog.Offset, 10)}
		if r.Synced >= 0 {
			words = append(words, "FACK", strconv.FormatInt(r.Synced, 10))
		}
		r.send(words...)
	}
}

func (r *Replica) send(words ...string) {
	to := &r.ready.Send
	if r.rdbChannel && r.step != loading && r.state != Connected {
		to = &r.ready.SendBeside
	}
	*to = resp.AppendCommandStrings(*to, words...)
}

// Dialed reports that the main connection is established.
func (r *Replica) Dialed(now int64) {
	r.state, r.step, r.Heard = Handshake, pong, now
	r.send("PING")
}

// RDBChannelDialed reports that the RDB channel is established. Mirrors rdbChannelSendHandshake.
func (r *Replica) RDBChannelDialed(now int64) {
	r.step, r.pendingReplies, r.Heard = replconfReply, 1, now
	r.authenticate()
	words := []string{
		"REPLCONF", "capa", "eof", "rdb-only", "1", "rdb-channel", "1", "main-ch-client-id", r.clientID,
		"listening-port", strconv.Itoa(r.settings.Port),
	}
	if r.settings.IP != "" {
		words = append(words, "ip-address", r.settings.IP)
	}
	r.send(words...)
}

func (r *Replica) buffer(b []byte) {
	wasFull := r.Full()
	if r.buffered = append(r.buffered, b...); r.Full() && !wasFull {
		r.logf(false, "Replication buffer limit has been reached (%d bytes). Further data accumulates on the master.", r.settings.Limit)
	}
	r.Peak = max(r.Peak, r.Buffered())
}

// Buffered returns how many bytes of the command stream are waiting for the snapshot to load.
func (r *Replica) Buffered() int64 { return int64(len(r.buffered)) }

// Full reports whether the caller should stop reading the command stream until the snapshot is loaded.
func (r *Replica) Full() bool { return r.Buffered() > r.settings.Limit }

// Recv processes bytes from the main connection.
func (r *Replica) Recv(now int64, b []byte) {
	if r.Heard = now; r.rdbChannel && r.state != Connected {
		r.buffer(b)
	} else {
		r.sync(now, b)
	}
}

// RecvRDBChannel processes bytes from the RDB channel.
func (r *Replica) RecvRDBChannel(now int64, b []byte) {
	if r.Heard = now; r.rdbChannel && r.step != loading {
		r.sync(now, b)
	}
}

// sync processes the handshake replies and the snapshot. Mirrors syncWithMaster and readSyncBulkPayload.
func (r *Replica) sync(now int64, b []byte) {
	rdbChannel := r.rdbChannel
	for len(b) > 0 && r.state > Connect {
		switch {
		case r.state == Connected:
			r.ready.Stream = append(r.ready.Stream, b...)
			return
		case r.step == loading || r.rdbChannel != rdbChannel: // the command stream, which must wait for the snapshot
			r.buffer(b)
			return
		case r.step == snapshotBody:
			b = r.body(b)
		default:
			i := bytes.IndexByte(b, '\n')
			if i < 0 {
				if r.line = append(r.line, b...); len(r.line) > 1024 {
					r.Lost(now, "the master's reply line is longer than 1024 bytes")
				}
				return
			}
			line := strings.TrimSuffix(string(append(r.line, b[:i]...)), "\r")
			r.line, b = nil, b[i+1:]
			if line != "" || r.step < psyncReply { // an empty line is a keepalive
				unsent := r.ready
				if r.reply(now, line); r.state == Connect { // Redis has written them by now
					r.ready.Last, r.ready.LastBeside = unsent.Send, unsent.SendBeside
				}
			}
		}
	}
	if len(b) > 0 && r.ready.Close { // Redis reads no further than the line that it rejects, so the kernel resets the connection
		r.ready.Reset, r.ready.ResetBeside = !rdbChannel, rdbChannel
	}
}

// pongs begin the replies to PING after which the handshake goes on. The errors ask for a password.
var pongs = []string{"+", "-NOAUTH", "-NOPERM", "-ERR operation not permitted"}

// reply processes one reply line of the handshake.
func (r *Replica) reply(now int64, line string) {
	refused := strings.HasPrefix(line, "-")
	switch r.step {
	case pong:
		if !slices.ContainsFunc(pongs, func(start string) bool { return strings.HasPrefix(line, start) }) {
			r.Lost(now, fmt.Sprintf("Error reply to PING from master: '%s'", line))
			return
		}
		r.handshake()
	case authReply:
		if refused {
			r.Lost(now, "Unable to AUTH to MASTER: "+line)
			return
		}
		r.step = replconfReply
	case replconfReply: // an old master may reject options that it does not know
		if refused && r.rdbChannel {
			r.Lost(now, "Master replied error to replconf: "+line)
			return
		}
		if r.pendingReplies--; r.pendingReplies == 0 {
			r.step = psyncReply
			switch {
			case r.Promotion == PromotionWanted:
				r.send("PSYNC", r.backlog.ID, strconv.FormatInt(r.backlog.Offset+1, 10), "FAILOVER")
			case (r.Demoted || r.backlog.Active()) && !r.Uncached && r.backlog.ID != "" && !r.rdbChannel:
				r.send("PSYNC", r.backlog.ID, strconv.FormatInt(r.backlog.Offset+1, 10))
			default:
				r.send("PSYNC", "?", "-1")
			}
		}
	case psyncReply:
		r.psync(now, line)
	case snapshotHeader:
		r.header(now, line)
	}
}

// handshake sends the replica's credentials, address and capabilities.
func (r *Replica) handshake() {
	r.step, r.pendingReplies = replconfReply, 2
	r.authenticate()
	r.send("REPLCONF", "listening-port", strconv.Itoa(r.settings.Port))
	if r.settings.IP != "" {
		r.pendingReplies++
		r.send("REPLCONF", "ip-address", r.settings.IP)
	}
	if r.settings.Diskless {
		r.pendingReplies++
		r.send("REPLCONF", "rdb-no-compress", "1")
	}
	words := []string{"REPLCONF", "capa", "eof", "capa", "psync2"}
	if r.settings.Beside {
		words = append(words, "capa", "rdb-channel-repl")
	}
	r.send(words...)
}

func (r *Replica) authenticate() {
	if r.settings.Password == "" {
		return
	}
	r.step = authReply
	if r.settings.User != "" {
		r.send("AUTH", r.settings.User, r.settings.Password)
	} else {
		r.send("AUTH", r.settings.Password)
	}
}

// header processes the line that precedes a snapshot: its length or its EOF mark.
func (r *Replica) header(now int64, line string) {
	mark, isMark := strings.CutPrefix(line, "$EOF:")
	size, err := strconv.ParseInt(strings.TrimPrefix(line, "$"), 10, 64)
	switch {
	case isMark && len(mark) == len(noID):
		r.remaining, r.mark, r.tail = -1, []byte(mark), nil
	case line[0] == '$' && err == nil && size >= 0:
		r.remaining = size
	default:
		r.Lost(now, fmt.Sprintf("expected a snapshot from the master, got %q", line))
		r.nextAttempt = now // unlike a failed handshake, a failed transfer is retried at once (cancelReplicationHandshake)
		return
	}
	r.step, r.Size, r.Came = snapshotBody, max(r.remaining, 0), 0
	r.logf(false, "MASTER <-> REPLICA sync: receiving a snapshot from master")
	if r.settings.Diskless {
		r.logf(false, "MASTER <-> REPLICA sync: Loading DB in memory")
	}
}

// body consumes snapshot bytes and returns those that follow the snapshot. After an EOF mark, a master sends nothing until the replica's
// first ACK, so the mark is always at the end of the input.
func (r *Replica) body(b []byte) (rest []byte) {
	defer func() { r.Came += int64(len(b) - len(rest)) }()
	if r.remaining >= 0 {
		n := min(r.remaining, int64(len(b)))
		r.ready.Snapshot = append(r.ready.Snapshot, b[:n]...)
		if r.remaining -= n; r.remaining == 0 {
			r.snapshotComplete()
		}
		return b[n:]
	}
	r.tail = append(r.tail, b...)
	if bytes.HasSuffix(r.tail, r.mark) {
		r.ready.Snapshot = append(r.ready.Snapshot, r.tail[:len(r.tail)-len(r.mark)]...)
		r.snapshotComplete()
		return nil
	}
	if n := len(r.tail) - len(r.mark); n > 0 {
		r.ready.Snapshot = append(r.ready.Snapshot, r.tail[:n]...)
		r.tail = append(r.tail[:0], r.tail[n:]...)
	}
	return nil
}

func (r *Replica) snapshotComplete() {
	r.Demoted = false
	r.tail, r.step, r.ready.Whole, r.ready.CloseBeside = nil, loading, true, r.rdbChannel
	if !r.settings.Diskless {
		r.logf(false, "MASTER <-> REPLICA sync: Loading DB in memory")
	}
}

// Loaded reports that the snapshot has replaced the server's data.
func (r *Replica) Loaded(now int64) {
	r.backlog.Adopt(r.replID, r.offset)
	r.logf(false, "MASTER <-> REPLICA sync: Finished with success")
	r.online(now)
	if !r.legacy || r.remaining < 0 { // after an EOF mark, every master waits for an ACK
		r.Ack(now)
	}
	r.ready.Stream = append(r.ready.Stream, r.buffered...)
	r.buffered = nil
	if r.disconnected {
		r.Lost(now, "")
	}
}

func (r *Replica) online(now int64) {
	r.backlog.Restored, r.Demoted, r.Uncached, r.OtherShard = false, false, false, false
	// If the link has never been up, the outage counts from the first broken transfer. Mirrors replicationAbortSyncTransfer.
	if since := cmp.Or(r.DownSince, r.firstBreak); since != 0 {
		r.Down += now - since
	}
	r.UpSince, r.firstBreak = now, 0
	r.state, r.step, r.DownSince, r.Heard, r.rdbChannel = Connected, pong, 0, now, false
}
