package main

import (
	"bytes"
	"fmt"

	"github.com/slotdiff/slotdiff/node/compat"
)

func imitations(b *bytes.Buffer) error {
	fmt.Fprint(b, "# Values that imitate Redis\n\nThese values of the [bundled node](../reference/node.md) describe Redis rather than the Go process. "+
		"All others are measured or counted.\n\n| where | what is reported | why |\n|---|---|---|\n")
	for _, i := range compat.Imitations {
		fmt.Fprintf(b, "| %s | %s | %s |\n", i.Where, i.What, i.Why)
	}
	return nil
}
