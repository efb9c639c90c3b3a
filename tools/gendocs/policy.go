package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/triage/confirm"
)

// The page on the judge is written by hand, except for the lines between these marks.
const (
	judgePage   = "dev/judge.md"
	policyBegin = "<!-- go generate writes this table from fuzz/triage/confirm/table.go. -->\n"
	policyEnd   = "<!-- The generated table ends here. -->\n"
)

// insertPolicy rewrites the manual's page on the judge with the current table of triage's policy. source is the checkout from which the page is read.
func insertPolicy(source string) error {
	page, err := os.ReadFile(filepath.Join(source, "docs", judgePage))
	if err != nil {
		return err
	}
	before, rest, _ := strings.Cut(string(page), policyBegin)
	_, after, found := strings.Cut(rest, policyEnd)
	if !found {
		return fmt.Errorf("the table has no place; add the lines %q and %q", policyBegin, policyEnd)
	}
	return os.WriteFile(filepath.Join("docs", judgePage), []byte(before+policyBegin+"\n"+policyTable()+"\n"+policyEnd+after), 0o644)
}

func policyTable() string {
	var b strings.Builder
	b.WriteString("| input | reference | clock | class | who reruns | how often | what confirms | and |\n|---|---|---|---|---|---|---|---|\n")
	for _, r := range confirm.Rows() {
		fmt.Fprintf(&b, "| %s | %s | %s | %s | %s | %s | %s | %s |\n",
			listOrAny(r.Inputs), listOrAny(r.References), listOrAny(r.Clocks), listOrAny(r.Classes),
			r.Plan.Reruns, howOften(r.Plan), r.Plan.Test, extras(r.Plan))
	}
	return b.String()
}

func listOrAny[T fmt.Stringer](values []T) string {
	if values == nil {
		return "any"
	}
	names := make([]string, len(values))
	for i, v := range values {
		names[i] = v.String()
	}
	return strings.Join(names, ", ")
}

// howOften returns the reruns of a triage plan for the manual, such as "3 to 9": the size of the first round, and the most reruns.
func howOften(p confirm.Plan) string {
	policy := p.Policy(confirm.UsualRound)
	if policy.Limit <= policy.Round {
		return fmt.Sprint(policy.Limit)
	}
	return fmt.Sprintf("%d to %d", policy.Round, policy.Limit)
}

// extras names the further fields of a plan that are set. docs/dev/judge.md explains each name.
func extras(p confirm.Plan) string {
	var names []string
	for _, extra := range []struct {
		isSet bool
		name  string
	}{
		{p.Controls && !p.Thorough, "controls"},
		{p.Thorough, "all controls"},
		{p.SoloRuns, "solo runs"},
		{p.Reseeds, "new seeds"},
		{p.Sights, "sightings pass"},
		{p.SharedRunSettles, "a shared run settles"},
		{p.RechecksMissed, "recheck"},
		{p.OneHitIfLong, "one hit if long"},
		{p.RealTimeFirst, "real time first"},
		{p.RatesInDoubt, "rates in doubt"},
	} {
		if extra.isSet {
			names = append(names, extra.name)
		}
	}
	return strings.Join(names, ", ")
}
