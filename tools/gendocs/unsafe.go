package main

import (
	"bytes"
	"fmt"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/hazard/quirks"
	"github.com/slotdiff/slotdiff/harness/bugs"
	"github.com/slotdiff/slotdiff/harness/scenario"
)

// unsafePackets writes fixtures/bugs.yaml as tables, one for each effect, the worst first.
func unsafePackets(b *bytes.Buffer) error {
	list, err := quirks.Load()
	if err != nil {
		return err
	}
	fmt.Fprintf(b, `# Packets that break Redis 8.6

%d cluster-bus packets crash, hang or corrupt Redis 8.6.3. Sending them takes only a connection to the bus port: a node trusts
the id in a packet's header, so anyone can impersonate a known node. Those that involve a replica also need a command or a
failover. The bundled node survives all of them, and the last column shows what it does in hardened mode. In strict mode it
fails closed, except that it accepts an epoch overflow or a cycle of replicas as Redis does; see [node.md](../reference/node.md#hardened-mode).

Each packet has a self-contained case, which is built into slotdiff. Of the default runs, only a [gate of two builds](../reference/runs.md#between-two-builds) sends them.

`+"```\nslotdiff run --profile unsafe --target \"cmd:./my-server\"\nslotdiff run unsafe/link_freed_by_gossip --target \"cmd:./my-server\"\n```"+`

They run on the target alone, which must survive, keep answering and restart from its own state. `+"`fuzz bus` and `fuzz garbage`"+` begin
with them too; a hold line of the [baseline](../reference/baseline.md#format) puts a known bug aside. Redis itself passes
`+"`last_epoch` and `roleless_replica`"+`, whose damage these checks do not see. Run as a file, such as
`+"`slotdiff run fixtures/findings/last_epoch.case`"+`, a case goes to both sides and shows the fault of the reference or the difference.

In the tables, $a is the receiver, $p a master that it knows, $q a replica of $p and $u an unknown node. Packets use the syntax of a
puppet's `+"`send`"+`, see [verbs.md](verbs.md). A PING, PONG or MEET has the same effect if its extensions are malformed in a
way that Redis does not check: truncated, sent without the flag, or with an unterminated string.
`, len(list.All()))
	for _, effect := range []struct{ name, title string }{
		{"crash", "Crashes"}, {"hang", "Hangs"}, {"corrupt", "Corrupted state"},
	} {
		fmt.Fprintf(b, "\n## %s\n\n| case | packet | what happens | a safe node | upstream |\n|---|---|---|---|---|\n", effect.title)
		for _, q := range list.All() {
			if q.Effect == effect.name {
				file := strings.ReplaceAll(q.Name, "-", "_") + scenario.Ext
				fmt.Fprintf(b, "| [%s](../../fixtures/findings/%s) | `%s` | %s | %s | %s |\n", q.Name, file, cell(q.Pattern), cell(q.Seen),
					cell(q.Safe), upstream(bugs.Named(q.Name)))
			}
		}
	}
	return nil
}
