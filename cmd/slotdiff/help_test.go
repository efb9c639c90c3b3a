package main

import (
	"bytes"
	"regexp"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/spf13/cobra"
)

// describedFlag matches a flag that is the subject of a sentence or a clause.
var describedFlag = regexp.MustCompile(`(?:^|\n\n|[.,:]\s+(?:and\s+)?)--([a-z-]+)`)

// The help of every command fits into 80 columns, shows an example, has no markup, and describes only its own flags.
func TestHelp(t *testing.T) {
	var check func(cmd *cobra.Command)
	check = func(cmd *cobra.Command) {
		if cmd.Name() == "completion" || cmd.Name() == "help" || cmd.Hidden {
			return // cobra's own
		}
		t.Run(cmd.CommandPath(), func(t *testing.T) {
			if first, _, _ := strings.Cut(cmd.Long, "\n\n"); grouped(cmd) != nil && first != "" && !strings.HasSuffix(first, ".") {
				t.Errorf("the brief help ends within a sentence: %s", first)
			}
			var out bytes.Buffer
			cmd.SetOut(&out)
			if err := cmd.Help(); err != nil {
				t.Fatal(err)
			}
			for line := range strings.Lines(out.String()) {
				line = strings.TrimRight(line, "\n")
				if n := utf8.RuneCountInString(line); n > helpWidth {
					t.Errorf("%d columns: %s", n, line)
				}
				if strings.Contains(line, "`") {
					t.Errorf("a backtick: %s", line)
				}
			}
			for _, flag := range describedFlag.FindAllStringSubmatch(cmd.Long, -1) {
				if cmd.Flags().Lookup(flag[1]) == nil {
					t.Errorf("it describes --%s, which the command does not have", flag[1])
				}
			}
			if cmd.Runnable() && !strings.Contains(out.String(), "\nExample:\n  "+cmd.CommandPath()+" ") {
				t.Error("there is no example that begins with the command")
			}
		})
		for _, sub := range cmd.Commands() {
			check(sub)
		}
	}
	check(root())
}

func helpOutput(t *testing.T, args ...string) string {
	t.Helper()
	var out bytes.Buffer
	cmd := root()
	cmd.SetOut(&out)
	cmd.SetArgs(args)
	if err := cmd.Execute(); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

// The first screen leads with the three uses, and leaves the commands for developers to slotdiff help.
func TestFirstScreen(t *testing.T) {
	first, full := helpOutput(t, "--help"), helpOutput(t, "help")
	lead, _, _ := strings.Cut(first, "Usage:")
	for _, example := range []string{"run --new", "fuzz", "replay"} {
		if !strings.Contains(lead, "\n  slotdiff "+example+" ") {
			t.Errorf("there is no example of %s:\n%s", example, lead)
		}
	}
	for _, line := range []string{"Exit codes:", "  calibrate ", "  bench ", "  lever ", "  verify-pack "} {
		if strings.Contains(first, line) || !strings.Contains(full, line) {
			t.Errorf("want %q only in the full help:\n%s\n%s", line, first, full)
		}
	}
}

// --help fits on one screen, and names every flag that the full help describes.
func TestBriefHelp(t *testing.T) {
	const screen = 40
	brief, full := helpOutput(t, "run", "--help"), helpOutput(t, "help", "run")
	if n := strings.Count(brief, "\n"); n > screen {
		t.Errorf("%d lines:\n%s", n, brief)
	}
	flags := regexp.MustCompile(`(?m)^ +(?:-., )?(--[a-z-]+)  ?`).FindAllStringSubmatch(full, -1)
	for _, flag := range flags {
		if !strings.Contains(brief, flag[1]) {
			t.Errorf("it does not name %s", flag[1])
		}
	}
	if len(flags) <= manyFlags {
		t.Errorf("the full help describes %d flags:\n%s", len(flags), full)
	}
}

func TestFirstScreenListsSixCommands(t *testing.T) {
	var names []string
	for _, m := range regexp.MustCompile(`(?m)^  ([a-z-]+)  +[A-Z]`).FindAllStringSubmatch(helpOutput(t, "--help"), -1) {
		names = append(names, m[1])
	}
	if got := strings.Join(names, " "); got != "run fuzz replay reduce doctor merge" {
		t.Errorf("it lists %s", got)
	}
}
