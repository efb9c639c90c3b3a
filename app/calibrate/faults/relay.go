package faults

import (
	"regexp"

	"github.com/slotdiff/slotdiff/harness/peer/liar"
)

// RelayFault is a fault that a relay injects into a server's traffic. It needs no source code, so it works with any server.
type RelayFault struct {
	Fault
	// Told is the change that the relay makes.
	Told liar.Fault
}

// RelayFaults returns all of them, by scenario.
func RelayFaults() []RelayFault { return relayFaults }

// inReply returns a fault in the replies to commands that begin with command.
func inReply(name, doc, scenario string, state State, command, reply, with string) RelayFault {
	change := liar.Fault{Command: command, Reply: regexp.MustCompile(reply), With: with}
	return RelayFault{Fault{Name: name, Doc: doc, Scenario: scenario, State: state}, change}
}

// inPacket returns a fault in the header of packets of a type.
func inPacket(name, doc, scenario string, state State, packet string, set ...string) RelayFault {
	return RelayFault{Fault{Name: name, Doc: doc, Scenario: scenario, State: state}, liar.Fault{Packet: packet, Set: set}}
}

var relayFaults = []RelayFault{
	inReply("keyslot-is-zero", "CLUSTER KEYSLOT answers 0.", "E001", S2, "CLUSTER KEYSLOT", `^:\d+`, `:0`),
	inReply("unknown-subcommand-is-ok", "An unknown CLUSTER subcommand is answered with OK.", "E001",
		S1, "CLUSTER", `^-ERR unknown subcommand[^\r]*`, `+OK`),
	inReply("myself-is-missing", "CLUSTER NODES does not say which node answers.", "E001", S2, "CLUSTER NODES", `myself,`, ``),
	inReply("slaves-are-replicas", "CLUSTER NODES prints replica instead of slave.", "E001", S1, "CLUSTER NODES", ` slave`, ` replica`),
	inReply("no-keys-in-any-slot", "COUNTKEYSINSLOT answers 0.", "E001", S1, "CLUSTER COUNTKEYSINSLOT", `^:\d+`, `:0`),

	inReply("crossslot-is-null", "A command whose keys are in several slots is answered with NULL.",
		"E002", S2, "", `^-CROSSSLOT [^\r]*`, `$$-1`),
	inReply("getkeys-finds-none", "COMMAND GETKEYS finds no keys.", "E002", S1, "COMMAND GETKEYS", `(?s)^\*[1-9].*`, "*0\r\n"),

	inReply("moved-is-ask", "MOVED is sent as ASK.", "E003", S2, "", `^-MOVED`, `-ASK`),
	inReply("ask-is-moved", "ASK is sent as MOVED.", "E003", S2, "", `^-ASK`, `-MOVED`),
	inReply("tryagain-is-clusterdown", "TRYAGAIN is sent as CLUSTERDOWN.", "E003", S1, "", `^-TRYAGAIN`, `-CLUSTERDOWN`),
	inReply("redirect-has-no-slot", "MOVED does not name the slot.", "E003", S2, "", `^-MOVED \d+`, `-MOVED`),
	inReply("unbound-is-null", "A command on an unassigned slot is answered with NULL.", "E003",
		S2, "", `^-CLUSTERDOWN Hash slot not served`, `$$-1`),

	inReply("asking-is-unknown", "ASKING is an unknown command.", "E004", S1, "ASKING", `^\+OK`,
		`-ERR unknown command 'ASKING', with args beginning with: `),
	inReply("readonly-is-unknown", "READONLY is an unknown command.", "E004", S1, "READONLY", `^\+OK`,
		`-ERR unknown command 'READONLY', with args beginning with: `),

	inReply("unblocked-with-null", "A client that is blocked on a slot that has moved is answered with NULL.",
		"E005", S2, "BLPOP", `^-MOVED [^\r]*`, `*-1`),

	inReply("open-slots-are-closed", "CLUSTER NODES does not show slots that are migrating or importing.",
		"E006", S2, "CLUSTER NODES", ` \[\d+-[<>]-[0-9a-f]+\]`, ``),

	inReply("always-up", "CLUSTER INFO says that the cluster is up.", "E008", S2, "CLUSTER INFO", `cluster_state:fail`, `cluster_state:ok`),
	inReply("size-is-zero", "CLUSTER INFO counts no masters.", "E008", S1, "CLUSTER INFO", `cluster_size:\d+`, `cluster_size:0`),

	inReply("epoch-is-zero", "CLUSTER INFO reports the node's epoch as 0.", "E007", S1,
		"CLUSTER INFO", `cluster_my_epoch:\d+`, `cluster_my_epoch:0`),

	inReply("every-migration-ends-well", "CLUSTER MIGRATION STATUS calls every task completed.", "E030", S2, "CLUSTER MIGRATION STATUS",
		`\$\d+\r\n(failed|canceled)\r\n`, "$$9\r\ncompleted\r\n"),

	inReply("nobody-has-slots", "CLUSTER SLOTS is empty.", "E013", S2, "CLUSTER SLOTS", `(?s)^\*[1-9].*`, "*0\r\n"),
	inReply("health-is-unknown", "CLUSTER SHARDS calls every node online.", "E013", S1,
		"CLUSTER SHARDS", `\$4\r\nfail|\$7\r\nloading`, "$$6\r\nonline"),

	inReply("nobody-is-suspected", "CLUSTER NODES leaves out the fail? flag.", "E020", S1, "CLUSTER NODES", `,fail\?`, ``),
	inReply("anybody-is-forgotten", "CLUSTER FORGET of an unknown node is answered with OK.", "E022",
		S1, "CLUSTER FORGET", `^-ERR Unknown node[^\r]*`, `+OK`),
	inReply("replicaof-is-taken", "REPLICAOF is answered with OK.", "E023", S2, "REPLICAOF", `^-ERR [^\r]*`, `+OK`),

	inReply("aborted-is-empty", "A transaction that was refused is answered with an empty array.",
		"E024", S2, "EXEC", `^-EXECABORT [^\r]*`, `*0`),

	inReply("values-are-not-dumped", "DUMP answers NULL.", "E025", S2, "DUMP", `(?s)^\$\d.*`, "$$-1\r\n"),
	inReply("no-keys-at-all", "DBSIZE answers 0.", "E026", S2, "DBSIZE", `^:\d+`, `:0`),

	inPacket("no-current-epoch", "Packets have the current epoch 0.", "E007", S2, "", "currentEpoch=0"),
	inPacket("no-config-epoch", "Packets have the config epoch 0.", "E007", S2, "", "configEpoch=0"),
	inPacket("no-slots", "Packets claim no slots.", "E008", S2, "", "slots=-"),
	inPacket("all-slots", "Packets claim all slots.", "E008", S2, "", "slots=0-16383"),
	inPacket("always-fine", "Packets say that the cluster is up.", "E008", S1, "", "state=ok"),
	inPacket("another-version", "Packets have the version 2.", "E009", S2, "", "ver=2"),
	inPacket("another-signature", "Packets have a wrong signature.", "E009", S2, "", "sig=00000000"),
	inPacket("vote-of-epoch-zero", "Votes have the current epoch 0.", "E010", S2, "FAILOVER_AUTH_ACK", "currentEpoch=0"),
	inPacket("request-without-slots", "A request for votes names no slots.", "E010", S2, "FAILOVER_AUTH_REQUEST", "slots=-"),
	inPacket("no-message-flags", "Packets have no message flags.", "E015", S1, "", "mflags=000000"),
	inPacket("no-bus-port", "Packets name no bus port.", "E015", S2, "", "cport=0"),
	inPacket("everybody-is-a-master", "Packets have the flags of a master.", "E015", S2, "", "flags=master,myself"),
	inPacket("no-master", "Packets of a replica name no master.", "E015", S2, "", "replicaof=-"),
	inPacket("fail-of-nobody", "FAIL has no sender.", "E016", S2, "FAIL", "sender=-"),
	inPacket("message-of-nobody", "PUBLISH has no sender.", "E017", S2, "PUBLISH", "sender=-"),
	inPacket("offset-is-zero", "Packets have the offset 0.", "E019", S2, "", "offset=0"),
}
