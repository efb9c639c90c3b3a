package drive

import (
	"bytes"
	"io"
	"slices"

	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// The load of [trace.Load] is loadClients connections, each of which sends loadDepth PINGs at a time. Redis wakes its I/O threads by the
// number of clients with replies, and Valkey by the time that its main thread is busy.
const (
	loadClients = 8
	loadDepth   = 2000
)

// beginLoad keeps some nodes busy until [run.endLoad].
func (r *run) beginLoad(roles []trace.Role) {
	requests := bytes.Repeat(resp.AppendCommandStrings(nil, "PING"), loadDepth)
	for _, role := range slices.Repeat(roles, loadClients) {
		nc, err := client.Open(r.ctx, r.node(role).Addr(), r.patience)
		if err != nil { // the node is down
			continue
		}
		r.loading = append(r.loading, nc)
		go func() {
			for replies := make([]byte, loadDepth*len("+PONG\r\n")); err == nil; {
				if _, err = nc.Write(requests); err == nil {
					_, err = io.ReadFull(nc, replies)
				}
			}
		}()
	}
}

func (r *run) endLoad() {
	for _, nc := range r.loading {
		nc.Close()
	}
}
