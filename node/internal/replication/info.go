package replication

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/clock"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
	"github.com/slotdiff/slotdiff/node/repl"
)

// role mirrors replication.c:roleCommand.
func role(d *Downstream, c *client.Conn) {
	if m := d.upstream.Following(); m != nil {
		c.Array(5)
		c.Text("slave")
		c.Text(m.Host)
		c.Int(int64(m.Port))
		c.Text(max(d.upstream.Link.State(), repl.Connect).String())
		if d.upstream.LinkUp() {
			c.Int(d.Backlog.Offset)
		} else {
			c.Int(-1)
		}
		return
	}
	c.Array(3)
	c.Text("master")
	c.Int(d.Backlog.Offset)
	online := slices.DeleteFunc(slices.Clone(d.Replicas), func(r *client.Conn) bool { return r.Repl.State != client.Online })
	c.Array(len(online))
	for _, r := range online {
		ip, port := r.ReplicaAddr()
		c.Texts([]string{ip, strconv.Itoa(port), strconv.FormatInt(r.Repl.Acked, 10)})
	}
}

// Info adds the fields of INFO replication.
func (d *Downstream) Info(add func(string, any)) {
	if m := d.upstream.Following(); m != nil {
		d.upstream.info(m, add)
	} else {
		add("role", "master")
	}
	replicas := len(d.importers)
	for _, c := range d.Replicas {
		replicas += cstr.BoolInt(c.Repl.Main == nil)
	}
	add("connected_slaves", replicas)
	if d.Settings.MinReplicasToWrite > 0 && d.Settings.MinReplicasMaxLag > 0 {
		add("min_slaves_good_slaves", d.goodReplicas())
	}
	shown := 0
	for _, c := range d.Replicas {
		if c.Repl.Main != nil {
			continue // only the main connection is listed
		}
		ip, port := c.ReplicaAddr()
		lag := int64(0)
		if c.Repl.State == client.Online {
			lag = d.Clock.Mono.Sub(c.Repl.LastAck) / 1000
		}
		add("slave"+strconv.Itoa(shown), fmt.Sprintf("ip=%s,port=%d,state=%s,offset=%d,lag=%d,io-thread=0", ip, port, c.Repl.State, c.Repl.Acked, lag))
		shown++
	}
	add("master_failover_state", d.failoverState())
	h := d.Backlog
	first := int64(0)
	if h.Active() {
		first = h.Offset - int64(h.Len()) + 1
	}
	second := int64(-1)
	if h.OldUntil >= 0 {
		second = h.OldUntil + 1
	}
	add("master_replid", h.ID)
	add("master_replid2", h.OldID)
	add("master_repl_offset", d.Backlog.Offset)
	add("second_repl_offset", second)
	add("repl_backlog_active", cstr.BoolInt(h.Active()))
	add("repl_backlog_size", d.Settings.ReplBacklogSize)
	add("repl_backlog_first_byte_offset", first)
	add("repl_backlog_histlen", h.Len())
}

// info adds a replica's INFO fields about the link to its master.
func (u *Upstream) info(m *Addr, add func(string, any)) {
	f := u.Link
	seconds := func(since int64) int64 { return u.Clock.Mono.Sub(clock.Mono(since)) / 1000 }
	syncs := f.State() == repl.Sync
	add("role", "slave")
	add("master_host", m.Host)
	add("master_port", m.Port)
	if u.LinkUp() {
		add("master_link_status", "up")
		add("master_last_io_seconds_ago", seconds(f.Heard))
	} else {
		add("master_link_status", "down")
		add("master_last_io_seconds_ago", -1)
	}
	add("master_sync_in_progress", cstr.BoolInt(syncs))
	offset := u.downstream.Backlog.Offset
	if f.Uncached {
		offset = 1
	}
	add("slave_read_repl_offset", offset+u.Unread())
	add("slave_repl_offset", offset)
	add("replica_full_sync_buffer_size", f.Buffered())
	add("replica_full_sync_buffer_peak", f.Peak)
	add("master_current_sync_attempts", f.Attempts)
	add("master_total_sync_attempts", f.AllAttempts)
	if syncs {
		percent := 0.0
		if f.Size > 0 {
			percent = float64(f.Came) / float64(f.Size) * 100
		}
		add("master_sync_total_bytes", f.Size)
		add("master_sync_read_bytes", f.Came)
		add("master_sync_left_bytes", f.Size-f.Came)
		add("master_sync_perc", fmt.Sprintf("%.2f", percent))
		add("master_sync_last_io_seconds_ago", seconds(f.Heard))
	}
	down := f.Down / 1000
	switch {
	case u.LinkUp():
		add("master_link_up_since_seconds", seconds(f.UpSince))
		add("master_client_io_thread", 0)
	case f.DownSince != 0:
		add("master_link_down_since_seconds", seconds(f.DownSince))
		down += seconds(f.DownSince)
	default:
		add("master_link_down_since_seconds", -1)
	}
	add("total_disconnect_time_sec", down)
	add("slave_priority", u.Settings.ReplicaPriority)
	add("slave_read_only", cstr.BoolInt(u.Settings.ReplicaReadOnly))
	add("replica_announced", cstr.BoolInt(u.Settings.ReplicaAnnounced))
}
