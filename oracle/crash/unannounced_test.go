package crash_test

import (
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/oracle/crash"
)

func key(log string) string {
	if r := crash.Final(log); r != nil {
		return r.Key()
	}
	return ""
}

func TestWhichStackIsAnnounced(t *testing.T) {
	const (
		stack = "\n------ STACK TRACE ------\nEIP:\nkv(first+0x1) [0x1]\n\n7 kv *\nkv(first+0x1) [0x1]\n\n------ STACK TRACE DONE ------\n"
		line  = "7:M 01 Jan 2027 05:44:19.371 * DB saved on disk\n"
	)
	second := strings.ReplaceAll(stack, "first", "second")
	for _, row := range []struct{ log, status, want string }{
		{line + stack, "signal: floating point exception (core dumped)", "signal 8 in first"},
		{stack + second, "exit status 139", "signal 11 in first"},
		{stack + line + second, "exit status 139", "signal 11 in second"},
		{stack + line, "exit status 139", ""},
		{stack, "signal: killed", ""},
		{stack, "exit status 0", ""},
		{"------ STACK TRACE ------", "exit status 139", ""},
	} {
		if got := key(crash.Announce(row.log, row.status)); got != row.want {
			t.Errorf("%s: got %q, want %q for\n%s", row.status, got, row.want, row.log)
		}
	}
}
