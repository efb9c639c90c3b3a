package loopback

import (
	"context"
	"errors"
	"net/netip"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/wire/resp"
)

func TestHost(t *testing.T) {
	for host, want := range map[string]bool{
		"": true, "127.0.0.1": true, "127.255.0.9": true, "::1": true, "0:0:0:0:0:0:0:1": true, "::ffff:127.0.0.1": true,
		"localhost": true, "LocalHost": true, "::1%x y": true, "127.0.0.1\x0010.0.0.1": true, "\x0010.0.0.1": true,
		"10.0.0.1": false, "0.0.0.0": false, "::": false, "2001:db8::1": false, "::ffff:10.0.0.1": false, "fe80::1%lo": false, "::12": false,
		"27.0.0.1": false, "128.0.0.1": false, "127.0.0.256": false, "127.0.0.08": false, "127.0.0": false, "127.": false, "127.0.0.1.": false,
		"127.0.0.1 ": false, "127.0.0.1.example": false, "localhost.example": false, "example": false, "10.0.0.1\x00127.0.0.1": false,
	} {
		if got := (Guard{}).Host([]byte(host)); got != want {
			t.Errorf("Host(%q) = %v, want %v", host, got, want)
		}
	}
}

func TestAllow(t *testing.T) {
	ctx := Allow(Allow(context.Background(), netip.MustParsePrefix("10.1.0.0/16")), netip.MustParsePrefix("2001:db8::/32"))
	for host, want := range map[string]bool{"127.0.0.1": true, "10.1.2.3": true, "2001:db8::7": true, "::ffff:10.1.0.1": true, "10.2.0.1": false, "example": false} {
		if got := In(ctx).Host([]byte(host)); got != want {
			t.Errorf("Host(%q) = %v, want %v", host, got, want)
		}
	}
	if In(context.Background()).Host([]byte("10.1.2.3")) {
		t.Error("what is allowed in one context is allowed in another")
	}
}

// wantHost requires an error that names host, or no error if host is "".
func wantHost(t *testing.T, what string, err error, host string) {
	t.Helper()
	var e *Error
	errors.As(err, &e)
	switch {
	case host == "" && err != nil:
		t.Errorf("%s: %v", what, err)
	case host != "" && (e == nil || e.Host != host):
		t.Errorf("%s: %v, want an error about %s", what, err, host)
	}
}

func TestCommand(t *testing.T) {
	for command, host := range map[string]string{
		"CLUSTER MEET 127.0.0.1 7000":                                         "",
		"CLUSTER MEET 10.0.0.1 7000":                                          "10.0.0.1",
		"cluster meet example 7000 17000":                                     "example",
		`"CLUSTER\x00x" MEET 10.0.0.1 7000`:                                   "10.0.0.1",
		"CLUSTER MEET":                                                        "",
		"CLUSTER MEET 127.0.0.256 1":                                          "",
		"CLUSTER MEET [::1] 1":                                                "",
		"CLUSTER MEET [10.0.0.1] 1":                                           "[10.0.0.1]",
		`MIGRATE 10.0.0.1 7000 "" 0 1 KEYS a`:                                 "10.0.0.1",
		"MIGRATE 127.0.0.256 7000 a 0 1":                                      "127.0.0.256",
		"COMMAND GETKEYS MIGRATE 10.0.0.1 7000 a 0 1":                         "",
		"REPLICAOF 10.0.0.1 7000":                                             "10.0.0.1",
		"REPLICAOF NO ONE":                                                    "",
		"SLAVEOF no one":                                                      "",
		"FAILOVER TO 10.0.0.1 7000 FORCE":                                     "10.0.0.1",
		"CLUSTER FAILOVER FORCE":                                              "",
		"REPLCONF ip-address 10.0.0.1":                                        "10.0.0.1",
		"CONFIG SET cluster-announce-port 1 Cluster-Announce-IP 10.0.0.1":     "10.0.0.1",
		`CONFIG SET cluster-announce-ip ""`:                                   "",
		"CONFIG SET maxmemory 10.0.0.1":                                       "",
		"CONFIG GET cluster-announce-ip 10.0.0.1":                             "",
		"SET 10.0.0.1 10.0.0.1":                                               "",
		`EVAL "return redis.call('CLUSTER', 'MEET', '10.0.0.1', 7000)" 0`:     "10.0.0.1",
		`EVAL "return redis.call('CLUSTER', 'MEET', '127.0.0.1', 7000)" 0`:    "",
		`EVAL "return redis.call(unpack(ARGV))" 0 CLUSTER MEET 10.0.0.1 7`:    "10.0.0.1",
		`EVAL "return redis.call('get', KEYS[1])" 1 migrate 10.0.0.1`:         "",
		`SCRIPT LOAD "redis.pcall( \"migrate\" ,\"10.0.0.1\", 1, 'a', 0, 1)"`: "10.0.0.1",
	} {
		args, ok := resp.SplitArgs([]byte(command))
		if !ok {
			t.Fatalf("%s: not a line of words", command)
		}
		words := make([]string, len(args))
		for i, a := range args {
			words[i] = string(a)
		}
		wantHost(t, command, Guard{}.Command(words...), host)
	}
	if err := (Guard{}).Command("EVAL", "redis.call('cluster', 'meet', ARGV[1], 7000)", "0", "10.0.0.1"); err == nil {
		t.Error("a script that puts the host together is let through")
	}
}

func TestStart(t *testing.T) {
	const id = "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"
	conf := func(addr string) map[string][]byte {
		return map[string][]byte{"nodes.conf": []byte(id + " :0@0 myself,master - 0 0 0 connected\n" + strings.Replace(id, "a", "b", 1) + " " + addr + " master - 0 0 1 connected\nvars currentEpoch 1 lastVoteEpoch 0\n")}
	}
	aof := resp.AppendCommandStrings([]byte("#TS:1\n"), "SET", "a", "x\n*1")
	for _, tt := range []struct {
		name  string
		conf  [][2]string
		files map[string][]byte
		host  string
	}{
		{"nothing", nil, nil, ""},
		{"announced", [][2]string{{"port", "1"}, {"cluster-announce-ip", "10.0.0.1"}}, nil, "10.0.0.1"},
		{"a master", [][2]string{{"replicaof", `"10.0.0.1 7000"`}}, nil, "10.0.0.1"},
		{"a source", [][2]string{{"bind-source-addr", "10.0.0.1"}}, nil, "10.0.0.1"},
		{"a node here", nil, conf("127.0.2.1:7000@17000,host.example,tls-port=0"), ""},
		{"a node here by IPv6", nil, conf("::1:7000@17000"), ""},
		{"a node elsewhere", nil, conf("10.0.0.1:7000@17000,127.0.0.1"), "10.0.0.1"},
		{"quoted", nil, conf(`"10.0.0.1:7000@17000"`), "10.0.0.1"},
		{"a log", nil, map[string][]byte{"a.aof": aof}, ""},
		{"a log that dials", nil, map[string][]byte{"a.aof": resp.AppendCommandStrings(aof, "CLUSTER", "MEET", "10.0.0.1", "7000")}, "10.0.0.1"},
		{"users", nil, map[string][]byte{"users.acl": []byte("user a:b on nopass ~* +@all\n")}, ""},
	} {
		wantHost(t, tt.name, Guard{}.Start(tt.conf, tt.files), tt.host)
	}
	if err := (Guard{}).Start(nil, conf("10.0.0.1:1@2")); err == nil || !strings.Contains(err.Error(), "nodes.conf line 2") {
		t.Errorf("%v, want the place", err)
	}
}
