package packets

import (
	"fmt"
	"slices"
	"strings"
)

// hidden names the views of the state, or parts of views, that are not compared.
type hidden map[string]bool

// confAddress is the second field of a nodes.conf line: address, ports, hostname and auxiliary fields.
const confAddress = "conf.address"

// hideable are the names that hide takes. CLUSTER NODES is always compared.
var hideable = []string{"info", "slots", "shards", "links", "role", "messages", "conf", confAddress}

func hide(names []string) (hidden, error) {
	h := hidden{}
	for _, name := range names {
		if !slices.Contains(hideable, name) {
			return nil, fmt.Errorf("cannot hide unknown view %q: want one of %s", name, strings.Join(hideable, " "))
		}
		h[name] = true
	}
	return h, nil
}

// apply returns the views without the hidden parts.
func (h hidden) apply(views []view) []view {
	if len(h) == 0 {
		return views
	}
	out := slices.Clone(views)
	for i := range out {
		v := &out[i]
		switch {
		case h[v.name]:
			v.lines = nil
		case v.name == "conf" && h[confAddress]:
			v.lines = withoutAddress(v.lines)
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
