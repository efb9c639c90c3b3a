package main

import (
	"fmt"

	"github.com/spf13/pflag"

	"github.com/slotdiff/slotdiff/oracle"
)

// This file keeps a flag that names a server from being ignored.

// namesReference reports whether a value of --oracle names a server. A recording is none, and the default leaves the choice to slotdiff.
func namesReference(value string) bool {
	spec, err := oracle.ParseSpec(value)
	return err != nil || spec.Kind != oracle.SpecAuto && spec.Kind != oracle.SpecRecorded && spec.Kind != oracle.SpecNone
}

// refuseServers returns an error if the user has named a server for a file that runs in the simulator.
func refuseServers(flags *pflag.FlagSet, file string) error {
	var name string
	switch {
	case flags.Lookup("target").Value.String() != defaultTarget:
		name = "--target"
	case namesReference(flags.Lookup("oracle").Value.String()):
		name = "--oracle"
	default:
		return nil
	}
	return fmt.Errorf("%s runs in the simulator of the bundled node, and starts no server; remove %s", file, name)
}
