package main

import (
	"strings"

	"github.com/spf13/pflag"

	"github.com/slotdiff/slotdiff/internal/feature"
)

// featureOptions are the flags that say how to treat a target that lacks parts of Redis.
type featureOptions struct {
	hook    string
	without feature.Set
}

func (o *featureOptions) flags(f *pflag.FlagSet) {
	f.StringVar(&o.hook, "topology-hook", "",
		"shell `command` that gives the target a topology, which it reads as JSON; for servers without Redis's CLUSTER commands")
	o.withoutFlag(f)
}

func (o *featureOptions) withoutFlag(f *pflag.FlagSet) {
	f.Func("without", "treat these `features` as missing, whatever the probe finds; slotdiff doctor lists their names",
		func(names string) error {
			set, err := feature.Parse(strings.Split(names, ",")...)
			o.without |= set
			return err
		})
}

// words returns the flags as they were given, for commands that the user is to run.
func (o *featureOptions) words() (words []string) {
	if o.hook != "" {
		words = append(words, "--topology-hook", o.hook)
	}
	if o.without != 0 {
		words = append(words, "--without", o.without.String())
	}
	return words
}
