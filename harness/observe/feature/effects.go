package feature

import (
	"context"
	"errors"
	"fmt"
	"math/bits"
	"strconv"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/internal/slowdown"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/slot"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// This file looks for the effect of each feature, because a young server may accept a command and do nothing. A run does not need that:
// it counts such a feature as present, and its cases say what is wrong.

// AskWithSlots tries the features on a node that has every slot. Afterwards, Untried has all whose effect was not seen. It returns those
// that turn out to be missing, which the probe cannot tell if the server routes even the commands that it does not have. known is called
// with each feature that was tried, once s has the result.
func (s *Server) AskWithSlots(ctx context.Context, d oracle.Driver, known func(Set)) (_ Set, err error) {
	ctx = slowdown.With(ctx, s.Slowdown)
	p := &prober{driver: d, found: Server{prepare: s.prepare, ServesLate: s.ServesLate}, spec: oracle.NodeSpec{Name: "probe", Shared: true}}
	if p.node, err = d.Start(patient(ctx), p.spec); err != nil { // the set-ups report it
		s.Untried |= Commands &^ s.Lacks
		return 0, ctx.Err()
	}
	if err := p.prepare(ctx); err != nil {
		return 0, errors.Join(err, p.node.Stop())
	}
	p.serveKeys(ctx, s)
	survivesSlots := client.Ended(p.node) == nil // otherwise the features that need no key can still be seen
	for _, e := range effects {
		if s.Lacks.Has(e.of) {
			continue
		}
		if client.Ended(p.node) != nil && p.renew(ctx) && survivesSlots {
			p.serveKeys(ctx, s)
		}
		t := &trial{ctx: ctx, node: p.node}
		seen := e.seen(t)
		t.close()
		if probe := table[bits.TrailingZeros32(uint32(e.of))].probe; !seen && probe != nil && s.Untried.Has(e.of) {
			p.require(ctx, e.of, probe...)
			s.Without(p.found.Lacks&e.of, p.found.Evidence[e.of])
		}
		if s.Untried &^= e.of; !seen {
			s.Untried |= e.of &^ s.Lacks
		}
		known(e.of)
	}
	return p.found.Lacks, p.node.Stop()
}

// WithEffects returns the features that [Server.AskWithSlots] tries.
func WithEffects() (features Set) {
	for _, e := range effects {
		features |= e.of
	}
	return features
}

// serveKeys gives the node every slot if it needs that, and waits until it is ready.
func (p *prober) serveKeys(ctx context.Context, s *Server) {
	needsSlots := !s.StartsFull && s.prepare == nil
	if needsSlots && s.Lacks.Has(Admin) {
		return
	}
	add := []string{"CLUSTER", "ADDSLOTS"}
	for i := range slot.Count {
		add = append(add, strconv.Itoa(i))
	}
	for left := adminRetries; left >= 0 && needsSlots; left-- {
		if reply, _ := p.try(patient(ctx), add...); !reply.IsError() {
			break
		}
	}
	client.AwaitReady(ctx, p.node.Addr(), func() bool {
		reply, _ := p.try(ctx, "GET", key)
		s.AnswersGet = s.AnswersGet || reply.Nil
		return client.NotReady(reply)
	})
}

// trial is a conversation with a node, on one connection.
type trial struct {
	ctx  context.Context
	node oracle.Node
	conn *client.Conn
	err  error // the first, after which every reply is the zero value
}

func (t *trial) do(args ...string) (reply resp.Value) {
	defer awaitReply(t.ctx, args)()
	if t.conn == nil && t.err == nil {
		t.conn, t.err = client.Dial(t.ctx, t.node.Addr(), probeTimeout)
	}
	if t.err == nil {
		reply, t.err = t.conn.Do(args...)
	}
	return reply
}

// shows reports whether the reply to a command is no error, and has a text.
func (t *trial) shows(text string, args ...string) bool {
	reply := t.do(args...)
	return t.err == nil && !reply.IsError() && strings.Contains(resp.Text(reply), text)
}

// apart sends a command on another connection.
func (t *trial) apart(args ...string) resp.Value {
	other := &trial{ctx: t.ctx, node: t.node}
	defer other.close()
	return other.do(args...)
}

func (t *trial) close() {
	if t.err != nil {
		_ = register.Health(t.ctx, t.node) // it waits for a node that is dying
	}
	if t.conn != nil {
		t.conn.Close()
	}
}

// The trials write this key and this value.
const key, value = "{slotdiff}probe", "slotdiff_value"

// effects has the trial of each feature that one node can show. Those that change the mode of a connection come last.
var effects = []struct {
	of   Set
	seen func(*trial) bool
}{
	{Data, func(t *trial) bool {
		t.apart("SET", key, value)
		return t.shows(value, "GET", key)
	}},
	{SlotKeys, func(t *trial) bool {
		t.apart("SET", key, value)
		return t.shows(":1", "CLUSTER", "COUNTKEYSINSLOT", fmt.Sprint(slot.Of([]byte(key))))
	}},
	{Dump, func(t *trial) bool {
		t.apart("SET", key, value)
		t.apart("RESTORE", key+"2", "0", string(t.apart("DUMP", key).Str))
		return t.shows(value, "GET", key+"2")
	}},
	{Scripts, func(t *trial) bool { return t.shows(":42", "EVAL", "return 6*7", "0") }},
	{Functions, func(t *trial) bool {
		t.apart("FUNCTION", "LOAD", "#!lua name=slotdiff\nredis.register_function('slotdiff', function() return 6*7 end)")
		defer t.apart("FUNCTION", "DELETE", "slotdiff")
		return t.shows(":42", "FCALL", "slotdiff", "0")
	}},
	{ACL, func(t *trial) bool {
		t.apart("ACL", "SETUSER", value)
		defer t.apart("ACL", "DELUSER", value)
		return t.shows(value, "ACL", "LIST")
	}},
	{Config, func(t *trial) bool { return len(t.do("CONFIG", "GET", "*").Elems) >= 2 }},
	{AtomicMigration, func(t *trial) bool { return t.shows("*0", "CLUSTER", "MIGRATION", "STATUS", "ALL") }},
	{Debug, func(t *trial) bool {
		begun := time.Now()
		return t.shows("OK", "DEBUG", "SLEEP", "0.2") && time.Since(begun) >= 200*time.Millisecond && t.apart("DEBUG", madeUp).IsError()
	}},
	{Replication, func(t *trial) bool { return t.shows("FULLRESYNC", "PSYNC", "?", "-1") }},
	{PubSub, func(t *trial) bool {
		if !t.shows(key, "SUBSCRIBE", key) || t.apart("PUBLISH", key, value).Int == 0 {
			return false
		}
		defer slowdown.BeginWait(t.ctx, "a published message")()
		message, err := t.conn.Read(t.conn.Timeout)
		return err == nil && strings.Contains(resp.Text(message), value)
	}},
	{RESP3, func(t *trial) bool { return t.do("HELLO", "3").Kind == resp.Map }},
	{Transactions, func(t *trial) bool {
		t.do("MULTI")
		queued := t.shows("QUEUED", "SET", key, value)
		return len(t.do("EXEC").Elems) == 1 && queued
	}},
}
