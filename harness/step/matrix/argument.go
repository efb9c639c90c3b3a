package matrix

import (
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// These words in the call of a [Live] row stand for a value that is only known when it is sent.
const (
	Big    = "@big"    // a string of 100 KB
	Cursor = "@cursor" // the start of a scan

	// The case has another master p, and a replica q in the shard of the node.
	PeerIP      = "@p.ip"
	PeerPort    = "@p.port"
	PeerBusPort = "@p.cport"
	PeerAddr    = "@p.addr"
	PeerID      = "@p.id"
	ReplicaID   = "@q.id"

	// The node is asked for the rest.
	OwnID         = "@self"
	MasterID      = "@master"
	ClientID      = "@client"
	User          = "@user"
	Job           = "@job"
	Payload       = "@dump"
	Libraries     = "@libraries"
	ReplicationID = "@replid"
	Offset        = "@offset" // +1 or -1 may follow
)

const bigSize = 100 << 10

func bigValue() string { return strings.Repeat("0123456789", bigSize/10) }

// question finds a value in the strings of a reply.
type question struct {
	commands []string
	value    *lazyre.Regexp
}

var whole = lazyre.New(`(?s)^(.+)$`)

// questions has the commands that may show each value. The first that does counts.
var questions = map[string]question{
	OwnID:         {[]string{"CLUSTER MYID"}, whole},
	MasterID:      {[]string{"CLUSTER NODES"}, lazyre.New(`myself\S* (\w{40}) `)},
	ClientID:      {[]string{"CLIENT LIST"}, lazyre.New(`(?m)^id=(\d+) .* flags=b`)}, // one that is blocked
	User:          {[]string{"ACL WHOAMI"}, whole},
	Job:           {[]string{"CLUSTER GETSLOTMIGRATIONS", "CLUSTER MIGRATION STATUS ALL"}, lazyre.New(`^(\w{40})$`)},
	Payload:       {[]string{"SET " + ownTag + "dumped 1", "DUMP " + ownTag + "dumped"}, lazyre.New(`(?s)^(.{10,})$`)},
	Libraries:     {[]string{"FUNCTION DUMP"}, whole},
	ReplicationID: {[]string{"INFO replication"}, lazyre.New(`master_replid:(\w+)`)},
	Offset:        {[]string{"INFO replication"}, lazyre.New(`master_repl_offset:(\d+)`)},
}

// noValue is sent if the node has no such value. No node, job or client has it.
var noValue = strings.Repeat("0", 40)

var (
	ofActor  = lazyre.New(`^@(\w+)\.(id|ip|port|cport|addr)$`)
	neighbor = lazyre.New(`^(@\w+)([-+]1)?$`)
)

// Guarded returns a call as the guard of addresses must see it. An address of an actor is allowed, because the case has started that.
func (r *Row) Guarded(call []string) []string {
	call = slices.Clone(call)
	for i, word := range call {
		if word == PeerIP && r.Has(Live) {
			call[i] = "127.0.0.1"
		}
	}
	return call
}

// withValues returns a command with the values that its words stand for.
func withValues(s Server, command []string) (out []string, err error) {
	out = slices.Clone(command)
	for i, word := range command {
		if !strings.HasPrefix(word, "@") {
			continue
		}
		if out[i], err = valueOf(s, word); err != nil {
			return nil, err
		}
	}
	return out, nil
}

func valueOf(s Server, word string) (string, error) {
	switch word {
	case Big:
		return bigValue(), nil
	case Cursor:
		return "0", nil
	}
	if m := ofActor.FindStringSubmatch(word); m != nil {
		return s.Lookup(scenario.Ref{Name: m[1], Field: m[2]})
	}
	m := neighbor.FindStringSubmatch(word)
	if m == nil || questions[m[1]].value == nil {
		return word, nil
	}
	value, err := questions[m[1]].ask(s)
	if n, notNumber := strconv.Atoi(value); notNumber == nil && m[2] != "" {
		step, _ := strconv.Atoi(m[2]) // the pattern admits only numbers
		value = strconv.Itoa(n + step)
	}
	return value, err
}

func (q question) ask(s Server) (string, error) {
	conn, err := s.Dial("")
	if err != nil {
		return "", err
	}
	defer conn.Leave(conn.Timeout)
	for _, command := range q.commands {
		reply, err := conn.Do(strings.Fields(command)...)
		if err != nil {
			return "", err
		}
		for _, text := range stringsOf(reply) {
			if m := q.value.FindStringSubmatch(text); m != nil && !reply.IsError() {
				return m[1], nil
			}
		}
	}
	return noValue, nil
}
