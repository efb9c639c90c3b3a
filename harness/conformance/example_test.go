package conformance_test

import (
	"testing"

	"github.com/slotdiff/slotdiff/harness/conformance"
)

func Example() {
	// In a _test.go file of the server's module:
	_ = func(t *testing.T) {
		conformance.Run(t, conformance.Options{Target: "cmd:./my-server", Cases: []string{"redirect/moved*"}})
	}
}
