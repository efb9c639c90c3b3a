package reporting

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/report"
	"github.com/slotdiff/slotdiff/harness/scenario/contract"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

// WriteForCI writes the JUnit report that the user has asked for, and the job summary.
func (o Options) WriteForCI(sum *evidence.Summary) (err error) {
	if evidence.HidesShipped(HasJobSummary()) {
		sum = sum.WithoutShipped()
	}
	if o.JUnit != "" {
		err = WriteJUnit(o.JUnit, sum)
	}
	return errors.Join(err, WriteJobSummary(sum))
}

// markUnfinished writes a failing JUnit report, which the result replaces. A run that is killed or cannot start would otherwise leave the report of an
// earlier run, or none. A pipe or a device can take only one report, and so gets none here.
func markUnfinished(file string) error {
	if info, err := os.Stat(file); err == nil && !info.Mode().IsRegular() {
		return nil
	}
	return WriteJUnit(file, &evidence.Summary{
		SuiteID: contract.SuiteE2E, StartedUTC: evidence.Timestamp(time.Now()),
		Error: "slotdiff has ended without a result; see the job's log", ExitCode: outcome.ExitCode(outcome.Ending{Incomplete: true}),
	})
}

// WriteJUnit writes the JUnit report to a file.
func WriteJUnit(file string, sum *evidence.Summary) error {
	f, err := os.Create(file)
	if err != nil {
		return fmt.Errorf("--junit: %w", err)
	}
	return errors.Join(evidence.WriteJUnit(f, sum), f.Close())
}

// stepSummary is the variable that names the file whose Markdown GitHub shows on the page of a job.
const stepSummary = "GITHUB_STEP_SUMMARY"

// HasJobSummary reports whether GitHub shows a summary of this job.
func HasJobSummary() bool { return os.Getenv(stepSummary) != "" }

// WriteJobSummary adds the run to the job summary, where there is one.
func WriteJobSummary(sum *evidence.Summary) error {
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
