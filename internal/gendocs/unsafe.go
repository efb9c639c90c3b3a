package main

import (
	"bytes"
	"fmt"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/quirks"
	"github.com/slotdiff/slotdiff/harness/scenario"
)

// unsafePackets writes fixtures/oracle_quirks.txt as tables, one for each effect, the worst first.
func unsafePackets(b *bytes.Buffer) error {
	list, err := quirks.Load()
	if err != nil {
		return err
	}
	fmt.Fprintf(b, `# Packets that break Redis 8.6

%d cluster-bus packets crash, hang or corrupt Redis 8.6.3. Sending them takes only a connection to the bus port: a node trusts
the id in a packet's header, so anyone can impersonate a known node. Those that involve a replica also need a command or a
failover. The bundled node survives all of them, and the last column shows what it does in hardened mode. In strict mode it
fails closed, except that it accepts an epoch overflow or a cycle of replicas as Redis does; see [modes.md](modes.md).

Each packet has a self-contained case. To run one:

`+"```\nslotdiff run fixtures/findings/link_freed_by_gossip.case\n```"+`

The verdict is `+"`oracle-fault`"+`, and the report shows the crash or the broken line; `+"`last_epoch` and `roleless_replica`"+` show how the two
servers differ instead. These cases are not part of the suite, since they break the reference server, and the fuzzers do not
send their packets.

In the tables, $a is the receiver, $p a master that it knows, $q a replica of $p and $u an unknown node. Packets use the syntax of a
puppet's `+"`send`"+`, see [verbs.md](verbs.md). A PING, PONG or MEET has the same effect if its extensions are malformed in a
way that Redis does not check: truncated, sent without the flag, or with an unterminated string.
`, len(list.All()))
	for _, effect := range []struct{ name, title string }{
		{"crash", "Crashes"}, {"hang", "Hangs"}, {"corrupt", "Corrupted state"},
	} {
		fmt.Fprintf(b, "\n## %s\n\n| case | packet | what happens | a safe node |\n|---|---|---|---|\n", effect.title)
		for _, q := range list.All() {
			if q.Effect == effect.name {
				file := strings.ReplaceAll(q.Name, "-", "_") + scenario.Ext
				fmt.Fprintf(b, "| [%s](../fixtures/findings/%s) | `%s` | %s | %s |\n", q.Name, file, cell(q.Pattern), cell(q.Seen), cell(q.Safe))
			}
		}
	}
	return nil
}
