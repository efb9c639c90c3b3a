package importer

import (
	"slices"
	"strings"
	"testing"
)

// all returns everything that an import prints or writes.
func all(t *testing.T, input string) string {
	t.Helper()
	res, err := Import(section([]byte(input)), Options{})
	if err != nil {
		return err.Error()
	}
	return strings.Join(slices.Concat(res.Commands, res.Notes, []string{string(res.Text)}), "\n")
}

func TestPasswordsAreNeverWritten(t *testing.T) {
	hash := hashOf("hunter2")
	for input, want := range map[string]string{
		"h:1> AUTH default hunter2\nOK\nh:1> SET k v":                              "AUTH was left out",
		"h:1> AUTH default hunter2\nOK\nh:1> ACL SETUSER reader on nopass +get":    "a AUTH default password1",
		"h:1> ACL SETUSER u on >hunter2 >other\nOK\nh:1> AUTH u hunter2":           "a AUTH u password1",
		"h:1> ACL SETUSER u on #" + hash + "\nOK\nh:1> HELLO 3 AUTH u hunter2":     hashOf("password1"),
		"h:1> ACL LIST\n1) \"user u on #" + hash + " +@all\"":                      hashOf("password1"),
		"h:1> 2 CONFIG SET hz 10 masterauth hunter2":                               "masterauth password1\n----\n\na CONFIG SET hz 10 masterauth password1",
		"h:1> CONFIG SET requirepass hunter2\nh:1> MIGRATE h 2 k 0 9 AUTH hunter2": "AUTH password1",
		"h:1> CONFIG SET a-new-password hunter2":                                   "a-new-password password1",
		"h:1> CONFIG GET requirepass\n1) \"requirepass\"\n2) \"hunter2\"":          `2) "password1"`,
		"h:1> CONFIG GET *auth\n1# \"masterauth\" => \"hunter2\"":                  `"password1"`,

		"h:1> MULTI\nOK\nh:1> CONFIG GET requirepass\nQUEUED\nh:1> EXEC\n1) 1) \"requirepass\"\n   2) \"hunter2\"": `"password1"`,

		"$ redis-cli config get requirepass\nrequirepass\nhunter2":                             "a password was replaced",
		"$ redis-cli config get requirepass | tail -1\nhunter2":                                "config get requirepass",
		"h:1> ACL SETUSER u !hunter2\n(error) ERR Error in ACL SETUSER modifier '!hunter2': x": "'!password1'",
		"$ redis-cli -a hunter2 -u redis://u:hunter2@h:1 ping":                                 "a ping",
		"h:1> PING\nWe have `requirepass hunter2` in the file.":                                `"requirepass ..."`,
		"h:1> PING\nThen run AUTH hunter2 on it.":                                              `"AUTH ..."`,
		"h:1> AUTH \"hunter2": "unbalanced quotes",
		"```\nmasterauth hunter2\nappendonly yes\n```\nh:1> PING": "masterauth was left out",
		"h:1> MIGRATE h 2 auth 0 9":                               " auth 0 9",
	} {
		got := all(t, input)
		if strings.Contains(got, "hunter2") || strings.Contains(got, hash) || !strings.Contains(got, want) {
			t.Errorf("%q: want %q and no password in:\n%s", input, want, got)
		}
	}
}

func TestEachCommandIsListedWithItsLine(t *testing.T) {
	for _, tt := range []struct {
		input, note string
		commands    []string
	}{
		{"```\nSET k v\nEXISTS k        -> 1\n```", "line 3: the end of the line", []string{"line 2: a SET k v", "line 3: a EXISTS k"}},
		{"DEL k => 0", "line 1: the end of the line", []string{"line 1: a DEL k"}},
		{"DEL k (it is gone)", "line 1: the end of the line", []string{"line 1: a DEL k"}},
		{"h:1> GET k     # should not say \"other\"\n(nil)", "line 1: the end of the line", []string{"line 1: a GET k"}},
		{"h:1> GET k # it isn't there", "line 1: the end of the line", []string{"line 1: a GET k"}},
		{"h:1> SET k \"a -> b\" # \"c\"", "line 1: the end of the line", []string{`line 1: a SET k "a -> b"`}},
		{"SORT k GET # LIMIT 0 1", "", []string{`line 1: a SORT k GET "#" LIMIT 0 1`}},
		{
			"PING\n\nIt keeps its keys, although we think that a\nFLUSHALL was sent to it by the master before the link\nwent down.",
			"line 4: skipped: it may be part of a sentence",
			[]string{"line 1: a PING"},
		},
		{"PING\n\nIt keeps the keys after a\nFLUSHALL\nof its master.", "line 4: skipped: it may be part of a sentence", []string{"line 1: a PING"}},
		{"```\nPING\nDEL is what the master sends\n```", "line 3: skipped: it may be part of a sentence", []string{"line 2: a PING"}},
		{"RPUSH k it is a list\n(integer) 4", "", []string{"line 1: a RPUSH k it is a list"}},
		{"$ redis-server --maxmemory /x &\n$ redis-cli PING", "line 1: the directive maxmemory was left out", []string{"line 2: a PING"}},
		{"h:1> PING\nh:1> CONFIG SET preload-file rdb:/tmp/x", "line 2: CONFIG SET was left out", []string{"line 1: a PING"}},
	} {
		res, err := Import(section([]byte(tt.input)), Options{})
		if err != nil {
			t.Errorf("%q: %v", tt.input, err)
			continue
		}
		if notes := strings.Join(res.Notes, "\n"); !slices.Equal(res.Commands, tt.commands) || !strings.Contains(notes, tt.note) {
			t.Errorf("%q has the commands %q, and the notes:\n%s", tt.input, res.Commands, notes)
		}
	}
}

// Since 9.1, Valkey's CLUSTER SHARDS gives each shard an id of its own.
func TestShardIDIsNoNode(t *testing.T) {
	shard := func(n, first, last, digit, port string) string {
		return n + `) 1) "slots"
   2) 1) (integer) ` + first + `
      2) (integer) ` + last + `
   3) "nodes"
   4) 1) 1) "id"
         2) "` + strings.Repeat(digit, 40) + `"
         3) "port"
         4) (integer) ` + port + `
         5) "ip"
         6) "127.0.0.1"
         7) "role"
         8) "master"
   5) "id"
   6) "` + strings.Repeat(n, 40) + `"
`
	}
	got := imported(t, []byte("127.0.0.1:7000> CLUSTER SHARDS\n"+shard("1", "0", "99", "a", "7000")+shard("2", "100", "16383", "b", "7001")))
	if !strings.Contains(got, ": 2 nodes, 1 command") || !strings.Contains(got, "b CLUSTER ADDSLOTSRANGE 100 16383") {
		t.Errorf("want two masters in:\n%s", got)
	}
}
