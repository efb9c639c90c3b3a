package runner

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/plan"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// dialectOf returns the dialect of the bus that a driver's servers speak.
func (cfg attempt) dialectOf(d oracle.Driver) bus.Dialect {
	if cfg.Probed == nil || cfg.Target == nil {
		return feature.DialectOf(d.Identity())
	}
	return feature.ReferenceDialect(d.Identity(), cfg.Target.Identity(), cfg.Probed.Dialect)
}

// dialectClash is the cause of every mixed case whose two servers cannot share a cluster.
var dialectClash = causekey.Lacking("the oracle's dialect of the bus")

// clash returns why the reference and the target cannot share the cluster of a mixed case, or "". Since 8.0 Redis sends its internal secret in the
// extension in which Valkey sends an address, so each takes random bytes from the other.
func (r *run) clash() string {
	if r.cfg.Probed == nil || len(r.setUp) < 2 || r.setUp[0].Dialect == r.setUp[1].Dialect || !r.traits.Mixed {
		return ""
	}
	redis, valkey := r.setUp[0], r.setUp[1]
	if redis.Dialect == bus.Valkey {
		redis, valkey = valkey, redis
	}
	id := redis.Driver.Identity()
	claimed := oracle.Identity{Version: cmp.Or(id.RedisVersion, id.Version)}
	if kind := r.cfg.referenceKind(); kind == refkind.OtherBuild && !redis.Server.HasSecret || kind != refkind.OtherBuild && !claimed.AtLeast(8, 0) {
		return ""
	}
	return fmt.Sprintf("%s reads the internal secret of %s as an address for clients, so they cannot share a cluster",
		valkey.Driver.Identity().Short(), id.Short())
}

// HasBehaviorOf reports whether the probe has found that the target has the behavior that a case for Valkey is about. The target can then be compared
// with the case's expected blocks, whatever the reference is.
func (p *Probed) HasBehaviorOf(c *scenario.Case, target oracle.Identity) bool {
	switch {
	case p == nil || p.Dialect != bus.Valkey || !plan.ForValkey(c):
		return false
	case target.Product == bus.Valkey.String() && !HasBehaviorOf(c, target):
		return false // this version of Valkey predates the behavior
	}
	return p.MigratesSlots || !slices.ContainsFunc(verb.Read(c), func(st *verb.Reading) bool {
		op, ok := st.Op.(*verb.Command)
		if !ok || len(op.Words) < 2 {
			return false
		}
		first, second := op.Words[0].String(), op.Words[1].String()
		return feature.IsMigrateSlots(first, second) || feature.OfCommand(first, second).Has(feature.AtomicMigration)
	})
}

// byRecording reports whether a case is compared with its expected blocks although there is a live reference. That happens if the target has the
// behavior that the case is about, and the reference does not.
func (cfg attempt) byRecording(c *scenario.Case) bool {
	return cfg.Oracle != nil && cfg.Target != nil && cfg.referenceKind() != refkind.OtherBuild && !HasBehaviorOf(c, cfg.Oracle.Identity()) &&
		cfg.Probed.HasBehaviorOf(c, cfg.Target.Identity())
}
