//go:build slow

package server

import (
	"bytes"
	"fmt"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/wire/resp"
)

// A save in the background has what was there when it began, whatever is written, deleted or flushed while it runs.
func TestBackgroundSave(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	n := start(t, dir)
	own(t, n)
	c, r := n.dialClient()
	var b []byte
	const keys = 5000 // more than one batch
	for i := range keys {
		b = resp.AppendCommandStrings(b, "RPUSH", fmt.Sprint("list", i), "a", "b")
	}
	b = resp.AppendCommandStrings(b, "BGSAVE")
	for i := range keys {
		b = resp.AppendCommandStrings(b, "LPOP", fmt.Sprint("list", i))
	}
	b = resp.AppendCommandStrings(b, "SET", "later", "v")
	b = resp.AppendCommandStrings(b, "FLUSHDB")
	c.Write(b)
	for range 2*keys + 3 {
		readReply(t, r)
	}
	n.await("INFO persistence", "rdb_bgsave_in_progress:0")
	c.Write(resp.AppendCommandStrings(nil, "SHUTDOWN", "NOSAVE"))
	if _, err := r.ReadRaw(); err == nil {
		t.Error("SHUTDOWN was answered")
	}
	n.stop()

	n = start(t, dir)
	n.await("CLUSTER INFO", "cluster_state:ok")
	n.equal("DBSIZE", fmt.Sprintf(":%d\r\n", keys))
	for _, i := range []int{0, 1, 777, keys - 1} {
		n.equal(fmt.Sprintf("LRANGE list%d 0 -1", i), "*2\r\n$1\r\na\r\n$1\r\nb\r\n")
	}
	if left, _ := filepath.Glob(filepath.Join(dir, "temp-*")); len(left) > 0 {
		t.Errorf("left behind: %v", left)
	}
}

// A damaged file is rejected with the offset of the damage, and left unchanged.
func TestDamagedDump(t *testing.T) {
	t.Parallel()
	whole := []byte(readFile(t, "../rdb/testdata/dump.rdb"))
	flipped := bytes.Clone(whole)
	flipped[bytes.Index(flipped, []byte("8.6.3"))] ^= 1
	for want, b := range map[string][]byte{
		"dump.rdb: offset 100: unexpected EOF":           whole[:100],
		"dump.rdb: offset 0: wrong signature":            []byte("something else"),
		"dump.rdb: offset " + strconv.Itoa(len(whole)-8): flipped,
	} {
		dir := dirWith(t, "dump.rdb", string(b))
		expectNoStart(t, dir, "", want, "Fatal error loading the DB, check server logs. Exiting.")
		if readFile(t, dir, "dump.rdb") != string(b) {
			t.Errorf("%s: the file was changed", want)
		}
	}
}

// A save that another one overtakes may still be reading values while clients change them.
func TestOvertakenSave(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir())
	own(t, n)
	c, r := n.dialClient()
	var b []byte
	replies := 0
	add := func(words ...string) {
		b = resp.AppendCommandStrings(b, words...)
		replies++
	}
	for i := range 3000 {
		add("ZADD", fmt.Sprint("z", i), "1", "a", "2", "b")
	}
	for range 5 {
		add("BGSAVE")
		for i := range 300 {
			add("ZADD", fmt.Sprint("z", i), "3", "a")
		}
		add("SAVE")
		for i := range 3000 {
			add("ZINCRBY", fmt.Sprint("z", i), "1", "c")
		}
	}
	go c.Write(b)
	for range replies {
		if got, err := r.ReadRaw(); err != nil || got[0] == '-' && !strings.Contains(string(got), "in progress") {
			t.Fatalf("%q %v", got, err)
		}
	}
}
