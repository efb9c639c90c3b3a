package calibrate

import (
	"regexp"

	"github.com/slotdiff/slotdiff/harness/liar"
)

// Lie is a fault that a relay plants between the harness and a server: it needs no source, so any server can have it.
type Lie struct {
	Fault
	Told liar.Lie
}

// Lies is the registry of them, by scenario.
func Lies() []Lie { return lies }

// says is a lie about replies to commands that begin with some words.
func says(name, doc, scenario string, state State, command, reply, with string) Lie {
	return Lie{Fault{Name: name, Doc: doc, Scenario: scenario, State: state}, liar.Lie{Command: command, Reply: regexp.MustCompile(reply), With: with}}
}

// tells is a lie about packets of a type.
func tells(name, doc, scenario string, state State, packet string, set ...string) Lie {
	return Lie{Fault{Name: name, Doc: doc, Scenario: scenario, State: state}, liar.Lie{Packet: packet, Set: set}}
}

var lies = []Lie{
	says("keyslot-is-zero", "CLUSTER KEYSLOT answers 0.", "E001", S2, "CLUSTER KEYSLOT", `^:\d+`, `:0`),
	says("unknown-subcommand-is-ok", "An unknown CLUSTER subcommand is answered with OK.", "E001", S1, "CLUSTER", `^-ERR unknown subcommand[^\r]*`, `+OK`),
	says("myself-is-missing", "CLUSTER NODES does not say which node answers.", "E001", S2, "CLUSTER NODES", `myself,`, ``),
	says("slaves-are-replicas", "CLUSTER NODES calls replicas so.", "E001", S1, "CLUSTER NODES", ` slave`, ` replica`),
	says("no-keys-in-any-slot", "COUNTKEYSINSLOT answers 0.", "E001", S1, "CLUSTER COUNTKEYSINSLOT", `^:\d+`, `:0`),

	says("crossslot-is-null", "A command whose keys are in several slots is answered with NULL.", "E002", S2, "", `^-CROSSSLOT [^\r]*`, `$$-1`),
	says("getkeys-finds-none", "COMMAND GETKEYS finds no keys.", "E002", S1, "COMMAND GETKEYS", `(?s)^\*[1-9].*`, "*0\r\n"),

	says("moved-is-ask", "MOVED is told as ASK.", "E003", S2, "", `^-MOVED`, `-ASK`),
	says("ask-is-moved", "ASK is told as MOVED.", "E003", S2, "", `^-ASK`, `-MOVED`),
	says("tryagain-is-clusterdown", "TRYAGAIN is told as CLUSTERDOWN.", "E003", S1, "", `^-TRYAGAIN`, `-CLUSTERDOWN`),
	says("redirect-has-no-slot", "MOVED does not name the slot.", "E003", S2, "", `^-MOVED \d+`, `-MOVED`),
	says("unbound-is-null", "A slot of nobody is answered with NULL.", "E003", S2, "", `^-CLUSTERDOWN Hash slot not served`, `$$-1`),

	says("asking-is-unknown", "ASKING is an unknown command.", "E004", S1, "ASKING", `^\+OK`, `-ERR unknown command 'ASKING', with args beginning with: `),
	says("readonly-is-unknown", "READONLY is an unknown command.", "E004", S1, "READONLY", `^\+OK`, `-ERR unknown command 'READONLY', with args beginning with: `),

	says("unblocked-with-null", "A client that waited in a slot that has moved is answered with NULL.", "E005", S2, "BLPOP", `^-MOVED [^\r]*`, `*-1`),

	says("open-slots-are-closed", "CLUSTER NODES does not show slots that are migrating or importing.", "E006", S2, "CLUSTER NODES", ` \[\d+-[<>]-[0-9a-f]+\]`, ``),

	says("always-up", "CLUSTER INFO says that the cluster is up.", "E008", S2, "CLUSTER INFO", `cluster_state:fail`, `cluster_state:ok`),
	says("size-is-zero", "CLUSTER INFO counts no masters.", "E008", S1, "CLUSTER INFO", `cluster_size:\d+`, `cluster_size:0`),

	says("epoch-is-zero", "CLUSTER INFO does not know the epoch.", "E007", S1, "CLUSTER INFO", `cluster_my_epoch:\d+`, `cluster_my_epoch:0`),

	says("every-migration-ends-well", "CLUSTER MIGRATION STATUS calls every task completed.", "E030", S2, "CLUSTER MIGRATION STATUS", `\$\d+\r\n(failed|canceled)\r\n`, "$$9\r\ncompleted\r\n"),

	says("nobody-has-slots", "CLUSTER SLOTS is empty.", "E013", S2, "CLUSTER SLOTS", `(?s)^\*[1-9].*`, "*0\r\n"),
	says("health-is-unknown", "CLUSTER SHARDS calls every node online.", "E013", S1, "CLUSTER SHARDS", `\$4\r\nfail|\$7\r\nloading`, "$$6\r\nonline"),

	says("nobody-is-suspected", "CLUSTER NODES does not show who is suspected.", "E020", S1, "CLUSTER NODES", `,fail\?`, ``),
	says("anybody-is-forgotten", "CLUSTER FORGET of an unknown node is answered with OK.", "E022", S1, "CLUSTER FORGET", `^-ERR Unknown node[^\r]*`, `+OK`),
	says("replicaof-is-taken", "REPLICAOF is answered with OK.", "E023", S2, "REPLICAOF", `^-ERR [^\r]*`, `+OK`),

	says("aborted-is-empty", "A transaction that was refused is answered with an empty array.", "E024", S2, "EXEC", `^-EXECABORT [^\r]*`, `*0`),

	says("values-are-not-dumped", "DUMP answers NULL.", "E025", S2, "DUMP", `(?s)^\$\d.*`, "$$-1\r\n"),
	says("no-keys-at-all", "DBSIZE answers 0.", "E026", S2, "DBSIZE", `^:\d+`, `:0`),

	tells("no-current-epoch", "Packets have the current epoch 0.", "E007", S2, "", "currentEpoch=0"),
	tells("no-config-epoch", "Packets have the config epoch 0.", "E007", S2, "", "configEpoch=0"),
	tells("no-slots", "Packets claim no slots.", "E008", S2, "", "slots=-"),
	tells("all-slots", "Packets claim all slots.", "E008", S2, "", "slots=0-16383"),
	tells("always-fine", "Packets say that the cluster is up.", "E008", S1, "", "state=ok"),
	tells("another-version", "Packets have the version 2.", "E009", S2, "", "ver=2"),
	tells("another-signature", "Packets have a wrong signature.", "E009", S2, "", "sig=00000000"),
	tells("vote-of-epoch-zero", "Votes have the current epoch 0.", "E010", S2, "FAILOVER_AUTH_ACK", "currentEpoch=0"),
	tells("request-without-slots", "A request for votes names no slots.", "E010", S2, "FAILOVER_AUTH_REQUEST", "slots=-"),
	tells("no-message-flags", "Packets have no message flags.", "E015", S1, "", "mflags=000000"),
	tells("no-bus-port", "Packets name no bus port.", "E015", S2, "", "cport=0"),
	tells("everybody-is-a-master", "Packets have the flags of a master.", "E015", S2, "", "flags=master,myself"),
	tells("no-master", "Packets of a replica name no master.", "E015", S2, "", "replicaof=-"),
	tells("fail-of-nobody", "FAIL has no sender.", "E016", S2, "FAIL", "sender=-"),
	tells("message-of-nobody", "PUBLISH has no sender.", "E017", S2, "PUBLISH", "sender=-"),
	tells("offset-is-zero", "Packets have the offset 0.", "E019", S2, "", "offset=0"),
}
