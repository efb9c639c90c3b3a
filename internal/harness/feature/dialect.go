package feature

import (
	"context"
	"io"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// DialectOf returns the dialect of the bus that a server's name and version imply. It is for servers that are not probed, as references
// are not.
func DialectOf(id oracle.Identity) bus.Dialect {
	if id.Product == bus.Valkey.String() && id.AtLeast(8, 0) {
		return bus.Valkey
	}
	return bus.Redis
}

// ReferenceDialect is [DialectOf] for the reference of a target whose dialect the probe found. That holds for other releases of the
// target's product too, such as a fork's last, unless their versions say otherwise.
func ReferenceDialect(reference, target oracle.Identity, found bus.Dialect) bus.Dialect {
	if reference.Product == target.Product && DialectOf(reference) == DialectOf(target) {
		return found
	}
	return DialectOf(reference)
}

// askMigrateSlots finds out whether a node that speaks Valkey's dialect has its atomic migration too.
func (p *prober) askMigrateSlots(ctx context.Context) {
	if p.found.Dialect == bus.Valkey {
		_, refusal := p.try(ctx, "CLUSTER", "GETSLOTMIGRATIONS")
		p.found.MigratesSlots = refusal == ""
	}
}

// IsMigrateSlots reports whether a command belongs to Valkey's atomic migration. second is its first argument.
func IsMigrateSlots(first, second string) bool {
	switch strings.ToUpper(first + " " + second) {
	case "CLUSTER MIGRATESLOTS", "CLUSTER GETSLOTMIGRATIONS", "CLUSTER CANCELSLOTMIGRATIONS":
		return true
	}
	return false
}

// longestAnswer bounds the PONG of a node that knows no other.
const longestAnswer = 1 << 16

// readUpTo extends b to n bytes, or by as many as come.
func readUpTo(r io.Reader, b []byte, n int) []byte {
	rest, _ := io.ReadAll(io.LimitReader(r, int64(n-len(b))))
	return append(b, rest...)
}

func hasSecret(frame []byte) bool {
	packet, err := new(bus.Decoder).Decode(frame)
	if err != nil {
		return false
	}
	pong, ok := packet.Body.(*bus.Ping)
	return ok && slices.ContainsFunc(pong.Exts, func(e bus.Extension) bool { return e.Type == bus.ExtSecret })
}
