package replay

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// crashFile matches the inputs that AFL++, libFuzzer, cargo-fuzz and go test -fuzz save when a program fails. It does not match their
// queues and corpora.
var crashFile = lazyre.New(
	`/(crashes|hangs)(\.[^/]+)?/id[:_][^/]*$|[/-](crash|timeout|oom|leak)-[0-9a-f]{4,}$|/testdata/fuzz/Fuzz[^/]*/[^/]+$`)

// InputFiles returns the crashing inputs in and below a directory. If no fuzzer has left any, it returns the directory's own files,
// provided that one of them starts like a bus packet.
func InputFiles(dir string) []string {
	if files := search(dir, crashFile.MatchString); files != nil {
		return files
	}
	entries, _ := os.ReadDir(dir) // a directory that cannot be read has no inputs
	var files []string
	for _, e := range entries {
		if name := e.Name(); e.Type().IsRegular() && !strings.HasPrefix(name, ".") && !strings.HasPrefix(name, "README") {
			files = append(files, filepath.Join(dir, name))
		}
	}
	if !slices.ContainsFunc(files, func(file string) bool {
		input, _ := ReadInput(file) // a file that cannot be read is not a packet
		return bytes.HasPrefix(input, []byte(bus.Signature))
	}) {
		return nil
	}
	return files
}

// Input is a file of another fuzzer that has become a case.
type Input struct {
	File string
	Size int
}

// ByCause returns the lines of a summary that groups the failing inputs by cause. The largest group comes first, and each group names its smallest input.
// The keys of inputs are the file names of the cases.
func ByCause(inputs map[string]Input, results []*verdict.Result) (lines []string) {
	groups := map[string][]Input{}
	failed := map[Input]bool{}
	for _, r := range results {
		if r.Verdict == verdict.Pass || r.Verdict == verdict.Skip {
			continue
		}
		key, _, _ := strings.Cut(cause.Shown(r), "\n")
		if in := inputs[path.Base(r.Case)]; !slices.Contains(groups[key], in) {
			groups[key], failed[in] = append(groups[key], in), true
		}
	}
	keys := slices.SortedFunc(maps.Keys(groups), func(a, b string) int { return cmp.Or(len(groups[b])-len(groups[a]), strings.Compare(a, b)) })
	lines = append(lines, fmt.Sprintf("%d of %d inputs fail; causes: %d", len(failed), len(inputs), len(keys)))
	for _, key := range keys {
		smallest := slices.MinFunc(groups[key], func(a, b Input) int { return cmp.Or(a.Size-b.Size, strings.Compare(a.File, b.File)) })
		lines = append(lines, fmt.Sprintf("%5d  %s", len(groups[key]), key), fmt.Sprintf("       smallest: %s (%d bytes)", smallest.File, smallest.Size))
	}
	return lines
}
