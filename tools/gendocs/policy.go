package main

import (
	"bytes"
	"fmt"
	"reflect"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/triage/confirm"
)

func triagePolicy(b *bytes.Buffer) error {
	b.WriteString("# Triage's policy\n\nThis table says how [triage confirms](../dev/judge.md) what a fuzzer has seen. \"How often\" gives the first round of reruns, " +
		"and the most that there can be. `go doc -all ./fuzz/triage/confirm` explains each term; the last column names fields of `Plan`.\n\n")
	b.WriteString("| input | reference | clock | class | who reruns | how often | what confirms | and |\n|---|---|---|---|---|---|---|---|\n")
	for _, r := range confirm.Rows() {
		fmt.Fprintf(b, "| %s | %s | %s | %s | %s | %s | %s | %s |\n",
			listOrAny(r.Inputs), listOrAny(r.References), listOrAny(r.Clocks), listOrAny(r.Classes),
			r.Plan.Reruns, howOften(r.Plan), r.Plan.Test, extras(r.Plan))
	}
	return nil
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

// extras names the boolean fields of a plan that are set.
func extras(p confirm.Plan) string {
	var names []string
	for field, value := range reflect.ValueOf(p).Fields() {
		if value.Kind() == reflect.Bool && value.Bool() {
			names = append(names, field.Name)
		}
	}
	return strings.Join(names, ", ")
}
