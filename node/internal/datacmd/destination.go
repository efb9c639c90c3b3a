package datacmd

import (
	"bytes"
	"slices"

	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
)

// checkedDestination reports whether the key of a STORE option, which may be nil, is one that routing and ACLs have seen. If not, it replies
// with an error. With STORE given twice, Redis checks one key and writes another. What a master or a file has accepted is always applied.
func checkedDestination(c *client.Conn, key []byte) bool {
	if key == nil || c.MustObey() || slices.ContainsFunc(c.Cmd.Keys(c.Argv, nil), func(k table.Key) bool { return bytes.Equal(c.Argv[k.Pos], key) }) {
		return true
	}
	c.Err("ERR the destination key is ambiguous: give STORE or STOREDIST only once")
	return false
}
