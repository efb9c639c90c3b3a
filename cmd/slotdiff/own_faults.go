package main

import (
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/slotdiff/slotdiff/app/running/salvage"
	"github.com/slotdiff/slotdiff/app/setup/exit"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/peer/guard"
	"github.com/slotdiff/slotdiff/harness/peer/packettext"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/ownbug"
)

// This file reports the failures of slotdiff's own code, as opposed to those of a server. The work runs in a child process, the worker, so that the
// parent can still publish the results if the worker dies.

// ownBug returns the error for a panic of slotdiff, or nil if there was none.
func ownBug() error {
	p := ownbug.First()
	if p == nil {
		return nil
	}
	return fmt.Errorf("%w\n%s", p, ownbug.Notice)
}

// afterCrash publishes the results so far of a worker that has crashed, and returns the error that tells the user.
func afterCrash(worker *ownbug.Ending) error {
	switch dir, err := salvage.Publish(worker.Kept, "a bug in slotdiff"); {
	case err != nil:
		return fmt.Errorf("%s, but their summary could not be written: %w", ownbug.Notice, err)
	case dir != "":
		return fmt.Errorf("%s in %s; --rest-of runs the others", ownbug.Notice, dir)
	}
	return errors.New(ownbug.Notice)
}

// afterExit publishes the results so far of a worker that was interrupted, and had no time to do that itself.
func afterExit(worker *ownbug.Ending) {
	if worker.Code != exit.Code(errTooLate) {
		return
	}
	if dir, _ := salvage.Publish(worker.Kept, ""); dir != "" { // the worker has said that the results are incomplete
		printError(os.Stderr, fmt.Errorf("the results so far are in %s; --rest-of runs the others", dir))
	}
}

// reportFaults prints the bugs in the code that slotdiff shares with the bundled node, and saves a case for each. It handles only the bugs that are
// not saved in a run directory, because the command writes none or has not got that far. err is the command's result; any such bug turns it into a
// failure.
func reportFaults(w io.Writer, err error) error {
	faults := guard.Take(nil)
	if faults == nil {
		return err
	}
	for _, f := range faults {
		fmt.Fprintf(w, "failure in %s\n%s\n", f.Title(), f.Report)
		path, err := saveTemporary(packettext.CaseOfFault(f))
		if err != nil {
			fmt.Fprintf(w, "its case was not saved (%v); the input is %x\n", err, f.Input)
			continue
		}
		fmt.Fprintln(w, "replay:", evidence.CommandLine("replay", path, "--oracle", "recorded"))
	}
	return exit.With(outcome.Ending{Earlier: []int{exit.Code(err)}, SharedCodeFailed: true}, exit.WithoutCode(err))
}

func saveTemporary(text []byte) (path string, err error) {
	file, err := os.CreateTemp("", "slotdiff-fault-*"+scenario.Ext)
	if err != nil {
		return "", err
	}
	_, err = file.Write(text)
	return file.Name(), errors.Join(err, file.Close())
}
