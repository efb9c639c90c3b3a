//go:build slow

package main

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/setuptest"
)

// contribution changes the bundled node: it adds the command GETLEN as docs/guides/node.md says, and swaps the halves of the backlog's ring.
// It also lists CLUSTERSCAN, which only Valkey's cases send.
var contribution = []struct{ file, old, new string }{
	{
		"node/command/table/own.go", "var own = []ownCommand{",
		`var own = []ownCommand{{Name: "getlen", Arity: 2, Flags: []string{"readonly"}, FirstKey: 1, LastKey: 1, KeyStep: 1, Group: "string"},
		{Name: "clusterscan", Arity: 1, Group: "cluster"},`,
	},
	{"node/command/commands.go", `"lolwut": lolwut,`, `"lolwut": lolwut, "getlen": func(_ *Engine, c *client.Conn) { c.Int(int64(len(c.Argv[1]))) },
		"clusterscan": func(_ *Engine, c *client.Conn) { c.Array(0) },`},
	{"node/repl/backlog.go", "h.buf[h.start:], h.buf[:h.start]", "h.buf[:h.start], h.buf[h.start:]"},
}

// buildContribution returns the --target of a bundled node with the contribution.
func buildContribution(t *testing.T) string {
	t.Helper()
	sources := map[string]string{}
	for _, edit := range contribution {
		file, err := filepath.Abs(filepath.Join(checkoutDir, edit.file))
		if err != nil {
			t.Fatal(err)
		}
		text := string(setuptest.Read(t, file))
		if !strings.Contains(text, edit.old) {
			t.Fatalf("%s has no %s", edit.file, edit.old)
		}
		sources[file] = strings.Replace(text, edit.old, edit.new, 1)
	}
	program := filepath.Join(t.TempDir(), "slotnode")
	build := exec.CommandContext(t.Context(), "go", "build", "-overlay", writeOverlay(t, sources), "-o", program, "../slotnode")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return "cmd:" + program
}

func TestGateOfTheNodeJudgesAContribution(t *testing.T) {
	longtest.Rotate(t)
	t.Parallel()
	target, w := buildContribution(t), publicWorkspace(t)
	const usesGetLen = "compare: recording\n\nnode a\n----\nok\n\na CLUSTER ADDSLOTSRANGE 0 8191\n----\n+OK\n\n" +
		"a COMMAND GETKEYS GETLEN k\n----\n*1\n  \"k\"\n\na GETLEN {a}k\n----\n-CLUSTERDOWN Hash slot not served\n\n" +
		"a CLUSTERSCAN\n----\n*0\n"
	w.write(t, "getlen.case", usesGetLen)
	for _, tc := range []struct {
		line, says string
		code       int
	}{
		{"run --profile node", "no case uses CLUSTERSCAN, GETLEN", outcome.ExitDifferent},
		{"run --profile node --shard 2/2", "no case uses CLUSTERSCAN, GETLEN", outcome.ExitDifferent},
		{"run getlen.case node/* --profile node,fixes", "2 same", outcome.ExitOK},
		{"run matrix/own_slot matrix/foreign_slot", "2 same", outcome.ExitOK},
		{"run limits/backlog_wraps --retries 0", "limits/backlog_wraps", outcome.ExitDifferent},
	} {
		code, out := w.tool(t, append(strings.Fields(tc.line), "--oracle", "recorded", "--target", target)...)
		if code != tc.code || !strings.Contains(out, tc.says) {
			t.Errorf("%s: exit code %d, want %d and %q\n%s", tc.line, code, tc.code, tc.says, out)
		}
	}
}
