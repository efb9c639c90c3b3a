package command

import "testing"

// rename-command applies to clients and their scripts, but not to ACL rules. The replies are those of Redis 8.6.3.
func TestRenameCommand(t *testing.T) {
	newRig(t, "rename-command GET READ", "rename-command SET ''", "rename-command CONFIG settings").run(`
		a GET => -ERR unknown command 'GET'
		a SET => -ERR unknown command 'SET'
		a read b => $-1
		a READ foo => -MOVED 12182 127.0.0.1:7001
		a EVAL "return redis.call('read', KEYS[1])" 1 b => $-1
		a SETTINGS GET port => *2|$4|port|$4|7000
		a SETTINGS nosuch => -ERR unknown subcommand 'nosuch'. Try SETTINGS HELP.
		a ACL SETUSER u +get => +OK
		a COMMAND GETKEYS read x => *1|$1|x
	`)
}
