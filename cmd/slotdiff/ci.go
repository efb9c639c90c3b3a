package main

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/report"
)

// writable creates the directories for a flag's path and tries to write there, so that a run does not begin if its result would be lost.
func writable(flag, path string, isDir bool) error {
	dir := path
	if !isDir {
		dir = filepath.Dir(path)
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return prefixed(flag, err)
	}
	if _, err := os.Stat(path); err == nil && !isDir {
		f, err := os.OpenFile(path, os.O_WRONLY, 0) // this also fails for a directory
		if err != nil {
			return prefixed(flag, err)
		}
		return f.Close()
	}
	f, err := os.CreateTemp(dir, ".slotdiff-")
	if err != nil {
		return fmt.Errorf("%s %s: %w", flag, path, err)
	}
	return errors.Join(f.Close(), os.Remove(f.Name()))
}

// writeForCI writes the JUnit report, unless junit is empty, and the job summary.
func writeForCI(junit string, sum *evidence.Summary) (err error) {
	if evidence.HidesShipped(os.Getenv(stepSummary) != "") {
		sum = sum.WithoutShipped()
	}
	if junit != "" {
		err = writeJUnit(junit, sum)
	}
	return errors.Join(err, writeStepSummary(sum))
}

func writeJUnit(file string, sum *evidence.Summary) error {
	f, err := os.Create(file)
	if err != nil {
		return fmt.Errorf("--junit: %w", err)
	}
	return errors.Join(evidence.WriteJUnit(f, sum), f.Close())
}

// stepSummary is the variable that names the file whose Markdown GitHub shows on the page of a job.
const stepSummary = "GITHUB_STEP_SUMMARY"

// writeStepSummary adds the run to the job summary, where there is one.
func writeStepSummary(sum *evidence.Summary) error {
	name := os.Getenv(stepSummary)
	if name == "" {
		return nil
	}
	text, err := report.Markdown(sum)
	if err != nil {
		return err
	}
	f, err := os.OpenFile(name, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644)
	if err != nil {
		return fmt.Errorf("%s: %w", stepSummary, err)
	}
	_, err = f.Write(append(text, '\n'))
	return errors.Join(err, f.Close())
}

// repoFile returns the path of a file in the repository that GitHub has checked out, or "" if it is not there.
func repoFile(file string) string {
	abs, err := filepath.Abs(file)
	if err != nil {
		return ""
	}
	if info, err := os.Stat(abs); err != nil || !info.Mode().IsRegular() {
		return ""
	}
	root := cmp.Or(os.Getenv("GITHUB_WORKSPACE"), ".")
	if root, err = filepath.Abs(root); err != nil {
		return ""
	}
	rel, err := filepath.Rel(root, abs)
	if err != nil || !filepath.IsLocal(rel) {
		return ""
	}
	return filepath.ToSlash(rel)
}
