package main

import (
	"errors"

	"github.com/spf13/pflag"
)

// The same thing has the same flag in every command: --max-time limits the time, --parallel says how much runs at once, --fail-fast stops early, and
// --format selects JSON.

// hide keeps flags out of the help. They still work.
func hide(f *pflag.FlagSet, names ...string) {
	for _, name := range names {
		f.Lookup(name).Hidden = true
	}
}

// jsonFlag adds --format to a command that prints text or JSON.
func jsonFlag(f *pflag.FlagSet, asJSON *bool) {
	f.Var((*jsonFormat)(asJSON), "format", "output format: text or json")
}

type jsonFormat bool

func (j *jsonFormat) Type() string { return "string" }

func (j *jsonFormat) String() string {
	if *j {
		return "json"
	}
	return "text"
}

func (j *jsonFormat) Set(text string) error {
	if text != "text" && text != "json" {
		return errors.New("want text or json")
	}
	*j = text == "json"
	return nil
}
