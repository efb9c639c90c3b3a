package provision

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestPin(t *testing.T) {
	for want, pinned := range map[Want]string{
		{"redis", "8.6"}: "8.6.3", {"redis", "8.6.7"}: "8.6.7", {"redis", "7"}: "7.4.10", {"valkey", "9"}: "9.1.2", {"redis", "5.0"}: "",
	} {
		if got, err := Pin(want); (err != nil) != (pinned == "") || err == nil && got.Version != pinned {
			t.Errorf("%s is pinned to %s (%v), want %q", want, got.Version, err, pinned)
		}
	}
}

func TestArchiveOf(t *testing.T) {
	t.Setenv(hashesVariable, "")
	if _, err := archiveOf(t.Context(), Want{"redis", "7.4"}); err == nil || !strings.Contains(err.Error(), hashesVariable) {
		t.Errorf("without a table: %v", err)
	}
	table := filepath.Join(t.TempDir(), "hashes")
	os.WriteFile(table, []byte("# hashes\r\nhash redis-7.4.1.tar.gz sha256 11 file:a\r\nhash redis-7.4.10.tar.gz sha256 22 file:b\r\n"+
		"hash redis-2.8.0.tar.gz sha1 33 file:c\r\n"), 0o644)
	t.Setenv(hashesVariable, table)
	if got, err := archiveOf(t.Context(), Want{"redis", "7.4"}); err != nil || got != (release{"7.4.10", "file:b", "22"}) {
		t.Errorf("7.4 is %v, %v", got, err)
	}
	if _, err := archiveOf(t.Context(), Want{"redis", "2.8.0"}); err == nil || !strings.Contains(err.Error(), "has no line") {
		t.Errorf("an archive without a SHA-256: %v", err)
	}
}
