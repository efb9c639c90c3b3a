package state

import (
	"fmt"
	"slices"
	"strings"
)

// Hidden names the views of the state, or parts of views, that are not compared.
type Hidden map[string]bool

// ConfAddress is the second field of a nodes.conf line: address, ports, hostname and auxiliary fields.
const ConfAddress = "conf.address"

// FactsView stands for [Lone.Facts] among the names of views.
const FactsView = "facts"

// hideable are the names that [Hide] takes. CLUSTER NODES is always compared.
var hideable = []string{"info", "slots", "shards", "links", "role", "messages", "conf", ConfAddress, FactsView}

// Hide checks the names.
func Hide(names []string) (Hidden, error) {
	h := Hidden{}
	for _, name := range names {
		if !slices.Contains(hideable, name) {
			return nil, fmt.Errorf("cannot hide unknown view %q: want one of %s", name, strings.Join(hideable, " "))
		}
		h[name] = true
	}
	return h, nil
}

// Apply returns the views without the hidden parts.
func (h Hidden) Apply(views []View) []View {
	if len(h) == 0 {
		return views
	}
	out := slices.Clone(views)
	for i := range out {
		v := &out[i]
		switch {
		case h[v.Name]:
			v.Lines = nil
		case v.Name == "conf" && h[ConfAddress]:
			v.Lines = withoutAddress(v.Lines)
		}
	}
	return out
}

func withoutAddress(lines []string) []string {
	out := slices.Clone(lines)
	for i, l := range out {
		if f := strings.SplitN(l, " ", 3); len(f) == 3 && f[0] != "vars" {
			out[i] = f[0] + " - " + f[2]
		}
	}
	return out
}
