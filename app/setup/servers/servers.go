// Package servers interprets the flags that name the two servers of a command: it opens the servers, finds the commits of their builds, and isolates
// them from the network. It runs no case.
package servers

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/slotdiff/slotdiff/app/setup/reporting"
	"github.com/slotdiff/slotdiff/harness/gate"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/bundled"
)

// None is the --oracle of a campaign without a reference.
const None = string(oracle.SpecNone)

// Flags are the command-line flags that say which servers are the reference and the target.
type Flags struct {
	// Oracle and Target have the syntax of [oracle.ParseSpec]. The Target of a control may be empty.
	Oracle, Target string
	// Base is the git revision of the reference. It may be empty.
	Base string
	// Control makes the target a second instance of the reference.
	Control bool
	// Pace is how many times faster than real time the target's clock may run. Zero picks a default.
	Pace int
}

// Check returns an error if --oracle or --target cannot be parsed. An empty flag is allowed.
func (f Flags) Check() error {
	for flag, s := range map[string]string{"--oracle": f.Oracle, "--target": f.Target} {
		if _, err := oracle.ParseSpec(s); err != nil && s != "" {
			return fmt.Errorf("%s: %w", flag, err)
		}
	}
	return nil
}

// Named returns --oracle and --target for a replay command. Each is empty if it is the default.
func (f Flags) Named() (oracleFlag, targetFlag string) {
	if f.Oracle != gate.DefaultOracle {
		oracleFlag = f.Oracle
	}
	if f.Target != gate.DefaultTarget {
		targetFlag = f.Target
	}
	return oracleFlag, targetFlag
}

// NamesReference reports whether the user has named a server as the reference. A recording is not a server, and the default leaves the choice to
// slotdiff.
func (f Flags) NamesReference() bool {
	spec, err := oracle.ParseSpec(f.Oracle)
	return err != nil || spec.Kind != oracle.SpecAuto && spec.Kind != oracle.SpecRecorded && spec.Kind != oracle.SpecNone
}

// PrepareSimulator is for a file that runs in the bundled node's simulator, which starts no server. It returns an error if the user has named one.
// Otherwise the checkout's slotdiff may take over; see [bundled.HandOver].
func (f Flags) PrepareSimulator(ctx context.Context, file string) error {
	var name string
	switch {
	case f.Target != gate.DefaultTarget:
		name = "--target"
	case f.NamesReference():
		name = "--oracle"
	default:
		return bundled.HandOver(ctx)
	}
	return fmt.Errorf("%s runs in the simulator of the bundled node, and starts no server; remove %s", file, name)
}

// Sides returns the options that open the servers. With --oracle none, the recording stands in as the reference. That is enough to run a finding,
// because its case contains the expected answers.
func (f Flags) Sides(progress func(string)) gate.Servers {
	o := gate.Servers{Oracle: f.Oracle, Target: f.Target, Control: f.Control, Pace: f.Pace, Progress: progress}
	if o.Oracle == None {
		o.Oracle = gate.Recorded
	}
	return o
}

// OpenLive starts the two sides without a probe, for a command that only measures them. The caller must close them.
func (f Flags) OpenLive(ctx context.Context, progress io.Writer) (*gate.Sides, error) {
	opened, err := gate.OpenSides(ctx, f.Sides(reporting.Lines(progress)))
	if err == nil && opened.Oracle == nil {
		return nil, closeWithoutReference(opened)
	}
	return opened, err
}

// OpenForFuzzing opens and probes the sides of a campaign or a reduction. failures may be zero. The caller must close them.
func (f Flags) OpenForFuzzing(ctx context.Context, rules gate.Options, needsReference bool, failures register.Register, progress func(string)) (*gate.Suite, error) {
	rules.Fuzzing = true
	g, err := gate.New(rules)
	if err != nil {
		return nil, err
	}
	sides := f.Sides(progress)
	sides.Failures = failures
	suite, err := g.Open(ctx, sides)
	if err == nil && needsReference && suite.Oracle == nil {
		return nil, closeWithoutReference(suite.Sides)
	}
	return suite, err
}

// closeWithoutReference closes sides that have no live reference, and returns an error that says why none could be started.
func closeWithoutReference(opened *gate.Sides) error {
	return errors.Join(errors.New("needs a live reference. "+strings.Join(opened.Why, "\n")), opened.Close())
}
