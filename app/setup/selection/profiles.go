package selection

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/hazard/quirks"
	"github.com/slotdiff/slotdiff/harness/bugs"
	"github.com/slotdiff/slotdiff/harness/catalog"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/scenario/profile"
	"github.com/slotdiff/slotdiff/harness/step/packetmatrix"
)

// This file loads the profiles that a default run leaves out.

// Unsafe returns the cases of the unsafe profile. They are selected only by --profile unsafe or by a pattern below unsafe/.
func Unsafe() ([]*scenario.Case, error) {
	list, err := quirks.Load()
	if err != nil {
		return nil, err
	}
	packets, err := list.Cases()
	if err != nil {
		return nil, err
	}
	commands, err := bugs.CommandCases()
	if err != nil {
		return nil, err
	}
	sheets, err := packetmatrix.Unsafe()
	return slices.Concat(packets, commands, sheets), err
}

// optInCases returns the cases of each profile that a default run leaves out, such as unsafe, if a pattern begins with that profile's name.
func optInCases(patterns []string) (cases []*scenario.Case, err error) {
	for _, p := range []struct {
		name string
		load func() ([]*scenario.Case, error)
	}{
		{profile.Unsafe, Unsafe},
		{profile.Fixes, bugs.FixCases},
		{profile.Valkey, catalog.Valkey},
		{profile.TLS, catalog.TLS},
		{profile.Node, catalog.Node},
	} {
		if !slices.ContainsFunc(patterns, func(pattern string) bool { return pattern == p.name || strings.HasPrefix(pattern, p.name+"/") }) {
			continue
		}
		more, err := p.load()
		if err != nil {
			return nil, err
		}
		cases = append(cases, more...)
	}
	return cases, nil
}

// patternsFor returns the patterns of a run. If the user has given no pattern, an opt-in profile such as --profile unsafe adds its cases to all the
// others.
func patternsFor(args, profiles []string) []string {
	optIn := slices.DeleteFunc(slices.Clone(profiles), func(p string) bool { return !profile.OptIn(p) })
	if len(args) == 0 && len(optIn) > 0 {
		return append([]string{"**"}, optIn...)
	}
	return args
}

// OfProfiles returns the cases of the profile valkey, of the profile tls, or of both, as the arguments ask.
func OfProfiles(valkey, tls bool) ([]*scenario.Case, error) {
	var names []string
	if valkey {
		names = append(names, profile.Valkey)
	}
	if tls {
		names = append(names, profile.TLS)
	}
	return optInCases(names)
}
