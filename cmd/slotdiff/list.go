package main

import (
	"fmt"
	"io"
	"slices"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/app/selection"
)

func listCommand() *cobra.Command {
	var asJSON bool
	cmd := &cobra.Command{
		Use:     "list [PATTERN...]",
		Short:   "List the cases",
		Long:    "Lists the cases that a pattern matches, with their scenario, contract row and anchors.\n\n" + patternHelp,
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
	Mix      []string `json:"mix,omitempty"` // nodes that run the oracle's server on both sides
	Scenario string   `json:"scenario"`
	Contract string   `json:"contract,omitempty"`
	Anchors  []string `json:"anchors"`
	Class    string   `json:"class"`
	Recorded string   `json:"recorded"`
	Steps    int      `json:"steps"`
}

func printList(w io.Writer, list []*scenario.Case, asJSON bool) error {
	rows := make([]listed, len(list))
	for i, c := range list {
		rows[i] = listed{
			Case: c.Name(), Mix: c.Mix, Scenario: c.Header.Scenario, Contract: c.Header.Contract, Anchors: c.Header.Anchors,
			Class: string(c.Header.Class), Recorded: c.Header.Recorded, Steps: len(c.StepList()),
		}
	}
	if asJSON {
		return printJSON(w, rows)
	}
	tw := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	for _, r := range rows {
		fmt.Fprintf(tw, "%s\t%s\t%s\t%s\t%v\n", r.Case, r.Scenario, r.Contract, r.Class, r.Anchors)
	}
	if err := tw.Flush(); err != nil {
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
