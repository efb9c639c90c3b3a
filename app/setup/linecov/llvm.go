package linecov

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/ianlancetaylor/demangle"

	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// readLLVM adds the counts of the programs to p.
func readLLVM(ctx context.Context, p Profile, dir string, programs []string) error {
	const hint = "%w; LLVM_PROFDATA and LLVM_COV name the tools of the compiler's LLVM version"
	raw, err := filepath.Glob(filepath.Join(dir, "*.profraw"))
	if err != nil {
		return err
	}
	merged := filepath.Join(dir, "merged.profdata")
	merge := []string{"merge", "--failure-mode=all", "-o", merged} // skips the file of a process that was killed while writing it
	if _, err := output(ctx, "", llvmTool(ctx, "LLVM_PROFDATA", "llvm-profdata"), append(merge, raw...)...); err != nil {
		return fmt.Errorf(hint, err)
	}
	args := []string{"export", "-format=lcov", "-instr-profile", merged, programs[0]}
	for _, other := range programs[1:] {
		args = append(args, "-object", other)
	}
	out, err := output(ctx, "", llvmTool(ctx, "LLVM_COV", "llvm-cov"), args...)
	if err != nil {
		return fmt.Errorf(hint, err)
	}
	p.addLcov(string(out))
	return nil
}

// llvmTool prefers the copy in Rust's llvm-tools component, which is not on the PATH.
func llvmTool(ctx context.Context, variable, name string) string {
	if lib, err := output(ctx, "", "rustc", "--print", "target-libdir"); err == nil {
		own := filepath.Join(strings.TrimSpace(string(lib)), "..", "bin", name)
		if _, err := os.Stat(own); err == nil {
			name = own
		}
	}
	return tool(variable, name)
}

// addLcov adds the lcov output of llvm-cov to p. That format says only where functions begin, so a line is assigned to the last function that begins on or
// before it.
func (p Profile) addLcov(text string) {
	var f *File
	var starts map[int]string
	var function string
	for record := range strings.Lines(text) {
		key, value, _ := strings.Cut(strings.TrimSpace(record), ":")
		first, second, _ := strings.Cut(value, ",")
		n := count(first)
		switch key {
		case "SF":
			f, starts, function = p.file(value), map[int]string{}, ""
		case "FN":
			starts[int(n)] = readable(second)
			f.addFunction(readable(second), int(n), 0)
		case "FNDA":
			f.addFunction(readable(second), 0, n)
		case "DA":
			if name, ok := starts[int(n)]; ok {
				function = name
			}
			f.addLine(int(n), function, count(second))
		}
	}
}

// count parses an execution count. A count that is out of range comes from an unsigned subtraction that went below zero, and is taken as zero.
func count(text string) int64 {
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		return 0
	}
	return n
}

// decoration matches what is left out of a demangled name: Rust's closures and type arguments.
var decoration = lazyre.New(`::\{closure#\d+\}|::\{\{closure\}\}|::<>`)

// readable returns a function's name as in the source. LLVM writes the file and a colon before the name of a static function.
func readable(symbol string) string {
	symbol = symbol[strings.LastIndexAny(symbol, ":;")+1:]
	return decoration.ReplaceAllString(demangle.Filter(symbol, demangle.NoParams, demangle.NoTemplateParams), "")
}
