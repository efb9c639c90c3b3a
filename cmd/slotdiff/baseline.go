package main

import (
	"github.com/spf13/pflag"

	"github.com/slotdiff/slotdiff/harness/baseline"
)

// baselineOptions name the differences that a run accepts.
type baselineOptions struct {
	from   []string // files, or lists that the tool brings
	update bool     // write what is new into the last file
}

func (o *baselineOptions) flags(f *pflag.FlagSet) {
	f.StringArrayVar(&o.from, "baseline", nil, "accept the differences in this `file`, or in a built-in list such as valkey-9.1 (repeatable)")
}

// load reads the lists, before anything is started.
func (o *baselineOptions) load() (*baseline.Baseline, error) { return baseline.Load(o.from, o.update) }
