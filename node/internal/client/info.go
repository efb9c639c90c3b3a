package client

import (
	"fmt"
	"strings"
)

// RedirectID returns the ID of the client that receives invalidations: 0 for this client, -1 if tracking is off.
func (c *Conn) RedirectID() int64 {
	if c.Tracking == nil {
		return -1
	}
	return int64(c.Tracking.Redirect)
}

// AppendInfo mirrors networking.c:catClientInfoString.
func (r *Registry) AppendInfo(b []byte, c *Conn) []byte {
	flags := ""
	for _, f := range []struct {
		on   bool
		name string
	}{
		{c.Has(Importer), "g"},
		{c.Has(Monitor), "O"},
		{c.IsReplica(), "S"},
		{c.IsReplica() && c.Repl.Main != nil, "C"},
		{c.Has(Master), "M"},
		{c.Subscriptions() > 0, "P"},
		{c.Has(InMulti), "x"},
		{c.Wait != nil, "b"},
		{c.Tracking != nil, "t"},
		{c.Tracking != nil && c.Tracking.RedirectBroken, "R"},
		{c.Tracking != nil && c.Tracking.Broadcast, "B"},
		{c.Has(DirtyCAS), "d"},
		{c.Has(CloseAfterReply), "c"},
		{c.Unix, "U"},
		{c.Has(ReadOnly), "r"},
		{c.Has(NoEvict), "e"},
		{c.Has(NoTouch), "T"},
		{c.Has(Internal), "I"},
	} {
		if f.on {
			flags += f.name
		}
	}
	if flags == "" {
		flags = "N"
	}
	multi := -1
	if c.Has(InMulti) {
		multi = len(c.Queued)
	}
	cmd := "NULL"
	if c.LastCmd != nil {
		cmd = c.LastCmd.Name
	}
	m := r.Buffers(c)
	return fmt.Appendf(b, "id=%d addr=%s laddr=%s fd=%d name=%s age=%d idle=%d flags=%s db=0 sub=%d psub=%d ssub=%d multi=%d watch=%d"+
		" qbuf=%d qbuf-free=%d argv-mem=%d multi-mem=%d rbs=%d rbp=%d obl=%d oll=%d omem=%d tot-mem=%d events=%s cmd=%s user=%s redir=%d resp=%d"+
		" lib-name=%s lib-ver=%s io-thread=0 tot-net-in=%d tot-net-out=%d tot-cmds=%d\n",
		c.ID, c.Peer, c.Local, c.FD, c.Name, r.clock.Now.Sub(c.Created)/1000, r.clock.Now.Sub(c.LastActive)/1000, flags,
		len(c.Channels), len(c.Patterns), len(c.ShardChannels), multi, len(c.Watched),
		m.Query, m.QueryFree, m.Args, m.Multi, m.Reply, m.ReplyPeak, m.InReply, m.Blocks, m.BlockBytes, m.Total, m.events(), cmd, c.User.Name, c.RedirectID(), c.Proto, c.LibName, c.LibVersion, c.BytesIn, c.BytesOut, c.Commands)
}

// Describe returns a client's line of CLIENT LIST without its line break, for logs.
func (r *Registry) Describe(c *Conn) string {
	return strings.TrimSuffix(string(r.AppendInfo(nil, c)), "\n")
}
