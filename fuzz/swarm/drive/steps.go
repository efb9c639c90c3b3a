package drive

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/observe/state"
	"github.com/slotdiff/slotdiff/harness/peer/loopback"
	"github.com/slotdiff/slotdiff/harness/step/matrix/used"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// steps runs the steps in order. If a node crashes, a trace in real time is cut there. In virtual time a shorter one would be another
// run, because it opens fewer connections.
func (r *run) steps() error {
	r.stepping = true
	defer func() { r.stepping = false }()
	r.prepare()
	defer register.At(r.recording, 0)
	defer r.endLoad()
	for i := range r.Trace.Steps {
		r.at = r.before + i + 1
		register.At(r.recording, r.at)
		began := r.now()
		err := cmp.Or(r.step(&r.Trace.Steps[i]), r.ctx.Err())
		r.Durations = append(r.Durations, r.now().Sub(began))
		if v := r.crashed(); v != nil {
			err = v
		}
		if err != nil {
			if !r.setup.Virtual {
				r.Trace = r.Trace.With(r.Trace.Steps[:i+1])
			}
			return err
		}
		r.Transcript.Reached = r.at
		if r.at == r.options.Until && r.transcribes() {
			return errCutShort
		}
	}
	return nil
}

// prepare opens the connections, so that their ids are known and a node that is paused has accepted them.
func (r *run) prepare() {
	for i := range r.Trace.Steps {
		s := &r.Trace.Steps[i]
		for _, role := range r.Trace.NodesOf(s) {
			if s.Conn != "" {
				r.conn(r.node(role), s.Conn)
			}
		}
		for _, arg := range s.Args {
			if p, command := trace.Cut(arg); p == trace.Reply {
				r.lastReplies.Store(command, "0")
			} else if p == trace.Info {
				r.lastReplies.Store("INFO", "0")
			}
		}
	}
	end := r.limit(time.Second)
	for _, c := range r.all {
		if !r.world.await(c, end.Left()) {
			return
		}
	}
}

// conn returns a connection, which it opens again if it was closed. It is nil if the node is down.
func (r *run) conn(n *node, name string) *conn {
	actor := string(n.role) + "/" + name
	c := r.conns[actor]
	if c != nil && !c.state().closed {
		return c
	}
	if n.down() {
		return nil
	}
	if c = r.connect(n, actor); c != nil && name != fence && n.server.Has("client|id") {
		c.queue(request{args: []string{"CLIENT", "ID"}})
		c.flush(0)
	}
	return c
}

func (r *run) step(s *trace.Step) error {
	if s.Is("SHUTDOWN") {
		for _, role := range r.Trace.NodesOf(s) {
			r.node(role).allowExit(true)
		}
	}
	switch s.Verb {
	case trace.Load:
		r.beginLoad(r.Trace.NodesOf(s))
		fallthrough
	case trace.Sleep:
		r.sleep(time.Duration(s.N) * time.Millisecond)
	case trace.Sync:
		_, _, err := r.converge(syncWithin)
		return err
	case trace.Open, trace.Handover:
		return r.migrateByHand(s.Verb == trace.Handover)
	case trace.Migrate:
		return r.beginMove()
	case trace.Promote:
		return r.promote(r.node(s.Node))
	case trace.Check: // verify does it
	default:
		for _, role := range r.Trace.NodesOf(s) {
			if n := r.node(role); s.Conn == "" {
				r.noteKill(n, s)
				if err := n.step(s); err != nil {
					return err
				}
			} else if c := r.conn(n, s.Conn); c != nil {
				r.connStep(c, s)
				r.awaitState(c, s)
			}
		}
	}
	return nil
}

// noteKill marks the connections that a step of a node ends.
func (r *run) noteKill(n *node, s *trace.Step) {
	if s.Verb != trace.Kill && s.Verb != trace.Truncate {
		return
	}
	for _, c := range r.all {
		c.killed = c.killed || c.node == n
	}
}

func (n *node) step(s *trace.Step) error {
	switch s.Verb {
	case trace.Pause:
		n.paused = n.paused || n.control.Pause() == nil // it fails for a node that is down
	case trace.Resume:
		n.resume()
	case trace.Restart:
		if err := n.wake(); err != nil {
			return err
		}
		_, err := n.cluster.manage() // the checks try again after a failure
		return err
	default:
		if n.resume(); n.control.Kill() == nil && s.Verb == trace.Truncate {
			return n.truncate(s.N)
		}
	}
	return nil
}

func (r *run) connStep(c *conn, s *trace.Step) {
	q := request{args: r.resolve(c.node, s.Args), step: r.at, keep: s.Mark != 0 || s.Verb == trace.Await, inline: s.Verb == trace.Inline}
	if s.IsCommand() && loopback.Inspects([]byte(q.args[0])) && loopback.In(r.ctx).Command(q.args...) != nil {
		r.Facts.Add(outcome.Held, 1)
		return
	}
	switch q.counts = counts(q.args); s.Verb {
	case trace.Mute:
		c.mute(true)
		return
	case trace.Unmute:
		c.mute(false)
		if !c.node.paused {
			r.world.deliver(r, c, s, false)
		}
		return
	case trace.Close:
		r.disconnect(c)
		if !c.node.paused {
			r.world.deliver(r, c, s, false)
		}
		return
	case trace.Call:
		c.calls, c.lastCall = append(c.calls, q.args), new(q)
		return
	case trace.Eval:
		q.args, q.counts = trace.Script(s, c.calls), len(c.calls) > 0 && counts(c.calls[len(c.calls)-1])
		q.lastCall = c.lastCall
		c.calls, c.lastCall = nil, nil
	case trace.Garble:
		q.garbage = trace.Garbage[s.Args[0]]
	}
	length, keep := c.queue(q), 0
	switch s.Verb {
	case trace.Queue:
		return
	case trace.Tear:
		if keep = length - length*s.N/100; s.N == 0 {
			keep = len(q.args[len(q.args)-1]) + len("\r\n")
		}
	}
	answersNext := c.drained && keep == 0 && !c.muted
	c.flush(keep)
	if s.Verb != trace.Send && !c.node.paused {
		r.world.deliver(r, c, s, answersNext)
	}
}

// A reply that takes longer than replyWait may mean that the client is blocked. A node that reads nothing for deliveryWait may not be serving any
// client.
const (
	replyWait    = 2 * time.Millisecond
	deliveryWait = 100 * time.Millisecond
)

// resolve replaces the placeholders in a command for a node.
func (r *run) resolve(n *node, args []string) []string {
	out := args
	for i, arg := range args {
		if p, operand := trace.Cut(arg); p != "" {
			if &out[0] == &args[0] {
				out = slices.Clone(args)
			}
			out[i] = r.valueOf(n, p, operand)
		}
	}
	return out
}

// infoValue returns the value of [trace.Info]. A field that the last INFO lacks is zero.
func (r *run) infoValue(field string, plus int64) string {
	reply, _ := r.lastReplies.Load("INFO")
	value := cmp.Or(state.ParseInfo(resp.Value{Kind: resp.Bulk, Str: []byte(reply.(string))})[field], "0")
	if number, err := strconv.ParseInt(value, 10, 64); err == nil && plus != 0 {
		return strconv.FormatInt(number+plus, 10)
	}
	return value
}

func (r *run) valueOf(n *node, p trace.Placeholder, operand string) string {
	number, _ := strconv.ParseInt(operand, 10, 64) // the parser has checked those that must be numbers
	switch named := r.node(trace.Role(operand)); p {
	case trace.NodeID:
		return named.id
	case trace.Port:
		return strconv.Itoa(int(named.Addr().Port()))
	case trace.BusPort:
		return strconv.Itoa(int(named.BusAddr().Port()))
	case trace.Addr:
		return named.Addr().String()
	case trace.Millis:
		return strconv.FormatInt(r.now().UnixMilli()+number, 10)
	case trace.Seconds:
		return strconv.FormatInt(r.now().Unix()+number, 10)
	case trace.Bytes:
		return used.Value(int(number))
	case trace.Reply:
		reply, _ := r.lastReplies.Load(operand)
		return reply.(string)
	case trace.Info:
		return r.infoValue(trace.InfoField(operand))
	}
	if c := r.conns[string(n.role)+"/"+operand]; c != nil {
		return cmp.Or(c.state().id, nobody)
	}
	return nobody
}
