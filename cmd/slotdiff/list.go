package main

import (
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/charmbracelet/x/ansi"
	"github.com/spf13/cobra"

	"github.com/slotdiff/slotdiff/app/setup/selection"
	"github.com/slotdiff/slotdiff/harness/report"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

const listHelp = `Lists the cases that a pattern matches. On a terminal, it says what each case tests.
In a pipe or a file, it gives each case's scenario, contract row, class and anchors.`

func listCommand() *cobra.Command {
	var asJSON bool
	cmd := &cobra.Command{
		Use:     "list [PATTERN...]",
		Short:   "List the cases",
		Long:    listHelp + "\n\n" + patternHelp,
		Example: "slotdiff list E003 'bus/*'",
		RunE: func(cmd *cobra.Command, args []string) error {
			list, invalid, err := selection.Valid(args, scenario.MixesListed)
			if err != nil {
				return err
			}
			return selection.WithInvalid(printList(cmd.OutOrStdout(), list, asJSON), invalid)
		},
		ValidArgsFunction: completeCases,
	}
	jsonFlag(cmd.Flags(), &asJSON)
	return cmd
}

// listed is one case in the JSON form of list.
type listed struct {
	Case     string   `json:"case"`
	Mix      []string `json:"mix,omitempty"` // nodes that run the reference server on both sides
	Scenario string   `json:"scenario"`
	Contract string   `json:"contract,omitempty"`
	Anchors  []string `json:"anchors"`
	Class    string   `json:"class"`
	Recorded string   `json:"recorded"`
	Steps    int      `json:"steps"`
	About    string   `json:"about,omitempty"`
}

func printList(w io.Writer, list []*scenario.Case, asJSON bool) error {
	rows := make([]listed, len(list))
	for i, c := range list {
		rows[i] = listed{
			Case: c.Name(), Mix: c.Mix, Scenario: c.Header.Scenario, Contract: c.Header.Contract, Anchors: c.Header.Anchors,
			Class: string(c.Header.Class), Recorded: c.Header.Recorded, Steps: len(c.StepList()), About: about(c),
		}
	}
	if asJSON {
		return printJSON(w, rows)
	}
	printRows := printColumns
	if f, isFile := w.(*os.File); isFile && report.Terminal(f).Live {
		printRows = func(w io.Writer, rows []listed) error { return printPurposes(w, rows, report.Terminal(f).Width) }
	}
	if err := printRows(w, rows); err != nil {
		return err
	}
	mixed := ""
	mixes := slices.DeleteFunc(slices.Clone(list), func(c *scenario.Case) bool { return c.Mix == nil })
	if len(mixes) > 0 {
		mixed = fmt.Sprintf(", %d of them mixes of %d", len(mixes), len(scenario.Files(mixes)))
	}
	_, err := fmt.Fprintf(w, "%d cases%s\n", len(rows), mixed)
	return err
}

// about returns the first paragraph of the comment at the top of a case, which says what the case tests.
func about(c *scenario.Case) string {
	paragraph, _, _ := strings.Cut(strings.Join(c.Comments, "\n"), "\n\n")
	return strings.Join(strings.Fields(paragraph), " ")
}

// printColumns prints one line of aligned columns for each case, which is the form that scripts read.
func printColumns(w io.Writer, rows []listed) error {
	tw := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	for _, r := range rows {
		fmt.Fprintf(tw, "%s\t%s\t%s\t%s\t%v\n", r.Case, r.Scenario, r.Contract, r.Class, r.Anchors)
	}
	return tw.Flush()
}

// printPurposes prints the name of each case, and below it what the case tests, wrapped to a terminal's width.
func printPurposes(w io.Writer, rows []listed, width int) error {
	const indent = "    "
	var text strings.Builder
	for _, r := range rows {
		text.WriteString(safetext.Line(r.Case) + "\n")
		for line := range strings.Lines(ansi.Wordwrap(safetext.Line(r.About), width-len(indent), "")) {
			text.WriteString(indent + strings.TrimSpace(line) + "\n")
		}
	}
	_, err := io.WriteString(w, text.String())
	return err
}
