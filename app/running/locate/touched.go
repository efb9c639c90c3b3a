package locate

import (
	"context"
	"path"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/app/setup/linecov"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/oracle/bundled"
)

// This file goes the other way, before a run: from a diff to the cases that are about the changed code.

// Touched has what a diff changes, by the names that the "source:" lines of cases use. The zero value has nothing.
type Touched struct {
	// files are base names, and functions are in lower case.
	files, functions map[string]bool
}

var (
	// definition matches the head of a hunk, which git takes from the enclosing function, and a line of a hunk that begins a function.
	definition = lazyre.New(`(?m)^(?:@@[^@]*@@ |[-+ ])[A-Za-z_].*`)
	// called matches a name before its parameters.
	called      = lazyre.New(`(\w+)\(`)
	changedFile = lazyre.New(`(?m)^\+\+\+ (\S+)`)
)

// TouchedBy reads the output of git diff.
func TouchedBy(diff string) Touched {
	t := Touched{files: map[string]bool{}, functions: map[string]bool{}}
	for _, m := range changedFile.FindAllStringSubmatch(diff, -1) {
		t.files[path.Base(m[1])] = true
	}
	for _, line := range definition.FindAllString(diff, -1) {
		for _, m := range called.FindAllStringSubmatch(line, -1) {
			t.functions[strings.ToLower(m[1])] = true
		}
	}
	return t
}

// TouchedInNode is [TouchedBy] for the bundled node, with the functions of Redis that its changed functions mirror. If diff is empty, it takes
// the changes of the checkout since HEAD. The result is only a hint, so a checkout that cannot be read has no changes.
func TouchedInNode(ctx context.Context, diff string) Touched {
	if head, _ := linecov.Resolve(ctx, ".", "HEAD"); diff == "" && head != nil {
		diff, _ = head.Diff(ctx, ".")
	}
	if diff == "" {
		return Touched{}
	}
	packages, _ := bundled.Packages(ctx)
	return TouchedBy(diff).mirrored(readMirrors(ctx, packages))
}

// mirrored returns the functions of Redis whose counterparts in the bundled node are touched.
func (t Touched) mirrored(m mirrors) Touched {
	isTouched := func(l evidence.Location) bool {
		withoutReceiver := l.Function[strings.LastIndex(l.Function, ".")+1:]
		return t.files[path.Base(l.File)] && t.functions[strings.ToLower(withoutReceiver)]
	}
	out := Touched{functions: map[string]bool{}}
	for original, parts := range m {
		out.functions[original] = slices.ContainsFunc(parts, isTouched)
	}
	return out
}

// HasFunctionOf reports whether the diff changes a function that a case is about.
func (t Touched) HasFunctionOf(c *scenario.Case) bool {
	return slices.ContainsFunc(sourceOf(c.Header.Source), func(l evidence.Location) bool { return t.functions[strings.ToLower(l.Function)] })
}

// HasFileOf reports whether the diff changes the file of such a function.
func (t Touched) HasFileOf(c *scenario.Case) bool {
	return slices.ContainsFunc(sourceOf(c.Header.Source), func(l evidence.Location) bool { return t.files[l.File] })
}
