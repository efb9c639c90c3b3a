package repl

import (
	"fmt"
	"strconv"
	"strings"
)

// psync processes the reply to PSYNC. Mirrors slaveTryPartialResynchronization.
func (r *Replica) psync(now int64, line string) {
	word, rest, hasRest := strings.Cut(line, " ")
	full, resumed := strings.HasPrefix(word, "+FULLRESYNC"), strings.HasPrefix(word, "+CONTINUE")
	overChannel := strings.HasPrefix(word, "+RDBCHANNELSYNC") && hasRest
	id, offset := position(rest)
	if r.Promotion == PromotionWanted {
		r.Promotion = NoPromotion
		if !full && !resumed && !overChannel {
			r.Promotion = PromotionRefused
			r.Lost(now, fmt.Sprintf("the target of the failover rejected PSYNC: %q", line))
			return
		}
	}
	switch {
	case full && id != "":
		r.logf(false, "Full resync from master: %s:%d", id, offset)
		r.awaitSnapshot(id, offset)
	case r.rdbChannel:
		r.Lost(now, fmt.Sprintf("unexpected reply to PSYNC from master: %q", line))
	case full:
		r.logf(true, "Master replied with wrong +FULLRESYNC syntax.")
		r.awaitSnapshot("", noOffset)
	case overChannel:
		r.clientID, r.state, r.rdbChannel, r.ready.DialBeside = rest, Sync, true, true
		r.logf(false, "PSYNC is not possible, initialize RDB channel.")
	case resumed:
		if len(rest) == len(noID) && rest != r.backlog.ID {
			r.backlog.ShiftID(rest)
			r.ready.Renamed = true
		}
		r.logf(false, "Successful partial resynchronization with master.")
		r.logf(false, "MASTER <-> REPLICA sync: Master accepted a Partial Resynchronization.")
		r.legacy = false
		r.online(now)
		r.lastAck = now // the first ACK is left to the timer, as in replicationResurrectCachedMaster
	case strings.HasPrefix(line, "-NOMASTERLINK"), strings.HasPrefix(line, "-LOADING"):
		r.Lost(now, fmt.Sprintf("the master cannot serve PSYNC yet: %q", line))
	default:
		r.logf(false, "The master does not support PSYNC: %q. Retrying with SYNC...", line)
		r.ready.Send = append(r.ready.Send, "SYNC\r\n"...)
		r.awaitSnapshot("", noOffset)
	}
}

// noOffset is the offset of a snapshot whose master has not said where in its stream it was taken.
const noOffset = -1

// position parses the arguments of +FULLRESYNC. The ID is empty if they are malformed. An offset that is not a number counts as zero.
func position(args string) (id string, offset int64) {
	id, number, ok := strings.Cut(args, " ")
	if !ok || len(id) != len(noID) {
		return "", noOffset
	}
	number, _, _ = strings.Cut(number, " ")
	offset, _ = strconv.ParseInt(number, 10, 64)
	return id, offset
}

// awaitSnapshot begins a full sync, after which the stream continues at the given ID and offset.
func (r *Replica) awaitSnapshot(id string, offset int64) {
	r.replID, r.offset, r.legacy = id, offset, offset == noOffset
	r.state, r.step = Sync, snapshotHeader
}
