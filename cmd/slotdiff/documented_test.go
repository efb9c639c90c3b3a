package main

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/slotdiff/slotdiff/internal/setuptest"
)

// checkoutDir is the root of the repository, relative to this package.
const checkoutDir = "../.."

var (
	quotedText = regexp.MustCompile(`"[^"]*"`) // such as a server's own flags
	fencedCode = regexp.MustCompile("(?ms)^```[a-z]*\n(.*?)^```")
	inlineCode = regexp.MustCompile("`([^`\n]+)`")
	lowerWord  = regexp.MustCompile(`^[a-z][a-z-]*$`)
	slowFile   = regexp.MustCompile(`^//go:build .*slow`)
	upperWord  = regexp.MustCompile(`^[A-Z]+$`)
)

// pages returns the Markdown files of the manual.
func pages(t *testing.T) (files []string) {
	t.Helper()
	for _, pattern := range []string{"*.md", "docs/*.md", "docs/*/*.md", "fixtures/*/*.md"} {
		found, err := filepath.Glob(filepath.Join(checkoutDir, pattern))
		if err != nil || len(found) == 0 {
			t.Fatalf("no page matches %s: %v", pattern, err)
		}
		files = append(files, found...)
	}
	return files
}

// codeLines returns the lines of a page's fenced blocks and its inline code, without prompts and comments.
func codeLines(page string) (lines []string) {
	add := func(line string) {
		line, _, _ = strings.Cut(strings.TrimPrefix(strings.TrimSpace(line), "$ "), " #")
		lines = append(lines, strings.TrimSpace(line))
	}
	for _, block := range fencedCode.FindAllStringSubmatch(page, -1) {
		for line := range strings.Lines(block[1]) {
			add(line)
		}
	}
	for _, code := range inlineCode.FindAllStringSubmatch(fencedCode.ReplaceAllString(page, ""), -1) {
		add(code[1])
	}
	return lines
}

// missingIn returns what a command line names that does not exist: a command or flag of slotdiff, a recipe of the Justfile, or a directory
// given to go. It returns "" if all exist.
func missingIn(line, justfile string) string {
	words := strings.Fields(quotedText.ReplaceAllString(strings.Replace(line, "go run ./cmd/slotdiff", "slotdiff", 1), "QUOTED"))
	if len(words) < 2 {
		return ""
	}
	switch words[0] {
	case "just":
		if !regexp.MustCompile(`(?m)^` + regexp.QuoteMeta(words[1]) + `( [^:\n]*)?:`).MatchString(justfile) {
			return "recipe " + words[1]
		}
	case "go":
		for _, w := range words {
			if _, err := os.Stat(filepath.Join(checkoutDir, strings.TrimSuffix(w, "/..."))); strings.HasPrefix(w, "./") && err != nil {
				return "directory " + w
			}
			if words[1] == "test" && strings.HasPrefix(w, "./") && lacksSlowTag(words, w) {
				return "-tags slow"
			}
		}
	case "slotdiff":
		return missingInArgs(words[1:])
	}
	return ""
}

// lacksSlowTag reports whether a go test command selects tests of dir only in files that it does not compile. It would pass without running any.
func lacksSlowTag(words []string, dir string) bool {
	selected := ""
	for _, flag := range []string{"-run", "-bench"} {
		if at := slices.Index(words[:len(words)-1], flag); at >= 0 {
			selected = strings.Trim(words[at+1], "'")
		}
	}
	test := regexp.MustCompile(`(?m)^func (Test|Benchmark)\w*(` + selected + `)`)
	files, _ := filepath.Glob(filepath.Join(checkoutDir, dir, "*_test.go"))
	inSlowFile := false
	for _, file := range files {
		if text, _ := os.ReadFile(file); test.Match(text) {
			if !slowFile.Match(text) {
				return false
			}
			inSlowFile = true
		}
	}
	return inSlowFile && !slices.Contains(words, "slow")
}

func missingInArgs(args []string) string {
	if end := slices.IndexFunc(args, func(w string) bool { return w == "&&" || w == "|" }); end >= 0 {
		args = args[:end]
	}
	tool := root()
	tool.InitDefaultCompletionCmd()
	tool.InitDefaultHelpCmd()
	cmd, rest, _ := tool.Find(args) // an unknown command is left in rest
	takesNoWord := func(w string) bool {
		return !cmd.Runnable() || cmd.HasSubCommands() && cmd.ValidateArgs([]string{w}) != nil
	}
	if len(rest) > 0 && !strings.HasPrefix(rest[0], "-") && takesNoWord(rest[0]) {
		if upperWord.MatchString(rest[0]) { // a placeholder, such as ENGINE: the flags must fit some subcommand
			for _, sub := range cmd.Commands() {
				if missingFlag(sub, rest) == "" {
					return ""
				}
			}
		}
		return "command " + rest[0]
	}
	return missingFlag(cmd, rest)
}

func missingFlag(cmd *cobra.Command, args []string) string {
	cmd.InitDefaultHelpFlag()
	for _, w := range args {
		w, _, _ = strings.Cut(w, "=")
		if name, ok := strings.CutPrefix(w, "--"); ok && lowerWord.MatchString(name) && cmd.Flag(name) == nil {
			return "flag " + w
		}
	}
	return ""
}

func TestDocumentedCommandsExist(t *testing.T) {
	t.Parallel()
	justfile := string(setuptest.Read(t, filepath.Join(checkoutDir, "Justfile")))
	problems := func(page string) (list []string) {
		for _, line := range codeLines(page) {
			if missing := missingIn(line, justfile); missing != "" {
				list = append(list, fmt.Sprintf("%s: no %s", line, missing))
			}
		}
		return list
	}
	for _, page := range pages(t) {
		for _, p := range problems(string(setuptest.Read(t, page))) {
			t.Errorf("%s: %s", page, p)
		}
	}

	got := problems("Run `slotdiff fuzz all2`, `slotdiff fuzz ENGINE --sede`, `slotdiff run --seed 1` or `go test ./gone/...`.\n\n" +
		"```sh\n$ just tset   # all\ngo run ./cmd/slotdiff fuzz bus --large=1\ngo test ./node/server -run AOF\n```\n")
	want := []string{
		"just tset: no recipe tset", "go run ./cmd/slotdiff fuzz bus --large=1: no flag --large",
		"go test ./node/server -run AOF: no -tags slow",
		"slotdiff fuzz all2: no command all2", "slotdiff fuzz ENGINE --sede: no command ENGINE",
		"go test ./gone/...: no directory ./gone/...",
	}
	if !slices.Equal(got, want) {
		t.Errorf("a wrong page has the problems %q, want %q", got, want)
	}
}
