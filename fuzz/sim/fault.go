package sim

import (
	"bytes"
	"regexp"
	"strconv"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// Fault names a bug that is injected between the core and its environment, to show that the invariants detect it.
type Fault string

// FaultInfo describes a fault that can be injected.
type FaultInfo struct {
	Name    Fault
	Text    string      // one sentence
	Noticed []Invariant // the invariants that may detect it
}

// Faults returns all faults that can be injected.
func Faults() []FaultInfo {
	return []FaultInfo{
		{"vote-always", "A master grants every vote request.", []Invariant{OneVote, PersistFirst}},
		{"vote-again", "A master sends each vote to the candidate and to another node.", []Invariant{OneVote}},
		{"forget-vote", "A node forgets the epoch of its last vote when it restarts.", []Invariant{EpochsRise, OneVote}},
		{"forget-epoch", "A node restarts one epoch behind the one that it saved.", []Invariant{EpochsRise}},
		{"forget-claim", "A node restarts with its previous config epoch.", []Invariant{EpochsRise}},
		{"save-old-config", "A file is written with a config epoch one too low.", []Invariant{PersistFirst}},
		{"save-no-vote", "A file is written without the epoch of the vote.", []Invariant{PersistFirst}},
		{"send-first", "Frames are sent before the file is written.", []Invariant{PersistFirst}},
		{"no-sync", "Nothing is ever synced.", []Invariant{PersistFirst}},
		{"no-save", "Nothing is ever written.", []Invariant{PersistFirst}},
		{"double-ack", "Each vote arrives twice.", []Invariant{Quorum}},
		{"forge-quorum", "A candidate gets its own request back as votes.", []Invariant{Quorum}},
		{"drop-requests", "No request for votes arrives.", []Invariant{Converges, Switches}},
		{"drop-votes", "No vote arrives.", []Invariant{Converges, Switches}},
		{"drop-claims", "No PONG with a claim of a new owner arrives, and no UPDATE.", []Invariant{Converges}},
		{"stale-claim", "A master claims its slots at config epoch 1 for ever.", []Invariant{Converges}},
		{"same-claim", "All masters claim their slots at one config epoch.", []Invariant{Converges, EpochsRise, PersistFirst}},
		{"deaf", "No PONG arrives.", []Invariant{Converges}},
		{"tear-file", "Only the first half of the saved file is loaded.", []Invariant{Restarts}},
		{"lose-identity", "A node restarts with a different id from the one it saved.", []Invariant{Restarts}},
		{"save-late", "Each save writes the previous version of the file.", []Invariant{PersistFirst, EpochsRise}},
		{"save-no-master", "A replica's file does not name its master.", []Invariant{Restarts, PersistFirst}},
		{"save-no-slots", "A file is written without the node's own slots.", []Invariant{Converges}},
		{"save-no-peers", "A file is written without any other master.", []Invariant{Converges, Restarts}},
		{"claim-more", "A master claims one slot too many.", []Invariant{Converges, OneOwner}},
		{"replica-claims", "A replica calls itself the master of its master's slots.", []Invariant{Converges, OneOwner, PersistFirst}},
		{"no-gossip", "Packets have no gossip section.", []Invariant{Converges}},
		{"gossip-healthy", "Gossip says that all nodes are healthy.", []Invariant{Converges}},
		{"gossip-port", "Gossip gives a wrong bus port.", []Invariant{Converges}},
		{"forget-forever", "A node never stops propagating a CLUSTER FORGET.", []Invariant{Converges}},
		{"no-migration", "No replica migrates to an orphaned master.", []Invariant{Converges}},
		{"drop-mfstart", "No request for a manual failover arrives.", []Invariant{Switches}},
		{"never-paused", "A master paused for a manual failover never announces the pause.", []Invariant{Switches}},
		{"offset-ahead", "A master reports a replication offset that is too high.", []Invariant{Switches}},
		{"no-force", "A manual failover asks for votes as if the master had failed.", []Invariant{Switches}},
		{"forget-write", "The stream of an atomic slot migration occasionally loses a write.", []Invariant{KeepsKeys}},
		{"never-pause", "A source lets clients write while it hands slots off.", []Invariant{KeepsKeys}},
		{"old-epoch", "Votes are requested for the previous epoch.", []Invariant{Converges, Switches}},
	}
}

type injector struct {
	is   Fault
	late map[*host][]byte // for save-late, the file that is written next
}

var (
	lastVote = regexp.MustCompile(`lastVoteEpoch \d+`)
	current  = regexp.MustCompile(`currentEpoch (\d+)`)
	mySlots  = regexp.MustCompile(`(myself,master - .* connected)[^\n]*`)
	myMaster = regexp.MustCompile(`(myself,slave) [0-9a-f]{40}`)
	others   = regexp.MustCompile(`(?m)^[0-9a-f]{40} \S+ master .*\n`)
	myEpoch  = regexp.MustCompile(`(myself,master - \d+ \d+ )(\d+)`)
)

// lower subtracts one from the number in the last group that re matches.
func lower(re *regexp.Regexp, text []byte, by uint64) []byte {
	m := re.FindSubmatchIndex(text)
	if m == nil {
		return text
	}
	at := m[len(m)-2:]
	n, err := strconv.ParseUint(string(text[at[0]:at[1]]), 10, 64)
	if err != nil || n < by {
		return text
	}
	return bytes.Join([][]byte{text[:at[0]], strconv.AppendUint(nil, n-by, 10), text[at[1]:]}, nil)
}

// onLoad returns the text of the file that a node starts from.
func (p *injector) onLoad(h *host, text []byte) []byte {
	if h.starts == 0 {
		return text
	}
	switch p.is {
	case "forget-vote":
		return lastVote.ReplaceAll(text, []byte("lastVoteEpoch 0"))
	case "forget-epoch":
		text = regexp.MustCompile(` [1-9]\d* connected`).ReplaceAll(text, []byte(" 0 connected"))
		return lower(current, text, 1)
	case "forget-claim":
		return lower(myEpoch, text, 1)
	case "tear-file":
		return text[:len(text)/2]
	case "lose-identity":
		return regexp.MustCompile(`(?m)^[0-9a-f]{40}( \S+ myself)`).ReplaceAll(text, []byte("00000000000000000000aaaaaaaaaaaaaaaaaaaa$1"))
	}
	return text
}

// onPersist returns the text that is written.
func (p *injector) onPersist(h *host, text []byte) []byte {
	switch p.is {
	case "save-old-config":
		return lower(myEpoch, text, 1)
	case "save-no-vote":
		return lastVote.ReplaceAll(text, []byte("lastVoteEpoch 0"))
	case "save-late":
		if p.late == nil {
			p.late = make(map[*host][]byte)
		}
		last, ok := p.late[h]
		p.late[h] = bytes.Clone(text)
		if ok {
			return last
		}
	case "save-no-master":
		return myMaster.ReplaceAll(text, []byte("$1 -"))
	case "save-no-slots":
		return mySlots.ReplaceAll(text, []byte("$1"))
	case "save-no-peers":
		return others.ReplaceAll(text, nil)
	}
	return text
}

// settings changes a host's configuration.
func (p *injector) settings(set *cluster.Settings) {
	if p.is == "no-migration" {
		set.MigrationBarrier = 1000
	}
}

// writes reports whether the file is written at all.
func (p *injector) writes() bool { return p.is != "no-save" }

// onSend returns how often a frame is sent, which is once without a fault.
func (p *injector) onSend(h *host, frame []byte) int {
	typ := peekType(frame)
	switch p.is {
	case "double-ack":
		if typ == bus.TypeAuthAck {
			return 2
		}
	case "drop-requests":
		if typ == bus.TypeAuthRequest {
			return 0
		}
	case "drop-votes":
		if typ == bus.TypeAuthAck {
			return 0
		}
	case "drop-claims":
		elected := bus.View(frame).ConfigEpoch() > uint64(h.sim.setup.Masters)
		if typ == bus.TypeUpdate || (elected && (typ == bus.TypePong || typ == bus.TypePing)) {
			return 0
		}
	case "deaf":
		if typ == bus.TypePong {
			return 0
		}
	case "drop-mfstart":
		if typ == bus.TypeMFStart {
			return 0
		}
	}
	return 1
}

// onReady changes what the core asks for.
func (p *injector) onReady(h *host, rd *cluster.Ready) {
	if p.is != "vote-again" {
		return
	}
	for _, snd := range rd.Send {
		if peekType(snd.Frame) != bus.TypeAuthAck {
			continue
		}
		for _, e := range h.ends {
			if e.link != snd.Link && !e.link.Inbound() {
				rd.Send = append(rd.Send, cluster.Send{Link: e.link, Frame: snd.Frame})
				return
			}
		}
	}
}

// onRequest reports whether h grants the vote request that arrived at e, whatever the core decides.
func (p *injector) onRequest(h *host, e *end, frame []byte) {
	if p.is != "vote-always" || peekType(frame) != bus.TypeAuthRequest || h.core.Replica() {
		return
	}
	for _, out := range h.ends {
		if out.peer == e.peer && !out.link.Inbound() && out.up {
			f := bytes.Clone(frame)
			setHeader(h, f, bus.TypeAuthAck)
			h.sendAll([]cluster.Send{{Link: out.link, Frame: f}})
			return
		}
	}
}

// onAsked forges votes for a candidate: its own request comes back in the names of others.
func (p *injector) onAsked(h *host, e *end, frame []byte) {
	if p.is != "forge-quorum" || peekType(frame) != bus.TypeAuthRequest || e.peer == nil || e.peer.core == nil ||
		e.peer.core.Replica() || e.other == nil {
		return
	}
	f := h.sim.newFrame(frame)
	f.refs = 1
	setHeader(e.peer, f.bytes, bus.TypeAuthAck)
	e.push(item{at: h.sim.now + latency, frame: f})
}

// setHeader changes the sender and the type of a frame.
func setHeader(h *host, frame []byte, typ bus.Type) {
	pkt, err := bus.Parse(frame)
	if err != nil {
		panic(err)
	}
	pkt.Type, pkt.Sender, pkt.Flags = typ, h.core.ID(), bus.FlagMaster
	pkt.Slots, pkt.ConfigEpoch, pkt.ReplicaOf = h.core.Owned(), h.core.Epochs().Config, bus.ID{}
	pkt.Append(frame[:0])
}

func (p *injector) sendsFirst() bool { return p.is == "send-first" }
func (p *injector) skipsSync() bool  { return p.is == "no-sync" }
