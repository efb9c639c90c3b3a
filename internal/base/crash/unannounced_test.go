package crash_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/harness/client"
	"github.com/slotdiff/slotdiff/internal/base/crash"
	"github.com/slotdiff/slotdiff/internal/base/longtest"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
)

func TestCrashAtLoglevelNothing(t *testing.T) {
	longtest.Slow(t)
	t.Run("redis", func(t *testing.T) { crashQuietly(t, oracletest.Redis(t)) })
	t.Run("valkey", func(t *testing.T) { crashQuietly(t, oracletest.Server(t, "valkey", "9")) })
}

func crashQuietly(t *testing.T, d oracle.Driver) {
	for _, row := range []struct{ level, how, want string }{
		{"notice", "SEGFAULT", "signal 11 in debugCommand < call"},
		{"nothing", "SEGFAULT", "signal 11 in debugCommand < call"},
		{"nothing", "ASSERT", "crash in debugCommand < call"},
		{"nothing", "PANIC", "crash in debugCommand < call"},
	} {
		n := oracletest.Start(t, d, oracle.NodeSpec{Name: "a"})
		conn, err := client.Dial(t.Context(), n.Addr(), time.Minute)
		if err != nil {
			t.Fatal(err)
		}
		_, err = conn.Pipeline([]string{"CONFIG", "SET", "loglevel", row.level}, []string{"DEBUG", row.how})
		conn.Close()
		if err == nil {
			t.Fatalf("%v: the server survives", row)
		}
		<-n.Done()
		// Callers that have only the error's text must find the same key.
		if exit, ok := errors.AsType[*oracle.ExitError](n.Err()); !ok || exit.Cause != row.want || key(exit.Error()) != row.want {
			t.Errorf("%v: %v", row, n.Err())
		}
	}
}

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
