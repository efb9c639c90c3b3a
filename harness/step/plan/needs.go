package plan

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/packetmatrix"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/oracle"
)

// Capabilities returns what a case requires of a driver, which starts the servers: the capabilities in its header and those that its steps imply.
func Capabilities(c *verb.Case) (oracle.Capabilities, error) {
	if c.Declared.Err != nil {
		return 0, c.Declared.Err
	}
	needs, nodes := c.Declared.Capabilities, 0
	for _, st := range c.Steps {
		if verb.Has[*verb.StartNode](st) {
			nodes++
		}
		needs |= stepCapabilities(st)
		if viewOf(st).OfFile() {
			needs |= oracle.CapFiles
		}
		if savesSettings(st) {
			needs |= oracle.CapFresh
		}
		if locksOut(st) {
			needs |= oracle.CapFresh
		}
		recorded := st.Step.Expect
		if usesFreePort(st) || slices.ContainsFunc(recorded, neverExtended.MatchString) || neverReplicated.MatchString(strings.Join(recorded, "\n")) {
			needs |= oracle.CapFresh
		}
	}
	if nodes > 1 {
		needs |= oracle.CapMany
	}
	return needs, nil
}

// stepCapabilities returns the capabilities that the verb of a step implies.
func stepCapabilities(st *verb.Reading) (needs oracle.Capabilities) {
	switch op := st.Op.(type) {
	case *verb.StartNode:
		if len(op.Directives) > 0 || op.FromOracle {
			needs |= oracle.CapConf
		}
		if len(op.Lines) > 0 {
			needs |= oracle.CapFiles
		}
	case *verb.Command:
		if st.Conn == "" && sends(st, "DEBUG") {
			needs = oracle.CapDebug
		}
	case *verb.Inject:
		if needs = oracle.CapFresh; op.Show == packetmatrix.Conf { // CLUSTER RESET would not clear the secret or the list of forgotten nodes
			needs |= oracle.CapFiles
		}
	case *verb.Partition:
		needs = oracle.CapConf
	case *verb.Disk:
		needs = oracle.CapFiles | oracle.CapFresh
	case *verb.Kill, *verb.Exits:
		needs = oracle.CapKill
	case *verb.Pause, *verb.Resume:
		needs = oracle.CapPause
	case *verb.Restart:
		needs = oracle.CapRestart
		if op.Other {
			needs |= oracle.CapFiles | oracle.CapConf | oracle.CapFresh
		}
	}
	return needs
}

// savesSettings reports whether a step overwrites a server's configuration or ACL file. On a server that was already running, the user owns both files.
func savesSettings(st *verb.Reading) bool {
	saving := []string{"CONFIG REWRITE", "ACL SAVE"}
	if row, isRow := st.Op.(*verb.Row); isRow {
		return row.Held == "" && slices.Contains(saving, row.Name)
	}
	return sends(st, saving...)
}

// lockingRule matches the ACL rules that may take ACL SETUSER away from a user.
var lockingRule = lazyre.New(`(?i)^(-@.*|-acl(\|.*)?|nocommands|reset)$`)

// locksOut reports whether a step takes from the default user the right to undo that step. Only a restart could then reset the server.
func locksOut(st *verb.Reading) bool {
	return slices.ContainsFunc(verb.Commands(st.Op), func(words []scenario.Word) bool {
		args := verb.Spell(words)
		return len(args) > 3 && verb.CommandName(words) == "ACL SETUSER" && args[2] == "default" && slices.ContainsFunc(args[3:], lockingRule.MatchString)
	})
}

// neverExtended matches the flags of a packet whose sender has never met a peer that supports extensions. Once Redis has met such a peer, it sets the
// flag for extensions until it exits; CLUSTER RESET does not clear the flag (cluster_legacy.c:clusterProcessPingExtensions).
var neverExtended = lazyre.New(`^  flags=master,myself state=`)

// neverReplicated matches the replication offset of a server that never had a replica. The offset is never reset to 0.
var neverReplicated = lazyre.New(`"replication-offset"\n *:0(?m:$)|_repl_offset:0(?m:$)`)
