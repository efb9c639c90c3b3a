package main

import (
	"errors"
	"fmt"

	"github.com/spf13/pflag"

	"github.com/slotdiff/slotdiff/internal/gate"
)

// retryOptions say what happens to cases that did not pass. The zero value retries nothing.
type retryOptions struct {
	retries   int
	failFlaky bool
}

func (o *retryOptions) flags(f *pflag.FlagSet) {
	f.IntVar(&o.retries, "retries", gate.DefaultRetries,
		"retry a failed case up to `N` times; a failure that does not reproduce is flaky. 0 disables retries")
	f.BoolVar(&o.failFlaky, "fail-flaky", false, "count flaky cases as not passed in the exit code")
	f.IntVar(&o.retries, "again", gate.DefaultRetries, "the same as --retries `N`")
	f.BoolVar(&o.failFlaky, "fail-unsteady", false, "the same as --fail-flaky")
}

func (o *retryOptions) check() error {
	if o.retries < 0 {
		return fmt.Errorf("--retries or --again %d: must not be negative", o.retries)
	}
	if o.failFlaky && o.retries == 0 {
		return errors.New("--fail-flaky or --fail-unsteady needs --retries 1 or more")
	}
	return nil
}
