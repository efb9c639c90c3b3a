package command

import (
	"errors"
	"strconv"

	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
	"github.com/slotdiff/slotdiff/node/store"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// Transfer is the request that MIGRATE sends to the target.
type Transfer struct {
	Host, Port string
	Timeout    int64  // the limit for each step, in milliseconds
	DB         int64  // it is selected first if the connection uses another one
	Auth       []byte // an AUTH command, or nil
	Commands   []byte
	Replies    int // how many reply lines Commands cause
}

// TransferError is Redis's error text for a failed [Transfer].
type TransferError string

func (e TransferError) Error() string { return string(e) }

// The errors of a [Transfer].
const (
	ErrTransferConnect TransferError = "IOERR error or timeout connecting to the client"
	ErrTransferWrite   TransferError = "IOERR error or timeout writing to target instance"
	ErrTransferRead    TransferError = "IOERR error or timeout reading to target instance"
)

// migrateArgs are the parsed arguments of MIGRATE.
type migrateArgs struct {
	to            Transfer
	keys          [][]byte
	copy, replace bool
}

// parseMigrate parses the arguments of MIGRATE, or replies with an error.
func parseMigrate(c *client.Conn) (m migrateArgs, ok bool) {
	argv := c.Argv
	m.keys = argv[3:4]
options:
	for i := 6; i < len(argv); i++ {
		more := len(argv) - 1 - i
		switch table.Option(argv[i]) {
		case "copy":
			m.copy = true
		case "replace":
			m.replace = true
		case "auth":
			if more < 1 {
				c.SyntaxError()
				return m, false
			}
			i++
			m.to.Auth = resp.AppendCommand(nil, []byte("AUTH"), argv[i])
		case "auth2":
			if more < 2 {
				c.SyntaxError()
				return m, false
			}
			i += 2
			m.to.Auth = resp.AppendCommand(nil, []byte("AUTH"), argv[i-1], argv[i])
		case "keys":
			if len(argv[3]) != 0 {
				c.Err("ERR When using MIGRATE KEYS option, the key argument must be set to the empty string")
				return m, false
			}
			m.keys = argv[i+1:]
			break options
		default:
			c.SyntaxError()
			return m, false
		}
	}
	if m.to.Timeout, ok = c.IntArg(argv[5]); !ok {
		return m, false
	}
	if m.to.Timeout <= 0 {
		m.to.Timeout = 1000
	}
	m.to.DB, ok = c.IntArg(argv[4])
	m.to.Host, m.to.Port = cstr.String(argv[1]), cstr.String(argv[2])
	return m, ok
}

// migrate mirrors cluster.c:migrateCommand. As in Redis, it blocks the node, so no client sees a key on both nodes or on neither.
func migrate(e *Engine, c *client.Conn) {
	m, ok := parseMigrate(c)
	if !ok {
		return
	}
	var there []*store.Object
	var names [][]byte
	for _, k := range m.keys {
		if o := e.DB.Lookup(k, e.clock.Now.Ms()); o != nil {
			there, names = append(there, o), append(names, k)
		}
	}
	if len(there) == 0 {
		c.Status("NOKEY")
		return
	}
	word := []byte("RESTORE-ASKING")
	if e.env.Standalone {
		word = []byte("RESTORE")
	}
	for i, o := range there {
		ttl := int64(0)
		if o.Expire() != 0 {
			ttl = max(o.Expire()-e.clock.Now.Ms(), 1)
		}
		args := [][]byte{word, names[i], strconv.AppendInt(nil, ttl, 10), e.keys.Encoder().AppendDump(nil, o)}
		if m.replace {
			args = append(args, []byte("REPLACE"))
		}
		m.to.Commands = resp.AppendCommand(m.to.Commands, args...)
	}
	m.to.Replies = len(there)
	replies, err := e.host.Transfer(&m.to)
	refusal := ""
	var gone [][]byte
	for i, r := range replies {
		if r[0] == '-' {
			if refusal == "" {
				refusal = r[1:]
			}
		} else if !m.copy {
			e.DB.Delete(names[i])
			e.keys.Deleted(names[i])
			gone = append(gone, names[i])
		}
	}
	if len(gone) > 0 {
		e.propagation.Replace("DEL", gone...)
	}
	fault, isFault := errors.AsType[TransferError](err)
	switch {
	case refusal != "":
		c.Err("ERR Target instance replied with error: " + refusal)
	case isFault:
		c.Err(string(fault))
	case err != nil:
		panic(err) // Transfer has no other errors
	default:
		c.OK()
	}
}
