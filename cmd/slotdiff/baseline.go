package main

import (
	"errors"

	"github.com/spf13/pflag"
)

// baselineOptions name the differences that a run accepts.
type baselineOptions struct {
	from      []string // files, or names of built-in lists
	update    bool     // add new differences to the last file
	failStale bool
}

func (o *baselineOptions) flags(f *pflag.FlagSet) {
	f.StringArrayVar(&o.from, "baseline", nil, "accept the differences in this `file`, or in a built-in list such as valkey-9.1 (repeatable)")
}

func (o *baselineOptions) updateFlag(f *pflag.FlagSet) {
	f.BoolVar(&o.update, "update-baseline", false, "add new differences to the last --baseline file for review")
}

func (o *baselineOptions) staleFlag(f *pflag.FlagSet) {
	f.BoolVar(&o.failStale, "fail-stale", false, "exit with 1 if a baseline entry is unused or has expired")
}

func (o *baselineOptions) check() error {
	if o.failStale && len(o.from) == 0 {
		return errors.New("--fail-stale needs --baseline FILE")
	}
	return nil
}
