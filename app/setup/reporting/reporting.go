// Package reporting says where the results of a command go: to the terminal, to a directory, and to the files that CI reads. It formats
// nothing itself; package report does.
package reporting

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"github.com/slotdiff/slotdiff/app/setup/exit"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/report"
	"github.com/slotdiff/slotdiff/internal/fileutil"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

// Options are the user's choices for the output.
type Options struct {
	// Dir holds the run directories or the campaigns. It is empty for a command that writes none.
	Dir string
	// JUnit is a further file for the JUnit report. It may be empty.
	JUnit          string
	Format         string
	Verbose        bool
	Stdout, Stderr io.Writer
}

// Check returns an error for an unknown format.
func (o Options) Check() error {
	_, err := report.ParseFormat(o.Format)
	return exit.Prefixed("--format", err)
}

// Prepare creates the directories for the results, so that a run does not begin if its result would be lost.
func (o Options) Prepare() error {
	if o.JUnit != "" {
		if err := Writable("--junit", o.JUnit, false); err != nil {
			return err
		}
		if err := markUnfinished(o.JUnit); err != nil {
			return err
		}
	}
	if o.Dir == "" {
		return nil
	}
	if err := Writable("--out", o.Dir, true); err != nil {
		return err
	}
	return fileutil.CheckLatest(o.Dir)
}

// IsForGitHub reports whether the output has annotations for GitHub.
func (o Options) IsForGitHub() bool { return report.Format(o.Format) == report.GitHub }

// IsPublic reports whether anybody may read the output, which then must not name a crash that is in a released build.
func (o Options) IsPublic() bool { return evidence.HidesShipped(o.IsForGitHub()) }

// Printer returns a new printer for the standard output.
func (o Options) Printer() report.Printer {
	opts := report.Options{}
	if f, isFile := o.Stdout.(*os.File); isFile {
		opts = report.Terminal(f)
	}
	opts.Verbose, opts.RepoFile, opts.HideShipped = o.Verbose, repoFile, o.IsPublic()
	return report.New(report.Format(o.Format), o.Stdout, opts)
}

// Warn prints a warning, unless text is empty.
func (o Options) Warn(text string) {
	switch {
	case text == "":
	case o.IsForGitHub():
		fmt.Fprintf(o.Stderr, "::warning title=slotdiff::%s\n", text)
	default:
		fmt.Fprintln(o.Stderr, "warning:", text)
	}
}

// Lines returns a function that prints progress lines. It is safe for concurrent use.
func Lines(w io.Writer) func(string) {
	var mu sync.Mutex
	return func(line string) {
		mu.Lock()
		defer mu.Unlock()
		fmt.Fprintln(w, safetext.Lines(line))
	}
}

// Status is like [Lines], for the messages of a driver that opens a server. The first line of a message says what happens. Further lines have
// details, such as the error of a container engine, and are printed only with -v.
func (o Options) Status() func(string) {
	say := Lines(o.Stderr)
	return func(message string) {
		if summary, _, hasDetails := strings.Cut(message, "\n"); hasDetails && !o.Verbose {
			message = summary + " (-v says why)"
		}
		say(message)
	}
}

// IsTerminal reports whether w can show a progress line.
func IsTerminal(w io.Writer) bool {
	f, isFile := w.(*os.File)
	return isFile && report.Terminal(f).Live
}

// Writable creates the directories for a flag's path and tries to write there.
func Writable(flag, path string, isDir bool) error {
	dir := path
	if !isDir {
		dir = filepath.Dir(path)
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return exit.Prefixed(flag, err)
	}
	if _, err := os.Stat(path); err == nil && !isDir {
		f, err := os.OpenFile(path, os.O_WRONLY, 0) // this also fails for a directory
		if err != nil {
			return exit.Prefixed(flag, err)
		}
		return f.Close()
	}
	f, err := os.CreateTemp(dir, ".slotdiff-")
	if err != nil {
		return fmt.Errorf("%s %s: %w", flag, path, err)
	}
	return errors.Join(f.Close(), os.Remove(f.Name()))
}
