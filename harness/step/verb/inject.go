package verb

import (
	"github.com/slotdiff/slotdiff/harness/peer/guard"
	"github.com/slotdiff/slotdiff/harness/peer/loopback"
	"github.com/slotdiff/slotdiff/harness/step/packetmatrix"
)

// Inject is a parsed "inject" step, in which a puppet sends a node one packet of the packet matrix. Its answer is what
// the packet has changed.
type Inject struct {
	Node string
	*packetmatrix.Packet
}

func (*Inject) isOp() {}

var verbInject = &Verb{
	Name: packetmatrix.Verb, Where: OnPuppet,
	Usage: "PUPPET inject NODE TYPE [word ...] [show=conf|shards|pong|messages]",
	Doc: "Sends one packet of the [packet matrix](../reference/runs.md#the-packet-matrix), and answers with what it has changed. The node must " +
		"know the puppet, which must stay silent. The puppet first introduces two new masters, `{sender}` and `{other}`; `{stranger}` stays " +
		"unknown. The packet comes from `{sender}` on a link of its own, with config epoch 2. Afterward the node forgets them, unless the case " +
		"has `compare: none`.\n\n" +
		"The words build the packet in their order. `gossip=ID`, `ext=TYPE:PAYLOAD`, `bytes=`, `u8=`, `u32=`, `u64=` and `bitmap=SLOTS` append " +
		"to it, and `size=N` cuts or pads it. A field of the header, such as `count=3`, or of the latest entry or extension, such as " +
		"`gossip.port=0` or `ext.length=7`, overwrites its bytes. In a text, `{shard}` and `{secret}` are new values too, and `{x*300}` repeats a " +
		"character. `truncate=`, `cut=` and `times=` are as for `send`, and `lead=N` first sends N bytes as a packet of an unknown type.\n\n" +
		"The answer has `link:kept` or `link:lost`, the packets that the node has counted, and each change in CLUSTER NODES. `show=` also reads " +
		"nodes.conf, CLUSTER SHARDS, the node's next PONG, or the messages on its connection `subscriber`.",
	read: func(r *reader) Op {
		node, packet, err := packetmatrix.Of(r.words)
		if err != nil {
			r.fail("%w", err)
		}
		return &Inject{node, packet}
	},
	fixed: 3,
}

func (op *Inject) names() []string { return []string{op.Node} }

func (op *Inject) allowed(_ *dryRun, _ string, g loopback.Guard) (err error) {
	var stream loopback.Stream
	for _, write := range op.Writes(packetmatrix.Scene{}) {
		var forbidden error // not the result err: a call that Do abandons as an endless loop may set it later
		if fault := guard.Framing.Do(write, func() { forbidden = stream.Next(g, write) }); fault != nil {
			return fault
		}
		if forbidden != nil {
			return forbidden
		}
	}
	return nil
}
