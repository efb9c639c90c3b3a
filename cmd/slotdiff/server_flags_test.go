//go:build slow

package main

import (
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

// A flag that names a server which does not exist must end every command, with an error about that server or that flag.
func TestNoFlagThatNamesAServerIsIgnored(t *testing.T) {
	t.Parallel()
	w := plainWorkspace(t)
	for name, text := range map[string]string{
		"ping.case":  "node a\n----\nok\n\na PING\n----\n+PONG\n",
		"input":      "RCmb",
		"a.trace":    "swarm 1\nnodes master\nmaster/c do PING\n",
		"real.txt":   "cluster engine=servers seed=1 nodes=3 masters=3\n+10 wait\n",
		"simulated":  "cluster engine=simulator seed=1 nodes=6 masters=3\n+0 converge within=60000\n",
		"alone.case": "compare: none\n\nnode a\n----\nok\n",
	} {
		w.write(t, name, text)
	}
	saved := []string{"ping.case", "alone.case", "a.trace", "real.txt", "simulated"}
	// A command that is not listed needs no arguments.
	arguments := map[string][]string{
		"run":            saved,
		"reduce":         saved,
		"replay":         slices.Concat(saved, []string{"input", "--bisect a.trace", "--bisect alone.case"}),
		"control":        {"ping.case"},
		"record":         {"ping.case"},
		"fuzz garbage":   {"--new --oracle bundled", "--execs 1"},
		"fuzz bus":       {"", "--control"},
		"calibrate fuzz": nil, // it needs a checkout, and passes the flag to the fuzzers
	}
	var visit func(cmd *cobra.Command)
	visit = func(cmd *cobra.Command) {
		name := strings.TrimPrefix(cmd.CommandPath(), "slotdiff ")
		lines, listed := arguments[name]
		if !listed {
			lines = []string{""}
		}
		for _, flag := range []string{"oracle", "target", "upgrade-from"} {
			for _, line := range lines {
				if cmd.Flags().Lookup(flag) == nil {
					continue
				}
				if flag != "oracle" && cmd.Flags().Lookup("oracle") != nil && name != "fuzz garbage" {
					line += " --oracle bundled" // the default would look for Redis
				}
				wantServerNoticed(t, w, name+" "+line, flag)
			}
		}
		for _, sub := range cmd.Commands() {
			visit(sub)
		}
	}
	visit(root())
}

func wantServerNoticed(t *testing.T, w *workspace, line, flag string) {
	t.Helper()
	wanted := []int{3}
	if strings.Contains(line, "--bisect") {
		wanted = []int{125, 255}
	}
	code, out := w.tool(t, append(strings.Fields(line), "--"+flag, "cmd:./nonesuch")...)
	_, message, _ := strings.Cut(out, "slotdiff: ")
	if !slices.Contains(wanted, code) || !strings.Contains(message, "nonesuch") && !strings.Contains(message, flag) {
		t.Errorf("%s --%s: exit code %d\n%s", line, flag, code, out)
	}
}
