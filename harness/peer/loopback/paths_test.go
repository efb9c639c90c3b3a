package loopback

import (
	"errors"
	"strings"
	"testing"
)

func wantRefused(t *testing.T, what string, err error, refused bool) {
	t.Helper()
	if _, isPath := errors.AsType[*PathError](err); isPath != refused || !refused && err != nil {
		t.Errorf("%q: %v, want refused: %v", what, err, refused)
	}
}

func TestPathsInCommands(t *testing.T) {
	for command, refused := range map[string]bool{
		"CONFIG SET dir /tmp":                                true,
		"config set maxmemory 1 DIR ..":                      true,
		"CONFIG SET dir sub/../..":                           true,
		`CONFIG SET dir "..\x00/x"`:                          true,
		"CONFIG SET dbfilename ../dump.rdb":                  true,
		"CONFIG SET dbfilename redis.conf":                   true,
		"CONFIG SET dbfilename slotdiff.so":                  true,
		"CONFIG SET tls-key-file /etc/key":                   true,
		"CONFIG SET backup_dir /tmp":                         true,
		"CONFIG SET dbfilename /dev/fd":                      true,
		"DEBUG REPLICATE CONFIG SET dir /tmp":                true,
		"MODULE LOAD /lib/m.so":                              true,
		"module loadex libm.so.6":                            true,
		"MODULE LOAD ./m":                                    true,
		`EVAL "redis.call('config','set','dir','/x')" 0`:     true,
		`EVAL "redis.call('config','set','dir',ARGV[1])" 0`:  true,
		`EVAL "redis.call('config','set','dir','.'..'.')" 0`: true,
		`EVAL "redis.call(unpack(ARGV))" 0 MODULE LOAD /m`:   true,
		`EVAL "redis.call('config','set','hz',ARGV[1])" 0`:   true,
		"CONFIG SET dir /dev/fd":                             false,
		"CONFIG SET dir sub dbfilename other.rdb":            false,
		`CONFIG SET aclfile ""`:                              false,
		"CONFIG SET any-name /tmp":                           true,
		"CONFIG SET preload-file rdb:/tmp/dump.rdb":          true,
		`CONFIG SET a-list "x, ../y"`:                        true,
		"CONFIG SET requirepass a/b..c":                      false,
		`EVAL "redis.call('config','set','hz','10')" 0`:      false,
		"CONFIG GET dir /tmp":                                false,
		"MODULE LOAD none":                                   false,
		"MODULE LOAD ./slotdiff.so":                          false,
		"SET dir /tmp":                                       false,
	} {
		for _, g := range []Guard{{}, OnlyPaths()} {
			wantRefused(t, command, g.Command(split([]byte(command))...), refused)
		}
	}
}

func TestPathsInDirectives(t *testing.T) {
	for line, refused := range map[string]bool{
		"cluster-config-file /tmp/x":     true,
		`aclfile "\x2e\x2e/x"`:           true,
		`"\x6cogfile" /tmp/x`:            true,
		"appenddirname ..":               true,
		"pidfile /tmp/x":                 true,
		"unixsocket /tmp/x":              true,
		"include more.conf":              true,
		"loadmodule ./m":                 true,
		"rename-command Config c":        true,
		"rename-command MIGRATE m":       true,
		`rename-command CONFIG ""`:       false,
		"rename-command ROLE r":          false,
		"loadmodule ./slotdiff.so":       false,
		"cluster-config-file sub/x.conf": false,
		"preload-file aof:/tmp/x":        true,
		"preload-file rdb:../x":          true,
		"new-directive on /tmp/x":        true,
		"preload-file rdb:dump.rdb":      false,
		"bind 127.0.0.1 -::1":            false,
		"save ":                          false,
	} {
		name, value, _ := strings.Cut(line, " ")
		wantRefused(t, line, OnlyPaths().Start([][2]string{{name, value}}, nil), refused)
	}
}

func TestPathsInFiles(t *testing.T) {
	const command = "*4\r\n$6\r\nCONFIG\r\n$3\r\nSET\r\n$3\r\ndir\r\n$1\r\n/\r\n"
	for _, tt := range []struct {
		name, content string
		refused       bool
	}{
		{"a.aof", command, true},
		{"a.aof", "REDIS0011\xff12345678" + command, true},
		{"a.aof", "*4x\n$+6\nCONFIGxx$ 3\nSET..$3\ndir..$1\n/..", true},
		{"a.aof", strings.Replace(command, "/", ".", 1), false},
		{"a.aof", "*9\r\n$99\r\nCONFIG", false},
		{"../a", "", true},
		{"slotdiff.so", "", true},
	} {
		wantRefused(t, tt.name+" "+tt.content, Guard{}.Start(nil, map[string][]byte{tt.name: []byte(tt.content)}), tt.refused)
	}
}
