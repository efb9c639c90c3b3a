package main

import (
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/charmbracelet/x/ansi"
	"github.com/charmbracelet/x/term"
	mango "github.com/muesli/mango-cobra"
	"github.com/muesli/roff"
	"github.com/spf13/cobra"

	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// The help is helpWidth columns wide in a file or pipe, and at most helpMaxWidth in a terminal.
const (
	helpWidth    = 80
	helpMaxWidth = 100
)

// usageTemplate is cobra's own, with flags wrapped to the width of the terminal.
const usageTemplate = `Usage:
{{- if or (not .HasAvailableSubCommands) (takesNames .)}}
  {{.UseLine}}
{{- end}}
{{- if .HasAvailableSubCommands}}
  {{.CommandPath}} [command]
{{- end}}
{{- if .HasExample}}

Example:
  {{.Example}}
{{- end}}
{{- if .HasAvailableSubCommands}}{{$commands := .Commands}}{{range $group := groups .}}

{{.Title}}:
{{- range $commands}}{{if and (eq .GroupID $group.ID) (or .IsAvailableCommand (eq .Name "help"))}}
  {{rpad .Name .NamePadding}} {{.Short}}
{{- end}}{{end}}
{{- end}}{{end}}
{{- if .HasAvailableLocalFlags}}

{{flagsHelp . | trimTrailingWhitespaces}}
{{- end}}
{{- if .HasAvailableInheritedFlags}}

Global flags:
{{flags .InheritedFlags | trimTrailingWhitespaces}}
{{- end}}
{{- if .HasAvailableSubCommands}}

Run {{.CommandPath}} [command] --help for details.
{{- end}}
{{- if isFirstScreen .}}
Run slotdiff help for more commands, the words of a result and the exit codes.
{{- end}}
`

const helpTemplate = `{{with description .}}{{wrap .}}

{{end}}{{if or .Runnable .HasSubCommands}}{{.UsageString}}{{end}}`

// entry matches a row of a table in a help text: an indented line with at least two spaces between its two columns.
var entry = lazyre.New(`^( +\S.*? {2,})(\S.*)$`)

// wrap fills the paragraphs of a help text to the width of the terminal. If a row of a table does not fit, its second column continues on the next
// line.
func wrap(text string) string {
	var out, paragraph []string
	flow := func() {
		if len(paragraph) > 0 {
			out = append(out, fill(strings.Join(paragraph, " "), columns()))
			paragraph = nil
		}
	}
	for line := range strings.SplitSeq(strings.TrimSpace(text), "\n") {
		if line != "" && line[0] != ' ' {
			paragraph = append(paragraph, line)
			continue
		}
		flow()
		if m := entry.FindStringSubmatch(line); m != nil {
			below := "\n" + strings.Repeat(" ", len(m[1]))
			line = m[1] + strings.ReplaceAll(fill(m[2], columns()-len(m[1])), "\n", below)
		}
		out = append(out, line)
	}
	flow()
	return strings.Join(out, "\n")
}

// fill breaks a text at spaces, never within a flag or a file name.
func fill(text string, width int) string {
	var b strings.Builder
	at := 0
	for word := range strings.FieldsSeq(text) {
		n := utf8.RuneCountInString(word)
		switch {
		case at == 0:
		case at+1+n > width:
			b.WriteByte('\n')
			at = 0
		default:
			b.WriteByte(' ')
			at++
		}
		b.WriteString(word)
		at += n
	}
	return b.String()
}

func init() { cobra.EnableCommandSorting = false }

// addGroup adds commands, which the help lists under one title and in this order.
func addGroup(root *cobra.Command, title string, commands ...*cobra.Command) {
	root.AddGroup(&cobra.Group{ID: title, Title: title})
	for _, cmd := range commands {
		cmd.GroupID = title
	}
	root.AddCommand(commands...)
}

// isFirstScreen reports whether the user ran slotdiff alone or with --help. The command "help" shows more.
func isFirstScreen(cmd *cobra.Command) bool { return !cmd.HasParent() && cmd.CalledAs() != "" }

// setHelp installs the help templates, and the hidden command that prints the manual page.
func setHelp(root *cobra.Command) {
	cobra.AddTemplateFunc("flags", usages)
	cobra.AddTemplateFunc("flagsHelp", flagsHelp)
	cobra.AddTemplateFunc("description", description)
	cobra.AddTemplateFunc("wrap", wrap)
	cobra.AddTemplateFunc("takesNames", func(cmd *cobra.Command) bool { return strings.Contains(cmd.Use, " ") })
	cobra.AddTemplateFunc("isFirstScreen", isFirstScreen)
	cobra.AddTemplateFunc("groups", func(cmd *cobra.Command) []*cobra.Group {
		if groups := cmd.Groups(); groups != nil {
			return slices.DeleteFunc(slices.Clone(groups), func(g *cobra.Group) bool { return g.ID != mainGroup && isFirstScreen(cmd) })
		}
		return []*cobra.Group{{Title: "Commands"}}
	})
	root.SetUsageTemplate(usageTemplate)
	root.SetHelpTemplate(helpTemplate)
	printHelp := root.HelpFunc()
	root.SetHelpFunc(func(cmd *cobra.Command, args []string) { // cobra would report a closed pipe as an error
		var text strings.Builder
		stdout := cmd.OutOrStdout()
		cmd.SetOut(&text)
		printHelp(cmd, args)
		cmd.SetOut(stdout)
		if _, err := io.WriteString(stdout, text.String()); err != nil {
			printError(cmd.ErrOrStderr(), err)
		}
	})
	root.AddCommand(&cobra.Command{
		Use: "man", Short: "Print the manual page", Hidden: true, Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			page, err := mango.NewManPage(1, cmd.Root())
			if err != nil {
				return err
			}
			_, err = fmt.Fprint(cmd.OutOrStdout(), page.Build(roff.NewDocument()))
			return err
		},
	})
}

// columns is how wide the help may be.
func columns() int {
	if w, _, err := term.GetSize(os.Stdout.Fd()); err == nil && w > 0 {
		return min(w, helpMaxWidth)
	}
	return helpWidth
}

func wordsHelp() string {
	lines := []string{"Results:"}
	for _, w := range outcome.Words() {
		lines = append(lines, fmt.Sprintf("  %-12s  %s", w, w.Meaning()))
	}
	return strings.Join(lines, "\n")
}

func exitCodesHelp() string {
	lines := []string{"Exit codes:"}
	for code, meaning := range outcome.ExitMeanings {
		lines = append(lines, fmt.Sprintf("  %d  %s", code, strings.ReplaceAll(ansi.Wordwrap(meaning, 74, ""), "\n", "\n     ")))
	}
	return strings.Join(lines, "\n")
}
