package main

import (
	"bytes"
	"errors"
	"fmt"
	"os"

	"github.com/slotdiff/slotdiff/internal/base/compat"
)

// nodeTable rewrites the one generated table of a page that is otherwise written by hand.
func nodeTable(file string) error {
	const begin, end = "<!-- Generated from internal/base/compat by go run ./internal/tools/gendocs. -->\n", "<!-- End of the generated table. -->\n"
	page, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	before, rest, _ := bytes.Cut(page, []byte(begin))
	_, after, found := bytes.Cut(rest, []byte(end))
	if !found {
		return errors.New("cannot update the page: the marker comments around the generated table are missing")
	}
	var b bytes.Buffer
	fmt.Fprintf(&b, "%s%s\n| where | what is reported | why |\n|---|---|---|\n", before, begin)
	for _, i := range compat.Imitations {
		fmt.Fprintf(&b, "| %s | %s | %s |\n", i.Where, i.What, i.Why)
	}
	fmt.Fprintf(&b, "\n%s%s", end, after)
	return os.WriteFile(file, b.Bytes(), 0o644)
}
