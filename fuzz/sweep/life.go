package sweep

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/slotdiff/slotdiff/fixtures/commands"
	"github.com/slotdiff/slotdiff/fuzz/cases/caserun"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// The settings in this file make the empty nodes of a case resemble production nodes, with data, users, functions and replicas.

// mentions reports whether any step at index from or later matches pattern.
func (v *variant) mentions(from int, pattern *lazyre.Regexp) bool {
	return slices.ContainsFunc(v.steps()[from:], func(st scenario.Step) bool { return pattern.MatchString(st.Text()) })
}

// forget removes the conditions that a setting makes false: those that match pattern, at index from or later. A wait without a condition takes
// the answer once it has stopped changing.
func (v *variant) forget(from int, pattern *lazyre.Regexp) {
	for i := from; i < len(v.steps()); i++ {
		if st := &v.steps()[i]; isAbout(st, pattern) {
			st.Expect = nil
		}
	}
}

func isAbout(st *scenario.Step, pattern *lazyre.Regexp) bool {
	return slices.ContainsFunc(slices.Concat(st.Input, st.Expect), pattern.MatchString)
}

// shortTimeout matches a node timeout below [caserun.MaxLongWait].
var shortTimeout = lazyre.New(`cluster-node-timeout[ =]\d{1,4}\b`)

// awaitsTimeout reports whether a condition that [variant.forget] would remove may depend on the node timeout. The node's state is then still
// changing, and a race would decide the answer.
func (v *variant) awaitsTimeout(from int, pattern *lazyre.Regexp) bool {
	isForgotten := func(st scenario.Step) bool { return verb.HasCondition(&st) && isAbout(&st, pattern) }
	return v.mentions(0, shortTimeout) && slices.ContainsFunc(v.steps()[from:], isForgotten)
}

const library = `#!lua name=life
redis.register_function{function_name='alive', callback=function() return 1 end, flags={'no-writes'}}`

var limitsClients = lazyre.New(`maxclients`)

// addLibrary loads the same function library into every node, as a deployment does.
func (v *variant) addLibrary() bool {
	if v.mentions(0, limitsClients) {
		return false
	}
	for i, st := range slices.Backward(verb.Read(v.c)) {
		if op, starts := st.Op.(*verb.StartNode); starts {
			v.insert(i+1, caserun.Step("%s/sweep FUNCTION LOAD %q", op.Name, library))
			if i < v.served {
				v.served++
			}
		}
	}
	v.reads = append(v.reads, "FCALL_RO alive 0")
	return true
}

var (
	// hindersLogin matches a step that manages users itself, or after which a node does not answer AUTH.
	hindersLogin = lazyre.New(`(?i)^pause |\b(ACL|AUTH2?|requirepass|masterauth|aclfile|maxclients)\b`)
	// scriptsTransfer matches a step of a scripted master, replica or end of a migration, which expects certain commands in a certain order.
	scriptsTransfer = lazyre.New(`(?i)^\w+ listen| (P?SYNC|SYNCSLOTS)\b`)
)

// logIn makes clients and nodes authenticate as a user.
func (v *variant) logIn(user string) bool {
	if v.c.Header.Login != nil || v.mentions(0, hindersLogin) {
		return false
	}
	v.c.Header.Login = []string{user, "secret"}
	if !v.mentions(0, scriptsTransfer) {
		v.configure("masterauth=secret")
		if user != "default" {
			v.configure("masteruser=" + user)
		}
	}
	return true
}

func (v *variant) addPassword() bool {
	return v.logIn("default") && v.configure("requirepass=secret")
}

// addUsers logs in as a separate user and denies the default user all access to data, because a server may wrongly use the default user for
// its internal clients.
func (v *variant) addUsers() bool {
	if !v.logIn("operator") {
		return false
	}
	v.users = scenario.Words("user=default on nopass -@all +@connection", "user=operator on >secret ~* &* +@all")
	return true
}

// types lists, for each data type, a command that writes a key and a command that reads it. No reply depends on the order of a hash table.
var types = [][2]string{
	{"SET %s v", "GET %s"},
	{"RPUSH %s x 1", "LRANGE %s 0 -1"},
	{"SADD %s x", "SMEMBERS %s"},
	{"HSET %s f v", "HGETALL %s"},
	{"ZADD %s 1.5 x", "ZSCORE %s x"},
	{"XADD %s 1-1 f v", "XRANGE %s - +"},
}

var countsKeys = lazyre.New(`DBSIZE|COUNTKEYSINSLOT|INFO keyspace`)

// addTypes writes a key of each type, with an expiry time in the year 2286, into the slot that the case names last.
func (v *variant) addTypes() bool {
	if v.mentions(0, scriptsTransfer) || !v.serve() {
		return false
	}
	v.forget(v.served, countsKeys)
	var writes []string
	for i, t := range types {
		key := fmt.Sprintf("{%s}%d", v.keys[min(1, len(v.keys)-1)], i)
		writes = append(writes, fmt.Sprintf(t[0], key), fmt.Sprintf("PEXPIREAT %s 999999999999%d", key, i))
		v.reads = append(v.reads, fmt.Sprintf(t[1], key), "PEXPIRETIME "+key)
	}
	v.whenServed(caserun.Pipeline(v.node+"/sweep", writes...)...)
	v.awaitSync()
	return true
}

// puppets returns the puppets that start before the given step index and whose start step contains field.
func (v *variant) puppets(before int, field string) (names []string) {
	for _, st := range v.steps()[:before] {
		if st.Actor == "puppet" && strings.Contains(st.Text(), field) {
			names = append(names, st.Words[0].String())
		}
	}
	return names
}

// burst publishes several times the capacity of a small socket buffer. Each of the first 200 packets is one segment of 2304 bytes, so the
// buffer fills at a packet boundary and a write fails with EAGAIN. The remaining packets cause partial writes.
const burst = `for i = 1, 250 do redis.call('publish', 'burst', ('x'):rep(i <= 200 and 35 or i)) end ` +
	`redis.call('publish', 'burst', 'last')`

// addSmallBuffers fills the links to the puppets. The last message arrives only if the node waits until it can write again.
func (v *variant) addSmallBuffers() bool {
	peers := v.puppets(v.served, "auto=pong")
	if peers == nil {
		return false
	}
	v.c.Header.SmallBuffers = true
	v.whenServed(caserun.Step("%s/sweep EVAL %q 0", v.node, burst))
	for _, p := range peers {
		v.whenServed(caserun.Step("%s recv PUBLISH within=%s link=in %q", p, caserun.MaxLongWait, `with=message="last"`))
	}
	return true
}

var showsOwnRole = lazyre.New(`myself|cluster_(slots_|size|my_epoch)`)

// followPeer makes the node a replica of a puppet, so that the case's steps on that puppet affect the node's master.
func (v *variant) followPeer() bool {
	at := v.served
	if _, hasConf := caserun.OwnLine(v.start); at == 0 && hasConf {
		at = caserun.AfterActors(v.steps())
	}
	masters := v.puppets(at, "role=master")
	if masters == nil || v.mentions(0, scriptsTransfer) || v.awaitsTimeout(at, showsOwnRole) {
		return false
	}
	v.forget(at, showsOwnRole)
	v.insert(at, caserun.Pipeline(v.node+"/sweep", "CONFIG SET cluster-require-full-coverage no cluster-replica-no-failover yes", "CLUSTER FLUSHSLOTS",
		"CLUSTER REPLICATE $"+masters[v.IntN(len(masters))]+".id")...)
	v.follows = true
	return true
}

// seesReplica matches a step whose answer would depend on a replica's progress, or that would stall the replica.
var seesReplica = lazyre.New(`(?i)\b(CLUSTER (NODES|SHARDS|SLOTS?|LINKS|RESET|MEET|FORGET|(DEL|FLUSH)SLOTS\w*)|` +
	`INFO|ROLE|WAIT(AOF)? \d+|REPL\w*(OF|CONF|CATE)|P?SYNC\w*|DEBUG|CONFIG|CLIENT|SHUTDOWN|snapshot)\b`)

// stableReads holds the commands that read keys and always give the same reply.
var stableReads = sync.OnceValue(func() map[string]bool {
	names := map[string]bool{}
	for _, c := range commands.Table() {
		names[strings.ToUpper(c.Name)] = slices.Contains(c.Flags, "readonly") && c.FirstKey > 0 && c.Tips == nil
	}
	return names
})

// maxRepeated is how many reads of a case its replica repeats.
const maxRepeated = 16

// addComparedReplica adds a real replica to a single-node case in which only client steps follow the setup. The replica cannot change the
// answers to such steps. At the end, the case's reads are repeated on the replica.
func (v *variant) addComparedReplica() bool {
	servesAlone := v.served != 0 && len(v.running()) <= 1
	hasSilentPuppet := len(v.puppets(v.served, "auto=pong")) < len(v.puppets(v.served, ""))
	if !servesAlone || hasSilentPuppet || v.mentions(v.served, seesReplica) {
		return false
	}
	var reads []scenario.Step
	for _, st := range slices.Backward(verb.Read(v.c)[v.served:]) {
		if st.Verb.Where != verb.OnNode && st.Verb.Name != "wait" {
			return false
		}
		read := scenario.Step{Actor: extraReplica + "/read", Words: st.Step.Words}
		repeatable := stableReads()[verb.Describe(v.c, st.Step)] && st.Step.Expect == nil
		if repeatable && len(reads) < maxRepeated && !slices.ContainsFunc(reads, func(r scenario.Step) bool { return r.Text() == read.Text() }) {
			reads = append(reads, read)
		}
	}
	// If two masters had the same epoch, their random ids would decide which of them takes a new epoch.
	if reads == nil || !v.startReplica(caserun.Step("%s CLUSTER SET-CONFIG-EPOCH 1000", extraReplica)) {
		return false
	}
	v.repeated = reads
	return true
}

// mayBeSyncing reports whether the case has a real replica, and never waits for its data.
func (v *variant) mayBeSyncing() bool {
	text := string(scenario.Format(v.c))
	hasRealReplica := strings.Count("\n"+text, "\nnode ") > 1 && (strings.Contains(text, "slave") || strings.Contains(text, "REPLICATE"))
	return hasRealReplica && !strings.Contains(text, "master_link_status:up")
}

var endsSync = lazyre.New(`^(kill|pause|cut) |FAILOVER (FORCE|TAKEOVER)`)

// awaitSync waits until the node's replicas have the added keys, before the first step that may take their master away. Timers would
// otherwise decide which keys survive.
func (v *variant) awaitSync() {
	if v.synced || !v.mayBeSyncing() {
		return
	}
	own, _ := caserun.OwnLine(v.start)
	follows := regexp.MustCompile(`(myself,slave\S*|CLUSTER REPLICATE) (\$` + v.node + `\.id|` + regexp.QuoteMeta(own.ID) + `)(\s|$)`)
	replicas := 0
	for i, st := range v.steps() {
		if follows.MatchString(st.Text()) {
			replicas++
		}
		if replicas > 0 && i >= v.served && endsSync.MatchString(st.Text()) {
			v.configure("repl-diskless-sync-delay=0")
			v.insert(i, caserun.AwaitLong(v.node+"/sweep", fmt.Sprintf("WAIT %d 100", replicas), fmt.Sprintf(":%d", replicas)))
			v.synced = true
			return
		}
	}
}

// readBack returns the steps that read the final state of the keys, library and replication that this file's settings have added.
func (v *variant) readBack() (steps []scenario.Step) {
	if v.repeated != nil {
		mark := "{" + v.keys[0] + "}mark"
		arrived := caserun.AwaitLong(extraReplica+"/read", "GET "+mark, `"1"`)
		steps = append(steps, caserun.Step("%s/last SET %s 1", v.node, mark), caserun.Step("%s/read READONLY", extraReplica), arrived)
		steps = append(steps, v.repeated...)
	}
	settled := v.repeated != nil || !v.mayBeSyncing()
	for _, node := range v.running() {
		if v.reads != nil && settled {
			steps = append(steps, caserun.Pipeline(node+"/life", append([]string{"READONLY"}, v.reads...)...)...)
		}
		if v.follows && node == v.node {
			steps = append(steps, caserun.Step("%s/life INFO replication | role master_host master_port", node))
		}
	}
	return steps
}
