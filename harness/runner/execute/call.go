package execute

import (
	"context"
	"fmt"
	"slices"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/matrix/used"
	"github.com/slotdiff/slotdiff/harness/step/verb"
)

// call is one execution of a step on a side.
type call struct {
	*verb.Reading
	side *side
	// node is the node that the step addresses or names (the last of several), and puppet the puppet that it addresses. Each may be nil.
	node   *node
	puppet *actor
}

// run looks up the actors of the step, which fails if one has not been started, and performs the step.
func (c *call) run(ctx context.Context) (_ Output, err error) {
	names := verb.NodesOf(c.Op)
	switch c.Verb.Where {
	case verb.OnNode:
		names = []string{c.Actor}
	case verb.OnPuppet, verb.OnClient:
		if c.puppet = c.side.puppets[c.Actor]; c.puppet == nil {
			return Output{}, fmt.Errorf("no puppet %q has been started", c.Actor)
		}
	}
	for _, name := range names {
		if c.node, err = c.side.node(name); err != nil {
			return Output{}, err
		}
	}
	out, err := c.dispatch(ctx)
	if err == nil && out.replyPending && c.mayHang() {
		err = c.node.ping(ctx)
	}
	return out, err
}

// mustAnswer reports whether nothing in the case keeps the node from answering a new client.
func (c *call) mustAnswer() bool { return !c.node.down && !c.node.frozen && !c.side.traits.Stalls() }

// mayHang reports whether a missing reply in this step may mean that the node hangs, so that it should be pinged now. That applies only to a
// node whose checks are otherwise deferred to the end of the case.
func (c *call) mayHang() bool {
	if c.node == nil || !c.node.checksDeferred {
		return false
	}
	return c.mustAnswer() && c.awaitsReply()
}

// awaitsReply reports whether it is unexpected for the step to get no reply. On the reference, that holds only for a command. In any other step,
// whatever the reference does defines the right answer.
func (c *call) awaitsReply() bool {
	expectsSilence := slices.Contains(slices.Concat(c.Step.Expect, c.Step.Original()), verb.Nothing)
	return !expectsSilence && (c.side.underTest() || verb.Has[*verb.Command](c.Reading))
}

// dispatch performs the step according to its verb. Each verb has a file in this package, and a file of the same name in package verb.
func (c *call) dispatch(ctx context.Context) (Output, error) {
	switch op := c.Op.(type) {
	case *verb.StartNode:
		return c.startNode(ctx, op)
	case *verb.Command:
		return c.command(ctx, op)
	case *verb.Send:
		return c.sendCommands(ctx, op)
	case *verb.Recv:
		return c.recvReplies(ctx, op)
	case *verb.Download:
		return c.download(ctx, op)
	case *verb.Window:
		return c.window(ctx, op)
	case *verb.Preload:
		return c.fill(ctx, used.Lasting(op.Without))
	case *verb.Columns:
		return c.columns(ctx)
	case *verb.Row:
		return c.row(ctx)
	case *verb.Connect:
		return c.connect(ctx, op)
	case *verb.CloseConn:
		return c.closeConn(op)
	case *verb.Disk:
		return c.disk(op)
	case *verb.Handover:
		return c.handover(ctx, op)
	case *verb.Traffic:
		return c.traffic(ctx, op)
	case *verb.Dataset:
		return c.dataset(ctx, op)
	case *verb.Exits:
		return c.exits(ctx, op)
	case *verb.StartPuppet:
		return c.startPuppet(ctx, op)
	case *verb.Set:
		return c.setFields(op)
	case *verb.Dial:
		return c.dial(ctx, op)
	case *verb.SendPacket:
		return c.sendPacket(ctx, op)
	case *verb.RecvPacket:
		return c.recvPacket(ctx, op)
	case *verb.Reply:
		return c.reply(ctx, op)
	case *verb.Fence:
		return c.fenceLink(ctx, op)
	case *verb.CloseLink:
		return c.closeLink(ctx, op)
	case *verb.Inject:
		return c.inject(ctx, op)
	case *verb.Listen:
		return c.listen()
	case *verb.Accept:
		return c.acceptClient(ctx, op)
	case *verb.ClientRecv:
		return c.clientRecv(ctx, op)
	case *verb.ClientSend:
		return c.clientSend(op)
	case *verb.ClientAnswer:
		return c.clientAnswer(op)
	case *verb.Upload:
		return c.writeToNode(op.Bytes)
	case *verb.ClientClose:
		return c.clientClose(op)
	case *verb.Wait:
		return c.wait(ctx, op)
	case *verb.Agree:
		return c.agree(ctx, op)
	case *verb.Snapshot:
		return c.snapshot(ctx, op)
	case *verb.FullSnapshot:
		return c.fullSnapshot(ctx)
	case *verb.Kill:
		return c.kill(op)
	case *verb.Restart:
		return c.restart(ctx, op)
	case *verb.Pause:
		return c.pause()
	case *verb.Resume:
		return c.resume()
	case *verb.Partition:
		return c.partition(ctx, op)
	}
	panic(fmt.Sprintf("execute: no code runs the op %T", c.Op))
}

// expand replaces the references in one word, such as $p.id, by their values.
func (c *call) expand(w scenario.Word) (string, error) { return w.Expand(c.side.names.Lookup) }

func (c *call) expandAll(words []scenario.Word) ([]string, error) {
	return c.side.names.ExpandAll(words)
}

// ok is the answer of a step that succeeded and has no output.
var ok = status(verb.OK)

// status returns an answer of one word that no mask applies to: "closed", "nothing".
func status(word string) Output { return Output{Kind: "status", Lines: []string{word}} }
