package contracttest

import (
	"fmt"
	"math/rand/v2"
	"strings"

	"github.com/slotdiff/slotdiff/app/lever/inprocess"
	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/nodesconf"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// U010 tests both candidates and voters.
func electionsAreFair(x *trial) {
	if x.IntN(2) == 0 {
		promotionNeedsFreshDataAndVotes(x)
	} else {
		votesAreGivenOnce(x)
	}
}

// A replica takes over only if its master failed, its data is fresh enough, and a majority of the masters with slots votes for it
// in the epoch of its election.
func promotionNeedsFreshDataAndVotes(x *trial) {
	masters := 1 + x.IntN(8) // including its own, which is the first
	failed := x.IntN(4) > 0
	factor := x.IntN(3)
	const timeout = 1000
	limit := int64(10_000 + timeout*factor + timeout)
	stale := x.IntN(3) == 0
	age := int64(x.IntN(int(limit) - 2000))
	if stale {
		age = limit + 2000 + int64(x.IntN(100_000))
	}
	x.given("masters=%d failed=%v factor=%d age=%d", masters, failed, factor, age)
	var conf strings.Builder
	for i := range masters {
		flags := "master"
		if i == 0 && failed {
			flags = "master,fail"
		}
		fmt.Fprintf(&conf, "%s 127.0.0.%d:7000@17000,,tls-port=0,shard-id=%s %s - 0 0 %d connected %d-%d\n", meshID(i), 2+i, meshID(i), flags, 1+i, i*16384/masters, (i+1)*16384/masters-1)
	}
	fmt.Fprintf(&conf, "%s 127.0.0.1:7000@17000,,tls-port=0,shard-id=%s myself,slave %s 0 0 1 connected\n", meshID(15), meshID(0), meshID(0))
	fmt.Fprintf(&conf, "%s 127.0.0.99:7000@17000,,tls-port=0,shard-id=%s master - 0 0 0 connected\n", meshID(14), meshID(14)) // without slots
	conf.WriteString("vars currentEpoch 9 lastVoteEpoch 0\n")
	saved, err := nodesconf.Parse([]byte(conf.String()))
	x.no(err)
	set := cluster.DefaultSettings(7000)
	set.NodeTimeout, set.ReplicaValidityFactor = timeout, factor
	now := int64(1_700_000_000_000)
	core, err := cluster.New(cluster.Config{Now: now, Rand: rand.NewPCG(x.Uint64(), 1), Saved: saved, Settings: set, Judge: x.mode.policy(nil)})
	x.no(err)
	// The links to the others are never up, so no reply changes the node's view.
	asked := uint64(0)
	turn := func(ev cluster.Event) {
		x.no(core.Step(now, ev))
		for core.HasReady() {
			for _, s := range core.Ready().Send {
				if p, err := bus.Parse(s.Frame); err == nil && p.Type == bus.TypeAuthRequest {
					asked = p.CurrentEpoch
				}
			}
		}
	}
	for end := now + 1500; now < end && asked == 0; now += 100 {
		turn(cluster.Report{MasterSeen: now - age, ReplOffset: 1})
		turn(cluster.Tick{})
	}
	may := failed && (!stale || factor == 0)
	x.must(may == (asked != 0), "it asks for votes: %v, want %v", asked != 0, may)
	epoch := max(asked, core.Epochs().Current)
	votes := 0
	voters := x.Perm(masters)
	for i, from := range append(voters, 14) {
		e := epoch
		switch x.IntN(4) {
		case 0:
			continue // no vote
		case 1:
			e-- // a vote of an earlier election
		}
		if from > 0 && from < masters && e >= asked {
			votes++
		}
		link := cluster.Inbound(uint64(i + 1))
		turn(cluster.LinkUp{Link: link, Local: meshIP(0), Peer: meshIP(from)})
		p := &bus.Packet{Sender: bus.IDFrom(meshID(from)), Type: bus.TypeAuthAck, CurrentEpoch: e, Port: 7000, CPort: 17000, Flags: bus.FlagMaster, Body: &bus.Empty{}}
		if from == 0 { // the failed master sends nothing
			continue
		}
		x.given("vote of %d in epoch %d", from, e)
		turn(cluster.Recv{Link: link, Frame: p.Seal().Append(nil)})
		won := !core.Replica()
		x.got("%d votes, promoted %v", votes, won)
		x.must(won == (may && votes > masters/2), "with %d votes of %d masters it is promoted: %v", votes, masters, won)
		if won {
			x.must(core.Epochs().Config == asked, "it won epoch %d and claims at %d", asked, core.Epochs().Config)
			return
		}
	}
}

// A master votes once per epoch, and only for a replica of a failed master whose slots nobody has claimed since. It does not vote twice
// about one master within two node timeouts, and sends a vote only once it is on disk. After a start it does not vote in its own config
// epoch, which it may have won.
func votesAreGivenOnce(x *trial) {
	const timeout = 1000
	failed := x.IntN(4) > 0
	conf := `$0 127.0.0.1:7000@17000,,tls-port=0,shard-id=$0 myself,master - 0 0 9 connected 0-4000
$1 127.0.0.2:7001@17001,,tls-port=0,shard-id=$1 master,fail - 0 0 3 connected 4001-8000
$2 127.0.0.3:7002@17002,,tls-port=0,shard-id=$1 slave $1 0 0 3 connected
$3 127.0.0.4:7003@17003,,tls-port=0,shard-id=$1 slave $1 0 0 3 connected
$4 127.0.0.5:7004@17004,,tls-port=0,shard-id=$4 master - 0 0 5 connected 8001-16383
vars currentEpoch 9 lastVoteEpoch 0
`
	if !failed {
		conf = strings.Replace(conf, "master,fail", "master", 1)
	}
	for i := range 5 {
		conf = strings.ReplaceAll(conf, fmt.Sprintf("$%d", i), meshID(i))
	}
	w := x.start(conf, fmt.Sprintf("cluster-node-timeout %d", timeout))
	voted, last := uint64(0), int64(-1<<40) // the epoch and the time of the last vote
	for i := range 8 {
		current := w.Core.Epochs().Current
		from := 2 + x.IntN(3) // 4 is a master
		epoch, config := current-1+x.Uint64N(3), 2+x.Uint64N(3)
		p := &bus.Packet{
			Sender: bus.IDFrom(meshID(from)), Type: bus.TypeAuthRequest, CurrentEpoch: epoch, ConfigEpoch: config,
			Port: uint16(7000 + from), CPort: uint16(17000 + from), Flags: bus.FlagReplica, ReplicaOf: bus.IDFrom(meshID(1)), Body: &bus.Empty{},
		}
		p.Slots.AddRange(4001, 8000)
		if x.IntN(8) == 0 {
			p.Slots.AddRange(8001, 8001) // owned by a master with config epoch 5
			config = 0
		}
		forced := x.IntN(4) == 0
		p.Seal()
		if forced {
			p.MFlags[0] |= bus.MFlagForceAck
		}
		x.given("%d ms: %d asks in epoch %d of %d, config epoch %d, slots %s, forced %v", w.Now-inprocess.Start, from, epoch, current, p.ConfigEpoch, p.Slots.String(), forced)
		want := epoch >= current && max(current, epoch) > voted && from < 4 && (failed || forced) && w.Now-last >= 2*timeout && config >= 3
		want = want && epoch != w.Core.Epochs().Config
		link := w.dialIn(uint64(i + 1))
		w.Step(cluster.Recv{Link: link, Frame: p.Append(nil)})
		rd := w.Core.Ready()
		got := w.Core.Epochs().Vote > voted // without a link the vote is not sent
		for _, s := range rd.Send {
			if v, err := bus.Parse(s.Frame); err == nil && v.Type == bus.TypeAuthAck {
				f, err := nodesconf.Parse(rd.Persist)
				x.must(err == nil && rd.Sync && f.VoteEpoch == v.CurrentEpoch && got, "a vote in epoch %d is sent, and not on disk before", v.CurrentEpoch)
			}
		}
		x.got("votes %v", got)
		x.must(got == want, "it votes: %v, want %v", got, want)
		if got {
			voted, last = max(current, epoch), w.Now
		}
		w.Advance(int64(x.IntN(3 * timeout)))
	}
}
