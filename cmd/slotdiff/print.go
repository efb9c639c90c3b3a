package main

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"sync"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/report"
	"github.com/slotdiff/slotdiff/internal/base/safetext"
)

func newPrinter(w io.Writer, format string, verbose bool) report.Printer {
	opts := report.Options{}
	if f, isFile := w.(*os.File); isFile {
		opts = report.Terminal(f)
	}
	opts.Verbose, opts.RepoFile = verbose, repoFile
	opts.HideShipped = evidence.HidesShipped(report.Format(format) == report.GitHub)
	return report.New(report.Format(format), w, opts)
}

func printJSON(w io.Writer, v any) error {
	enc := json.NewEncoder(w)
	enc.SetIndent("", "  ")
	return enc.Encode(v)
}

// lineWriter returns a function that prints progress lines. It is safe for concurrent use.
func lineWriter(w io.Writer) func(string) {
	var mu sync.Mutex
	return func(line string) {
		mu.Lock()
		defer mu.Unlock()
		fmt.Fprintln(w, safetext.Lines(line))
	}
}

func isTerminal(w io.Writer) bool {
	f, isFile := w.(*os.File)
	return isFile && report.Terminal(f).Live
}
