package cluster

import (
	"bytes"
	"encoding/binary"
	"slices"

	"github.com/slotdiff/slotdiff/node/nodesconf"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// handleExtensions processes the extensions of a known sender. A missing name clears the known one, and a missing shard id defaults to that
// of the sender's master. Mirrors clusterProcessPingExtensions.
func (n *Node) handleExtensions(sender *peer, body *bus.Ping) {
	var hostname, nodename []byte
	takeHostname, takeNodename := true, true
	shardID := bus.ID{}
	for i := range body.Exts {
		switch body.Exts[i].Type {
		case bus.ExtHostname:
			hostname, takeHostname = n.extName(sender, body, i, sender.hostname, hostnameSafe)
		case bus.ExtNodename:
			nodename, takeNodename = n.extName(sender, body, i, sender.nodename, nodenameSafe)
		case bus.ExtForgotten:
			if id, ttl, ok := body.ExtForgotten(i); ok {
				n.handleForgotten(sender, id, ttl)
			}
			if n.byID[sender.id] != sender {
				return // the sender itself was forgotten
			}
		case bus.ExtShardID:
			if id, ok := body.ExtID(i); ok && (id == sender.shardID || id.Valid()) {
				shardID = id
			} else {
				n.unsafe(UnsafeShardID, "node %s announces %q", sender.id, id)
			}
		case bus.ExtSecret:
			if secret, ok := body.ExtID(i); ok && bytes.Compare(n.secret[:], secret[:]) > 0 {
				n.secret = secret
			}
		default:
			n.logf(LevelVerbose, "Received unknown extension type %d", body.Exts[i].Type)
		}
	}
	if takeHostname && sender.hostname != string(hostname) {
		n.setHostname(sender, string(hostname))
	}
	if takeNodename && sender.nodename != string(nodename) {
		n.setNodename(sender, string(nodename))
	}
	if shardID.IsZero() {
		shardID = sender.topMaster().shardID
	}
	n.updateShard(sender, shardID)
}

// extName is the name in an extension, if it is known or safe.
func (n *Node) extName(sender *peer, body *bus.Ping, i int, known string, safe func([]byte) bool) ([]byte, bool) {
	name, ok := body.ExtText(i)
	if !ok || string(name) != known && !safe(name) {
		n.unsafe(UnsafeName, "node %s announces %q", sender.id, name)
		return nil, false
	}
	return name, true
}

// hostnameSafe reports whether a host name can be saved in nodes.conf. Redis does not check, but it must not end a field or a line.
func hostnameSafe(name []byte) bool {
	return !slices.ContainsFunc(name, endsField)
}

// endsField reports whether a byte of a name or an address is a control character, or ends its field in nodes.conf.
func endsField(c byte) bool { return c <= ' ' || c == 0x7f || c == ',' || c == '"' || c == '\'' }

// nodenameSafe reports whether a node name can be saved in nodes.conf. Mirrors cluster.c:isValidAuxChar.
func nodenameSafe(name []byte) bool { return nodesconf.BadValueByte(name) < 0 }

// writeExtensions puts this node's extensions into the packet that is being built, in the
// order of Redis. Mirrors writePingExt.
func (n *Node) writeExtensions() {
	n.extBytes = n.extBytes[:0]
	exts := n.ping.Exts[:0]
	add := func(t bus.ExtType, from int) {
		for len(n.extBytes)%bus.ExtAlign != 0 {
			n.extBytes = append(n.extBytes, 0)
		}
		exts = append(exts, bus.Extension{Type: t, Payload: n.extBytes[from:len(n.extBytes):len(n.extBytes)]})
	}
	text := func(t bus.ExtType, s string) {
		if s != "" {
			from := len(n.extBytes)
			n.extBytes = append(append(n.extBytes, s...), 0)
			add(t, from)
		}
	}
	text(bus.ExtHostname, n.myself.hostname)
	text(bus.ExtNodename, n.myself.nodename)
	now := n.nowSeconds()
	for _, f := range n.blacklist {
		if f.expire >= now {
			from := len(n.extBytes)
			n.extBytes = append(n.extBytes, f.id[:]...)
			n.extBytes = binary.BigEndian.AppendUint64(n.extBytes, f.expire-now)
			add(bus.ExtForgotten, from)
		}
	}
	from := len(n.extBytes)
	n.extBytes = append(n.extBytes, n.myself.shardID[:]...)
	add(bus.ExtShardID, from)
	from = len(n.extBytes)
	n.extBytes = append(n.extBytes, n.secret[:]...)
	add(bus.ExtSecret, from)
	n.ping.Exts = exts
}
