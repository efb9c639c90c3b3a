// Command recordrefs records the answers of every built-in reference into fixtures/answers. Run it at the root of a checkout:
//
// Without patterns it records every case, which takes about five minutes for each server. It always drops the answers of cases that no longer exist.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"strings"

	"github.com/slotdiff/slotdiff/app/recording"
	"github.com/slotdiff/slotdiff/harness/catalog"
	"github.com/slotdiff/slotdiff/harness/gate"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/witness"
	"github.com/slotdiff/slotdiff/internal/fileutil"
	"github.com/slotdiff/slotdiff/oracle/process"
	"github.com/slotdiff/slotdiff/oracle/references"
)

func main() {
	times := flag.Int("times", 3, "runs that must give the same answers")
	only := flag.String("only", "", "record this `set` alone")
	var job recording.Job
	flag.IntVar(&job.Parallel, "parallel", 0, "cases to run at once; 0 picks a number for the machine")
	flag.Parse()
	if err := record(job, *times, *only, flag.Args()); err != nil {
		fmt.Fprintln(os.Stderr, "recordrefs:", err)
		os.Exit(1)
	}
}

func record(job recording.Job, times int, only string, patterns []string) error {
	if !fileutil.InCheckout() {
		return errors.New("run it at the root of a checkout")
	}
	cases, invalid, err := catalog.Select(patterns, scenario.MixesListed)
	if err = errors.Join(err, invalid); err != nil {
		return err
	}
	var names []string
	for _, r := range references.WithOwnAnswers() {
		names = append(names, r.Name())
	}
	if only != "" {
		names = []string{only}
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	progress := func(line string) { fmt.Fprintln(os.Stderr, line) }
	for _, name := range names {
		server, err := gate.OpenSpec(ctx, name, strings.Replace(name, "-", "@", 1), process.Extras{Progress: progress})
		if err != nil {
			return err
		}
		job.Options, job.Out, job.Warn = recording.Options{Redis: server.Driver, Seed: 1, Times: times}, os.Stdout, progress
		dir := filepath.Join("fixtures", "answers", name)
		if err := errors.Join(job.SaveAnswers(ctx, cases, dir), server.Driver.Close()); err != nil {
			return err
		}
		if err := dropRemovedCases(dir); err != nil {
			return err
		}
	}
	return nil
}

// dropRemovedCases rewrites the set of answers in dir without the cases that no longer exist.
func dropRemovedCases(dir string) error {
	set, err := witness.Open(dir)
	if err != nil {
		return err
	}
	set.DeleteFunc(catalog.Lacks)
	return set.Save(dir)
}
