package bugs

import (
	"bytes"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/oracle"
)

// detector is the predicate of a bug that is not in a packet. Any part may be missing.
type detector struct {
	// command reports whether one command can trigger the bug, and steps whether a case can. Neither works out slots or types, so they also
	// match some safe input. A fuzzer does not send what they match.
	command func(argv [][]byte) bool
	steps   func(steps []*scenario.Step) bool
	// cell is the same for the cells of the matrix, by their call and situation. It alone is enough for a bug that the bundled node shares.
	cell func(argv [][]byte, situation string) bool
	// unreplicated reports whether a command can have an effect that replicas miss. It matters only where a replica is read.
	unreplicated func(argv [][]byte) bool
	// simulated is set if the predicate needs the state of a node, so that a simulation of the input names the bug.
	simulated bool
	// shows matches the reference's wrong reply, or the key of its crash.
	shows *lazyre.Regexp
}

// detectors has the predicates by the names of their rows.
var detectors = map[string]detector{
	"replicate-with-slots":             {shows: lazyre.New(`numslots.*clusterSetMaster`)},
	"hsetex-field-twice":               {command: setsFieldTwice, shows: lazyre.New(`expireMeta\.trash`)},
	"hexpire-count-overflows":          {command: overflowsFieldCount},
	"auth-behind-unwritten-reply":      {steps: queues(`AUTH|HELLO .* AUTH`, ``)},
	"set-get-hash-ill-formed":          {command: getsWithMalformedDigest},
	"msetex-in-a-script":               {command: func(argv [][]byte) bool { return is(argv[0], "EVAL") && index(argv, "MSETEX") > 0 }},
	"msetex-is-not-routed":             {cell: func(argv [][]byte, _ string) bool { return is(argv[0], "MSETEX") }},
	"script-keeps-cross-slot-mark":     {cell: func(_ [][]byte, situation string) bool { return strings.HasPrefix(situation, "two-slots+script") }},
	"subcommand-by-full-name":          {command: func(argv [][]byte) bool { return bytes.ContainsRune(argv[0], '|') }},
	"pfmerge-without-sources":          {command: func(argv [][]byte) bool { return len(callOf(argv, "PFMERGE")) == 2 }},
	"lset-index-wraps":                 {command: wrapsListIndex},
	"offset-of-another-shard":          {steps: changesMaster},
	LateHandoffKeepsKeys:               {steps: inOrder(shortHandoff, `SYNCSLOTS SYNC|MIGRATION IMPORT`, `\bslots=|CLUSTER (SLOTS|NODES|SHARDS)|DBSIZE`)},
	"store-twice":                      {command: storesTwice},
	SortStaleErrno:                     {steps: sortsAfterRangeError, shows: lazyre.New(`^-ERR One or more scores can't be converted`)},
	"syncslots-retry-without-node-id":  {steps: retriesSync},
	"client-kill-in-a-transaction":     {steps: queues(`CLIENT KILL|ACL (DELUSER|SETUSER)`, `SSUBSCRIBE`)},
	"randomkey-in-a-transaction":       {steps: queues(`RANDOMKEY`, `PX|PEXPIRE|PSETEX`)},
	"watch-of-another-slot":            {steps: queues(`FLUSH(ALL|DB)`, `WATCH|XREADGROUP`)},
	"reply-on-main-channel":            {steps: repliesOnMainChannel},
	"full-socket-closes-link":          {steps: publishesBurst},
	"reply-in-stream":                  {steps: repliesInStream},
	"votes-are-used-again":             {steps: standsAgain},
	"overlapping-prefixes-reply-twice": {command: laterPrefixesOverlap},
	"bus-port-follows-client-port":     {steps: movesClientPortAlone},
	"acl-load-in-a-migration":          {steps: inOrder(`aclfile`, `MIGRATION IMPORT|AUTH "internal connection"`, `ACL LOAD`), shows: lazyre.New(`signal 11 in ACLLoadFromFile`)},
	"import-without-replicas":          {steps: inOrder(`min-(replicas|slaves)-to-write[ =][1-9]`, `MIGRATION IMPORT`)},
	"failover-during-a-script":         {steps: failsOverDuringScript},
	"sort-is-refused-at-load":          {steps: inOrder(logs, `SORT .*\b(GET|BY)\b.* STORE`, `ACL SETUSER default`, `DEBUG LOADAOF`)},
	"reload-hides-an-expiry":           {steps: inOrder(logs, `SET-ACTIVE-EXPIRE 0`, `DEBUG RELOAD`, loadsLog)},
	ResetKeepsAppendOnlyFile:           {steps: inOrder(logs, `CLUSTER REPLICATE`, `CLUSTER RESET`, loadsLog)},
	"slot-lost-during-a-pause":         {shows: lazyre.New(`isPausedActions`)},
	"continue-without-history":         {shows: lazyre.New(`signal 11 in .*replicaProcessPsyncReply`)},
	"setslot-in-a-transaction":         {shows: lazyre.New(`assertion multi\.c .*flag\.blocked`)},
	"import-into-a-slot-with-keys":     {shows: lazyre.New(`assertion kvstore\.c .*hashtableSize\(ht\)`)},
	"roleless-node-claims-slots":       {shows: lazyre.New(`assertion .*nodeIsPrimary\(sender\)`)},
	ShardsWithoutShardIDs:              {shows: lazyre.New(`assertion .*slot_info_pairs_count`)},
	"spublish-without-shard-ids":       {shows: lazyre.New(`assertion cluster_legacy\.c nodes(_for_slot)? != NULL`)},

	"deleted-user-becomes-default":    {steps: queues(`ACL (DELUSER|LOAD)`, `AUTH`)},
	"exec-ignores-lost-keys":          {steps: changesUserBeforeExec},
	"consumer-named-streams":          {command: hidesStreams},
	"broadcast-names-forbidden-keys":  {steps: both(inOrder(`TRACKING .*BCAST`), inOrder(`ACL (SETUSER|LOAD)|aclfile|\buser=`))},
	"subscription-outlives-its-user":  {steps: inOrder(`SUBSCRIBE `, `\bAUTH `, `ACL (DELUSER|SETUSER|LOAD)`)},
	"restore-expiry-overflows":        {command: overflowsRestoredTime},
	"bitfield-offset-wraps":           {command: wrapsBitOffset},
	"msetex-with-two-times-is-lost":   {steps: inOrder(logs, `MSETEX .* [EP]X .* [EP]X `, loadsLog), unreplicated: repeatsRelativeTime},
	"msetex-is-not-migrated":          {steps: inOrder(`MIGRATION IMPORT|SYNCSLOTS SYNC`, `\bMSETEX `)},
	"import-skips-a-failed-command":   {steps: importsDoubtfulCommand},
	"import-without-a-disk":           {steps: both(inOrder(` disk (full|unwritable)`), inOrder(`MIGRATION IMPORT`))},
	"reload-loses-to-a-save":          {steps: inOrder(`\bBGSAVE\b`, `DEBUG RELOAD`)},
	"shared-pending-entry":            {command: restoresSharedEntry},
	"sort-wakes-no-client":            {steps: inOrder(`send B(LPOP|RPOP|LMOVE|LMPOP|RPOPLPUSH) `, `SORT .* STORE `)},
	"line-end-in-a-shebang":           {command: quotesLineEndInShebang},
	"announce-ip-refuses-a-host-name": {steps: announcesName},
	"bus-cannot-be-protected":         {command: namesBusProtection},
	"set-takes-two-conditions":        {cell: setsUnderTwoConditions},
	"xdelex-keeps-a-missing-entry":    {cell: func(argv [][]byte, _ string) bool { return is(argv[0], "XDELEX") && index(argv, "ACKED") > 0 }},

	EmptyConsumerIsNotReplicated:        {unreplicated: func(argv [][]byte) bool { return is(argv[0], "XREADGROUP", "XCLAIM", "XAUTOCLAIM") }},
	"redelivery-is-not-replicated":      {unreplicated: readsPending},
	"sort-ties-differ-on-a-replica":     {unreplicated: storesTies},
	"acked-trim-is-not-replicated":      {unreplicated: trimsWithinANode},
	"delref-is-not-replicated":          {unreplicated: func(argv [][]byte) bool { return is(argv[0], "XDELEX") && index(argv, "DELREF") > 0 }},
	"failed-bitfield-is-not-replicated": {unreplicated: func(argv [][]byte) bool { return is(argv[0], "BITFIELD") && index(argv, "FAIL") > 0 }},

	// A check of a running cluster names these itself.
	VoteBeforeSave: {}, FailsANodeAlone: {},
	// fuzz/hazard/avoided recognizes the inputs of these.
	EpochOfAnotherNode: {simulated: true}, ReplicaKeepsOldAddress: {simulated: true}, LostAddressStaysLost: {simulated: true},
	ConfigEpochDecreases: {simulated: true}, LateVoteCounts: {simulated: true}, WinnerVotesAgain: {simulated: true},
	ReplicaOfAReplica: {simulated: true}, StalePacketDemotesAMaster: {simulated: true},

	"reset-is-replayed":       {shows: lazyre.New(`^a node fails on cluster\|reset from its append-only file`)},
	"slot-import-is-replayed": {shows: lazyre.New(`^a node fails on cluster\|syncslots from its append-only file`)},
	"replica-refuses-setslot": {shows: lazyre.New(`^a node fails on cluster\|setslot from its master`)},
}

// SortStaleErrno names the bug for which streams of commands reset errno before each SORT.
const SortStaleErrno = "sort-stale-errno"

// ShardsWithoutShardIDs names the bug for which a snapshot may leave out CLUSTER SHARDS.
const ShardsWithoutShardIDs = "shards-without-shard-ids"

// The bugs that a violation in a running cluster may resemble.
const (
	ConfigEpochDecreases     = "config-epoch-decreases"
	ReplicaOfAReplica        = "replica-of-a-replica"
	LateHandoffKeepsKeys     = "late-handoff-keeps-keys"
	ResetKeepsAppendOnlyFile = "reset-keeps-append-only-file"
	VoteBeforeSave           = "vote-before-save"
	FailsANodeAlone          = "fails-a-node-alone"
	EpochOfAnotherNode       = "epoch-of-another-node"
	ReplicaKeepsOldAddress   = "replica-keeps-old-address"
	LostAddressStaysLost     = "lost-address-stays-lost"
)

// The bugs of elections and failovers that a simulation names.
const (
	StalePacketDemotesAMaster = "stale-packet-demotes-a-master"
	LateVoteCounts            = "late-vote-counts"
	WinnerVotesAgain          = "winner-votes-again"
)

// IsSimulated reports whether it takes a simulation to recognize the inputs of the bug with a name.
func IsSimulated(name string) bool { return detectors[name].simulated }

// Detectors are the predicates of the bugs that one server has. Each method returns the name of a bug, or "".
type Detectors []namedDetector

type namedDetector struct {
	name string
	detector
}

// Detect returns the detectors for a server.
func Detect(id oracle.Identity) (out Detectors) {
	for _, b := range Of(id) {
		if d, ok := detectors[b.Name]; ok {
			out = append(out, namedDetector{b.Name, d})
		}
	}
	return out
}

// Naming returns detectors that only name what they see, and hold no input back. The exception is [SortStaleErrno]: its answer depends on
// where a read ends, so asking the server does not settle it.
func (ds Detectors) Naming() Detectors {
	out := slices.Clone(ds)
	for i := range out {
		if out[i].name != SortStaleErrno {
			out[i].command, out[i].steps, out[i].unreplicated, out[i].simulated = nil, nil, nil, false
		}
	}
	return out
}

func (ds Detectors) first(matches func(d *namedDetector) bool) string {
	for i := range ds {
		if matches(&ds[i]) {
			return ds[i].name
		}
	}
	return ""
}

// Has reports whether the server has the bug with a name.
func (ds Detectors) Has(name string) bool {
	return ds.first(func(d *namedDetector) bool { return d.name == name }) != ""
}

// HoldsSimulated reports whether an input is held back if its simulation meets the bug with a name.
func (ds Detectors) HoldsSimulated(name string) bool {
	return ds.first(func(d *namedDetector) bool { return d.name == name && d.simulated }) != ""
}

// Command returns the bug that a command can trigger.
func (ds Detectors) Command(argv [][]byte) string {
	return ds.first(func(d *namedDetector) bool { return len(argv) > 0 && d.command != nil && d.command(argv) })
}

// Cell returns the bug that a call can trigger in a situation of the matrix.
func (ds Detectors) Cell(argv [][]byte, situation string) string {
	return ds.first(func(d *namedDetector) bool { return len(argv) > 0 && d.cell != nil && d.cell(argv, situation) })
}

// Case returns the bug that the commands of a case can trigger.
func (ds Detectors) Case(c *scenario.Case) string {
	steps := c.StepList()
	for _, st := range steps {
		if name := ds.Command(Argv(st)); name != "" {
			return name
		}
	}
	return ds.first(func(d *namedDetector) bool { return d.steps != nil && d.steps(steps) })
}

// Argv returns the words of a step as the predicates of commands take them.
func Argv(st *scenario.Step) (argv [][]byte) {
	for _, w := range st.Words {
		if text, _ := w.Literal(); len(argv) > 0 || text != "send" {
			argv = append(argv, []byte(text))
		}
	}
	return argv
}

// Shown returns the bug that a reply or the key of a crash shows.
func (ds Detectors) Shown(text string) string {
	return ds.first(func(d *namedDetector) bool { return d.shows != nil && d.shows.MatchString(text) })
}

// is compares an argument with a keyword as Redis does, up to a NUL.
func is(arg []byte, words ...string) bool {
	arg, _, _ = bytes.Cut(arg, []byte{0})
	return slices.ContainsFunc(words, func(w string) bool { return bytes.EqualFold(arg, []byte(w)) })
}

func index(argv [][]byte, words ...string) int {
	return slices.IndexFunc(argv, func(a []byte) bool { return is(a, words...) })
}

// overflowsFieldCount reports whether HEXPIRE or a relative has a count that fits an int, but not together with the position of the fields.
func overflowsFieldCount(argv [][]byte) bool {
	if !is(argv[0], "HEXPIRE", "HPEXPIRE", "HEXPIREAT", "HPEXPIREAT") {
		return false
	}
	for i := 1; i < len(argv); i++ {
		if count, err := strconv.ParseInt(string(argv[i]), 10, 32); err == nil && is(argv[i-1], "FIELDS") && count+int64(i)+1 > math.MaxInt32 {
			return true
		}
	}
	return false
}

// wrapsListIndex reports whether LSET, also in a script, has an index that does not fit 32 bits, and whose low bits could be an index of a list.
func wrapsListIndex(argv [][]byte) bool {
	const longestList = 1 << 20 // that a fuzzer builds
	at := index(argv, "LSET")
	if at < 0 || at+3 >= len(argv) {
		return false
	}
	i, err := strconv.ParseInt(string(argv[at+2]), 10, 64)
	low := int64(int32(i))
	return err == nil && low != i && -longestList <= low && low < longestList
}

// setsFieldTwice reports whether HSETEX sets a TTL and names a field twice.
func setsFieldTwice(argv [][]byte) bool {
	if !is(argv[0], "HSETEX") || index(argv, "EX", "PX", "EXAT", "PXAT") < 0 {
		return false
	}
	seen := map[string]bool{}
	for i, a := range argv {
		for j := i + 2; is(a, "FIELDS") && j < len(argv); j += 2 {
			if seen[string(argv[j])] {
				return true
			}
			seen[string(argv[j])] = true
		}
	}
	return false
}

// digestLen is the length of a well-formed digest.
const digestLen = 16

func getsWithMalformedDigest(argv [][]byte) bool {
	if len(argv) < 6 || !is(argv[0], "SET") || index(argv[3:], "GET") < 0 {
		return false
	}
	for i := 3; i+1 < len(argv); i++ {
		if is(argv[i], "IFDEQ", "IFDNE") && len(argv[i+1]) != digestLen {
			return true
		}
	}
	return false
}

// queues returns a predicate for a case that sends a command inside a transaction, and somewhere has what that command could reach.
func queues(command, reached string) func([]*scenario.Step) bool {
	queued, elsewhere := regexp.MustCompile(`(?i)^(`+command+`)\b`), regexp.MustCompile(`(?i)\b(`+reached+`)\b`)
	return func(steps []*scenario.Step) bool {
		inMulti, found := map[string]bool{}, false
		for _, st := range steps {
			switch words := strings.ToUpper(strings.TrimPrefix(wordsOf(st), "send ")); words {
			case "MULTI", "EXEC", "DISCARD":
				inMulti[st.Actor] = words == "MULTI"
			default:
				found = found || inMulti[st.Actor] && queued.MatchString(words)
			}
		}
		return found && slices.ContainsFunc(steps, func(st *scenario.Step) bool { return elsewhere.MatchString(st.Text()) })
	}
}

func wordsOf(st *scenario.Step) string { return strings.TrimPrefix(st.Text(), st.Actor+" ") }

var (
	// outOfRange matches a number that can set ERANGE.
	outOfRange = lazyre.New(`(?i)\de[-+]?\d{3}|\b\d{20}\b`)
	sorts      = lazyre.New(`(?i)(^|[^.])\bSORT(_RO)?\b`) // not Lua's table.sort
	syncSlots  = lazyre.New(`(?i)\bSYNCSLOTS SYNC (\S+)`)
	nodeID     = lazyre.New(`(?i)\bSYNCSLOTS CONF\b.* NODE-ID\b`)
)

func sortsAfterRangeError(steps []*scenario.Step) bool {
	at := slices.IndexFunc(steps, func(st *scenario.Step) bool { return outOfRange.MatchString(st.Text()) })
	return at >= 0 && slices.ContainsFunc(steps[at:], func(st *scenario.Step) bool { return sorts.MatchString(st.Text()) })
}

// publishesBurst reports whether a case has the script with which the sweep fills small socket buffers.
func publishesBurst(steps []*scenario.Step) bool {
	return slices.ContainsFunc(steps, func(st *scenario.Step) bool { return strings.Contains(st.Text(), "'publish', 'burst'") })
}

// retriesSync reports whether a client that has not named its node asks for a task that was asked for before.
func retriesSync(steps []*scenario.Step) bool {
	identified, tasks := map[string]bool{}, map[string]bool{}
	for _, st := range steps {
		identified[st.Actor] = identified[st.Actor] || nodeID.MatchString(st.Text())
		if m := syncSlots.FindStringSubmatch(st.Text()); m != nil {
			if tasks[m[1]] && !identified[st.Actor] {
				return true
			}
			tasks[m[1]] = true
		}
	}
	return false
}

// These replies turn a connection into the main channel or the RDB channel of a slot migration. The detectors need them in the expected
// blocks of a case.
const (
	MainChannel = "+RDBCHANNELSYNCSLOTS"
	RDBChannel  = "+SLOTSSNAPSHOT"
)

// repliesOnMainChannel reports whether a case sends a command on the main channel before the snapshot begins. An acknowledgment has no
// reply, so it does not count.
func repliesOnMainChannel(steps []*scenario.Step) bool {
	waiting := ""
	for _, st := range steps {
		switch words := wordsOf(st); {
		case st.Actor == waiting && strings.HasPrefix(words, "close"), st.Actor != waiting && slices.Contains(st.Expect, RDBChannel):
			waiting = ""
		case st.Actor == waiting && !strings.HasPrefix(words, "recv") && !strings.Contains(words, "SYNCSLOTS ACK"):
			return true
		case slices.Contains(st.Expect, MainChannel), st.Expect == nil && strings.Contains(words, "SYNCSLOTS SYNC "): // it may succeed
			waiting = st.Actor
		}
	}
	return false
}

// repliesInStream reports whether a scripted source sends a reply where only commands may follow.
func repliesInStream(steps []*scenario.Step) bool {
	streaming := map[string]bool{}
	for _, st := range steps {
		reply, answers := strings.CutPrefix(wordsOf(st), "answer ")
		switch reply = strings.TrimPrefix(reply, `"`); {
		case !answers:
			streaming[st.Actor] = streaming[st.Actor] && !strings.HasPrefix(reply, "accept")
		case streaming[st.Actor] && strings.IndexAny(reply, "+-") == 0:
			return true
		case reply == RDBChannel || reply == MainChannel:
			streaming[st.Actor] = true
		}
	}
	return false
}

// laterPrefixesOverlap reports whether CLIENT TRACKING has two prefixes that overlap, neither of which is its first.
func laterPrefixesOverlap(argv [][]byte) bool {
	if len(argv) < 2 || !is(argv[0], "CLIENT") || !is(argv[1], "TRACKING") {
		return false
	}
	var prefixes [][]byte
	for i := 2; i+1 < len(argv); i++ {
		if is(argv[i], "PREFIX") {
			i++
			prefixes = append(prefixes, argv[i])
		}
	}
	for i := 1; i < len(prefixes); i++ {
		overlaps := func(p []byte) bool { return bytes.HasPrefix(p, prefixes[i]) || bytes.HasPrefix(prefixes[i], p) }
		if slices.ContainsFunc(prefixes[i+1:], overlaps) {
			return true
		}
	}
	return false
}

// shortHandoff matches a write pause of less than ten seconds, which can time out in a case.
const shortHandoff = `write-pause-timeout[ =]"?\d{1,4}\b`

// These match the steps that turn the append-only file on, and those that load it.
const (
	logs     = `appendonly[ =]yes`
	loadsLog = `DEBUG LOADAOF|^restart`
)

// inOrder returns a predicate for a case that has a step for each pattern, in that order.
func inOrder(patterns ...string) func([]*scenario.Step) bool {
	var wanted []*lazyre.Regexp
	for _, p := range patterns {
		wanted = append(wanted, lazyre.New(`(?i)`+p))
	}
	return func(steps []*scenario.Step) bool {
		found := 0
		for _, st := range steps {
			if found < len(wanted) && wanted[found].MatchString(st.Text()) {
				found++
			}
		}
		return found == len(wanted)
	}
}

var (
	setsClientPort = inOrder(`CONFIG SET\b.* port `)
	fixesBusPort   = inOrder(`\bcluster-(announce-bus-)?port[ =]`)
)

func movesClientPortAlone(steps []*scenario.Step) bool {
	return setsClientPort(steps) && !fixesBusPort(steps)
}
