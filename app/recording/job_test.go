//go:build slow

package recording

import (
	"io"
	"os"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/catalog"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
)

func TestRewriteWritesThroughALinkAndKeepsTheMode(t *testing.T) {
	job := Job{Redis: oracletest.Redis(t), Out: io.Discard, Warn: func(line string) { t.Error(line) }}
	dir := t.TempDir()
	file, link := dir+"/ping.case", dir+"/link.case"
	if err := os.WriteFile(file, []byte("node a\n----\n\na PING\n----\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink("ping.case", link); err != nil {
		t.Fatal(err)
	}
	if err := job.Rewrite(t.Context(), []*scenario.Case{catalog.LoadFile(link)}); err != nil {
		t.Fatal(err)
	}
	if text := string(setuptest.Read(t, file)); !strings.Contains(text, "+PONG") {
		t.Errorf("the linked file is not recorded:\n%s", text)
	}
	if _, err := os.Readlink(link); err != nil {
		t.Errorf("the link is gone: %v", err)
	}
	if info, err := os.Stat(file); err != nil || info.Mode() != 0o600 {
		t.Errorf("the mode has changed: %v, %v", info, err)
	}
}
