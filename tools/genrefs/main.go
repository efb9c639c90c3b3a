// Command genrefs copies the table of package references into the files that cannot import that package: the nightly workflow and the manual. It
// replaces one block in each file, and leaves the rest of the file alone.
package main

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/oracle/references"
)

//go:generate go run -C ../.. ./tools/genrefs

// block is the generated part of a file that is otherwise written by hand.
type block struct {
	file  string
	place *regexp.Regexp
	text  func() string
}

const manualHeader = "| series | release | recorded answers |\n|---|---|---|\n"

var blocks = []block{
	{".github/workflows/nightly.yml", regexp.MustCompile(`(?m)(^ +- reference .*\n)+`), nightlyParts},
	{"docs/reference/references.md", regexp.MustCompile(regexp.QuoteMeta(manualHeader) + `(\|.*\n)*`), manualTable},
}

func main() {
	for _, b := range blocks {
		if err := b.write(); err != nil {
			fmt.Fprintln(os.Stderr, "genrefs:", err)
			os.Exit(1)
		}
	}
}

func (b block) write() error {
	old, err := os.ReadFile(b.file)
	if err != nil {
		return err
	}
	if n := len(b.place.FindAll(old, -1)); n != 1 {
		return fmt.Errorf("%s: %d places match %s, want 1; restore the list of references", b.file, n, b.place)
	}
	return os.WriteFile(b.file, b.place.ReplaceAllLiteral(old, []byte(b.text())), 0o644)
}

// of returns the references of a product that are recorded, or those that are not. The oldest is first.
func of(product string, recorded bool) []references.Reference {
	return slices.DeleteFunc(references.All(), func(r references.Reference) bool { return r.Product != product || r.Recorded != recorded })
}

// nightlyParts returns the entries of the nightly workflow's job list that check each recording against its server.
func nightlyParts() string {
	var b strings.Builder
	for _, product := range references.Products() {
		for _, r := range slices.Backward(of(product, true)) {
			fmt.Fprintf(&b, "          - reference %s\n", r.Name())
		}
	}
	return b.String()
}

// manualTable returns the manual's table of references. It has a row for the recorded releases of each product, the newest first, and then rows
// for the releases without a recording.
func manualTable() string {
	var recorded, others string
	for _, product := range references.Products() {
		newestFirst := of(product, true)
		slices.Reverse(newestFirst)
		recorded += manualRow(newestFirst)
		others += manualRow(of(product, false))
	}
	return manualHeader + recorded + others
}

func manualRow(refs []references.Reference) string {
	if len(refs) == 0 {
		return ""
	}
	var series, releases, names []string
	for _, r := range refs {
		series, releases, names = append(series, r.Series()), append(releases, r.Version), append(names, "`"+r.Name()+"`")
	}
	if !refs[0].Recorded {
		names = []string{"none"}
	}
	return fmt.Sprintf("| `%s@%s` | %s | %s |\n", refs[0].Product, strings.Join(series, "`, `"), strings.Join(releases, ", "), strings.Join(names, ", "))
}
