package feature

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/internal/slowdown"
	"github.com/slotdiff/slotdiff/oracle"
)

// This file judges the commands for operators by their effect, because a young server may answer OK and do nothing.

// adminRetries is how many further nodes may refuse a slot, unless the refusal matches forGood.
const adminRetries = 3

var forGood = lazyre.New(`(?i)unknown|support|implement|disabled|NOPERM|no reply`)

// askAdmin gives the node a slot. If it refuses, it may have the slot already, so that is removed first.
func (p *prober) askAdmin(ctx context.Context) {
	const command = "CLUSTER ADDSLOTS 0"
	reply, refusal := p.try(ctx, strings.Fields(command)...)
	if reply.IsError() {
		if _, kept := p.try(ctx, "CLUSTER", "DELSLOTS", "0"); kept == "" {
			reply, refusal = p.try(ctx, strings.Fields(command)...)
		}
	}
	// A set-up that fails now and then is no missing feature.
	for left := adminRetries; left > 0 && refusal != "" && !forGood.MatchString(refusal) && p.found.prepare == nil && p.renew(ctx); left-- {
		reply, refusal = p.try(ctx, strings.Fields(command)...)
	}
	self, listed := p.lineOf(ctx, p.node, "myself")
	line, readable := client.ParseNodeLine(self)
	switch {
	case refusal != "":
		p.lacks(Admin, command+": "+refusal)
	case reply.Kind == 0:
		p.untried(Admin)
	case listed && readable && client.UnreadableColumn(self) == "" && !line.Slots.Has(0):
		p.lacks(Admin, command+" answers OK, but CLUSTER NODES does not show the slot")
	default:
		if !strings.HasSuffix(strings.TrimSpace(self), " 0") && !line.Slots.Has(0) { // nothing shows the slot
			p.untried(Admin)
		}
		// Nearly every case begins with this, and it is the most work of any set-up, so its time counts for the slowdown.
		p.try(patient(ctx), "CLUSTER", "ADDSLOTSRANGE", "1", "16383")
	}
}

// lineOf returns the first line of a node's CLUSTER NODES that has a text, other than that of a handshake.
func (p *prober) lineOf(ctx context.Context, n oracle.Node, text string) (line string, found bool) {
	reply, _ := p.tryOn(ctx, n, "CLUSTER", "NODES")
	for line := range strings.Lines(client.Listing(reply)) {
		if strings.Contains(line, text) && !strings.Contains(line, "handshake") {
			return line, true
		}
	}
	return "", false
}

// meetTimeout is how long two nodes may take to know each other. Redis needs a few tenths of a second.
const meetTimeout = 4 * time.Second

// notAReplica matches how most servers refuse CLUSTER FAILOVER on a master. It only saves trying the command on a replica.
var notAReplica = lazyre.New(`(?i)\b(replica|slave|master|primary)\b`)

// OfPair are the features that may take two nodes to find.
const OfPair = Meet | Failover

// askPair joins a second node to the first, and has it fail over. refusal is what the first has said to CLUSTER FAILOVER.
// A server that has answered a MEET packet is not kept waiting for it unless its failover is in doubt.
func (p *prober) askPair(ctx context.Context, refusal string) {
	failover := refusal == "" || notAReplica.MatchString(refusal)
	if refusal == "" { // a master cannot have done it
		p.untried(Failover)
	}
	if needed := sidesIn(ctx).NeedsPair; needed != nil && !needed(p.found, p.driver) {
		p.untried(OfPair)
		return
	}
	var second oracle.Node
	if _, limited := p.driver.(oracle.Limited); !limited && p.driver.Capabilities().Has(oracle.CapMany) &&
		!p.found.Lacks.Has(Admin) && (p.found.Lacks.Has(Bus) || !failover) {
		if _, listed := p.lineOf(ctx, p.node, "myself"); listed {
			second, _ = p.driver.Start(ctx, oracle.NodeSpec{Name: "peer", Shared: true}) // the cases report a start that fails
		}
	}
	if second == nil {
		p.untried(Meet)
	} else {
		defer func() { _ = second.Stop() }() // the driver's Close reports what is left
		p.found.AwaitStart(ctx, second)
		if p.askMeet(ctx, second) && !failover {
			failover = p.failsOver(ctx, second)
		}
	}
	if !failover {
		p.lacks(Failover, "CLUSTER FAILOVER: "+refusal)
	}
}

// askMeet reports whether the nodes come to know each other. It sends MEET as the set-up of a case does.
func (p *prober) askMeet(ctx context.Context, second oracle.Node) bool {
	addr, bus := p.node.Addr(), p.node.BusAddr()
	meet := []string{"CLUSTER", "MEET", addr.Addr().String(), strconv.Itoa(int(addr.Port()))}
	if bus.Port() != addr.Port()+oracle.BusOffset {
		meet = append(meet, strconv.Itoa(int(bus.Port())))
	}
	if _, refusal := p.tryOn(ctx, second, meet...); refusal != "" {
		p.lacks(Meet, "CLUSTER MEET: "+refusal)
		return false
	}
	knows := func(n, other oracle.Node) bool {
		_, found := p.lineOf(ctx, n, fmt.Sprint(":", other.Addr().Port()))
		return found
	}
	defer slowdown.BeginWait(ctx, "two nodes to list each other after CLUSTER MEET")()
	for end := clock.ClusterLimit(ctx, meetTimeout, addr, second.Addr()); !end.Passed(); {
		if client.Ended(p.node) != nil || client.Ended(second) != nil {
			p.untried(Meet)
			return false
		}
		if knows(second, p.node) && knows(p.node, second) {
			return true
		}
		select {
		case <-time.After(25 * time.Millisecond):
		case <-ctx.Done():
			return false
		}
	}
	p.lacks(Meet, fmt.Sprintf("CLUSTER MEET answers OK, but the two nodes do not list each other after %v", slowdown.Limit(ctx, meetTimeout)))
	return false
}

// failsOver reports whether a node takes CLUSTER FAILOVER once it is a replica.
func (p *prober) failsOver(ctx context.Context, second oracle.Node) bool {
	self, _ := p.lineOf(ctx, p.node, "myself")
	id, _, _ := strings.Cut(self, " ")
	p.tryOn(ctx, second, "CLUSTER", "REPLICATE", id)
	_, refusal := p.tryOn(ctx, second, "CLUSTER", "FAILOVER", "FORCE")
	return refusal == ""
}
