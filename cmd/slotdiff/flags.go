package main

import (
	"errors"

	"github.com/spf13/pflag"
)

// The same thing has the same flag in every command: --max-time limits the time, --parallel says how much runs at once, --fail-fast stops early, and
// --format selects JSON. Any other name for such a flag is a hidden alias, which keeps older scripts working.

// alias adds old as a hidden second name for the flag name.
func alias(f *pflag.FlagSet, old, name string) {
	flag := f.Lookup(name)
	f.AddFlag(&pflag.Flag{
		Name: old, Value: aliasValue{flag.Value, f, name}, DefValue: flag.DefValue, NoOptDefVal: flag.NoOptDefVal, Hidden: true,
	})
}

// aliasValue is the value of an alias. It sets the real flag through the flag set, so that Changed reports the real flag as given.
type aliasValue struct {
	pflag.Value
	flags *pflag.FlagSet
	name  string
}

func (a aliasValue) Set(text string) error {
	err := a.flags.Set(a.name, text)
	if invalid, ok := errors.AsType[*pflag.InvalidValueError](err); ok {
		return invalid.Unwrap() // the parser names the flag as it was typed
	}
	return err
}

// hide keeps flags out of the help. They still work.
func hide(f *pflag.FlagSet, names ...string) {
	for _, name := range names {
		f.Lookup(name).Hidden = true
	}
}

// jsonFlag adds --format to a command that prints text or JSON.
func jsonFlag(f *pflag.FlagSet, asJSON *bool) {
	f.Var((*jsonFormat)(asJSON), "format", "output format: text or json")
	f.BoolVar(asJSON, "json", false, "")
	hide(f, "json")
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
