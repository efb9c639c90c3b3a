package gate_test

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/catalog"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/witness"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
)

func builtIn(t *testing.T, name string) []*scenario.Case {
	t.Helper()
	cases, _, err := catalog.Select([]string{name}, scenario.MixesListed)
	if err != nil {
		t.Fatal(err)
	}
	return cases
}

// usesShardChannels crashes Redis 8.0 if its nodes.conf has no shard ids.
const usesShardChannels = "publish/unsubscribing_from_what_is_absent"

// relabeled is a server that shows another version.
type relabeled struct {
	oracle.Driver
	version string
}

func (d relabeled) Identity() oracle.Identity {
	id := d.Driver.Identity()
	id.Version = d.version
	return id
}

// The form of nodes.conf follows from what a server writes, whatever its version says. Redis 7.0 would show a shard id as a host name.
func TestSetUpTriggersNoUnrelatedCrash(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	for series, name := range map[string]string{"8.0": usesShardChannels, "7.0": "admin/forget_is_saved"} {
		t.Run(series, func(t *testing.T) {
			t.Parallel()
			server := relabeled{oracletest.Server(t, "redis", series), "8.2.6"}
			c, cfg := builtIn(t, name)[0], runner.Config{Oracle: server, Target: server, Seed: 1, Mode: verdict.Strict}
			native := runner.Run(t.Context(), c, cfg)
			if native.Verdict != verdict.Pass {
				t.Errorf("%s (%s), want a pass", native.Verdict, native.Cause)
			}
			written := runner.Run(t.Context(), c.AsWritten(), cfg)
			if series == "8.0" && written.Verdict != verdict.OracleFault || series == "7.0" && written.OutputDigest != native.OutputDigest {
				t.Errorf("as written: %s (%s), want a crash of 8.0, and the same answers of 7.0", written.Verdict, written.Cause)
			}
		})
	}
}

// configured is a server with one more directive.
type configured struct {
	oracle.Driver
	directive [2]string
}

func (d configured) Start(ctx context.Context, spec oracle.NodeSpec) (oracle.Node, error) {
	spec.Directives = append(slices.Clone(spec.Directives), d.directive)
	return d.Driver.Start(ctx, spec)
}

// No mark in the answers of Valkey hides the stable steps of a case.
func TestRefusedPauseFailsAgainstValkeysAnswers(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	target := configured{oracletest.Redis(t), [2]string{"user", "default on nopass ~* &* +@all -client|pause"}}
	for _, name := range []string{"valkey-8.1", "valkey-9.1"} {
		set, err := witness.Open(name)
		if err != nil {
			t.Fatal(err)
		}
		res := runner.Run(t.Context(), set.Lay(builtIn(t, "client/pause_write")[0]), runner.Config{Target: target, Seed: 1, Mode: verdict.Strict})
		if res.Verdict != verdict.Fail || !strings.Contains(res.Cause, "NOPERM") {
			t.Errorf("%s: %s (%s), want a failure for NOPERM", name, res.Verdict, res.Cause)
		}
	}
}
