// Package references has the one table of the real servers that slotdiff can fetch and compare with. Package oracle/provision fetches them, and
// fixtures has their answers and bugs. docs/dev/testing.md says how to add one.
package references

import (
	"cmp"
	"slices"
	"strings"
)

// DefaultVersion is the release of Redis that the cases are recorded from.
const DefaultVersion = "8.6.3"

// Reference is the pinned release of one series, such as 8.6.3 for 8.6. Naming the series selects this release, so that a gate's results do not
// change when a patch release appears.
type Reference struct {
	Product, Version string
	// Recorded is set if slotdiff has the release's recorded answers built in.
	Recorded bool
	// Debian lists the Debian suites, such as trixie, in which the release was last seen, as of late 2026.
	Debian []string
	// DebianVersion is the prefix of the versions that the Debian suites are expected to have. If it is empty, the prefix is the series.
	DebianVersion string
}

// table has the releases of each product from the oldest to the newest.
var table = []Reference{
	{Product: "redis", Version: "6.2.23"},
	{Product: "redis", Version: "7.0.15", Recorded: true, Debian: []string{"bookworm"}},
	{Product: "redis", Version: "7.2.15"},
	{Product: "redis", Version: "7.4.10"},
	{Product: "redis", Version: "8.0.6", Recorded: true, Debian: []string{"sid", "trixie"}},
	{Product: "redis", Version: "8.2.8"},
	{Product: "redis", Version: "8.4.5"},
	{Product: "redis", Version: DefaultVersion, Recorded: true, Debian: []string{"experimental"}},
	{Product: "redis", Version: "8.8.1"},
	{Product: "valkey", Version: "8.1.1", Recorded: true, Debian: []string{"trixie"}},
	{Product: "valkey", Version: "9.1.2", Recorded: true, Debian: []string{"experimental", "sid"}, DebianVersion: "9"},
	{Product: "redict", Version: "7.3.6", Recorded: true, Debian: []string{"sid"}},
}

// All returns the references, those of each product from the oldest to the newest.
func All() []Reference { return slices.Clone(table) }

// WithOwnAnswers returns the references that have a directory in fixtures/answers. The default one has none: its answers are in the cases.
func WithOwnAnswers() []Reference {
	return slices.DeleteFunc(All(), func(r Reference) bool { return !r.Recorded || r.isDefault() })
}

// Products returns the names of the products, in the order of the table.
func Products() (names []string) {
	for _, r := range table {
		names = append(names, r.Product)
	}
	return slices.Compact(names)
}

// CompareSeries orders references by the numbers of their series, whatever their products are.
func CompareSeries(a, b Reference) int {
	byNumber := func(x, y string) int { return cmp.Or(cmp.Compare(len(x), len(y)), cmp.Compare(x, y)) }
	return slices.CompareFunc(strings.Split(a.Series(), "."), strings.Split(b.Series(), "."), byNumber)
}

func (r Reference) isDefault() bool { return r.Product == "redis" && r.Version == DefaultVersion }

// Series returns the version without its patch number: "9.1".
func (r Reference) Series() string { return r.Version[:strings.LastIndexByte(r.Version, '.')] }

// Name is what the reference's recording, baseline and files are called: "valkey-9.1".
func (r Reference) Name() string { return r.Product + "-" + r.Series() }

// Spec is the value of --oracle or --target that runs the reference: "valkey@9.1".
func (r Reference) Spec() string { return r.Product + "@" + r.Series() }
