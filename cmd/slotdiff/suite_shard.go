package main

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/report"
	"github.com/slotdiff/slotdiff/harness/verdict"
)

// recordFailure writes a result for a shard that failed before it could write one, so that merge does not use an earlier result instead.
// It returns err, marked as recorded.
func (o *suiteOptions) recordFailure(command string, err error) error {
	if _, reported := errors.AsType[*exitError](err); err == nil || reported || o.shard == "" {
		return err
	}
	run, werr := evidence.Create(evidence.Options{
		Dir: o.out, Command: command, Args: os.Args[1:], Seed: o.seed, Render: report.HTML, Markdown: report.Markdown,
	})
	if werr == nil {
		_, _, werr = run.Finish(func(sum *evidence.Summary) {
			sum.Meaning = "The shard failed before it ran any case."
			sum.Shard, sum.Error, sum.Interrupted, sum.ExitCode = o.shard, err.Error(), true, verdict.ExitUsage
		})
	}
	return &exitError{verdict.ExitUsage, errors.Join(err, werr)}
}

// commandDigest identifies the build of a cmd: target, so that merge does not mix two. It covers the program and, for an interpreter,
// the script that is its first argument. It is empty if neither can be read.
func commandDigest(argv []string) string {
	h, read := sha256.New(), false
	for i, name := range argv[:min(2, len(argv))] {
		if path, err := exec.LookPath(name); i == 0 && err == nil {
			name = path
		}
		if info, err := os.Stat(name); err != nil || !info.Mode().IsRegular() {
			continue
		}
		if f, err := os.Open(name); err == nil {
			_, err = io.Copy(h, f)
			read = errors.Join(err, f.Close()) == nil || read
		}
	}
	if !read {
		return ""
	}
	return fmt.Sprintf("sha256:%x", h.Sum(nil))
}
