package feature

import (
	"context"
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

// askAboutDialect finds out whether a node that speaks Valkey's dialect has its atomic migration too, and one that speaks Redis's its secret.
func (p *prober) askAboutDialect(ctx context.Context) {
	if p.found.Dialect == bus.Valkey {
		_, refusal := p.try(ctx, "CLUSTER", "GETSLOTMIGRATIONS")
		p.found.MigratesSlots = refusal == ""
	} else if !p.found.Lacks.Has(Bus) {
		_, refusal := p.try(ctx, "AUTH", "internal connection", "wrong")
		p.found.HasSecret = strings.Contains(refusal, "internal password")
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

// IsBundled reports whether a server is the bundled node, however it was started. INFO identifies it.
func IsBundled(id oracle.Identity) bool {
	const name = "slotnode"
	return id.How == oracle.Bundled || id.Product == name || id.BuildID == name
}
