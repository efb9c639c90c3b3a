//go:build slow

package process_test

import (
	"errors"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/crash"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
)

func TestCrashAtLoglevelNothing(t *testing.T) {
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
		if exit, ok := errors.AsType[*oracle.ExitError](n.Err()); !ok || exit.Cause != row.want || finalKey(exit.Error()) != row.want {
			t.Errorf("%v: %v", row, n.Err())
		}
	}
}

func finalKey(log string) string {
	if r := crash.Final(log); r != nil {
		return r.Key()
	}
	return ""
}
