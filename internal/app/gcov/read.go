package gcov

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// sourceFile is a file in the output of gcov --json-format.
type sourceFile struct {
	Name      string `json:"file"`
	Functions []struct {
		Name  string `json:"name"`
		Calls int64  `json:"execution_count"`
	} `json:"functions"`
	Lines []struct {
		Number   int    `json:"line_number"`
		Function string `json:"function_name"`
		Count    int64  `json:"count"`
		Branches []struct {
			Count int64 `json:"count"`
		} `json:"branches"`
	} `json:"lines"`
}

// Report reads the counters. It also leaves them in the directory as .gcda files, for gcov, gcovr or lcov.
func (d Dir) Report(ctx context.Context) (*Report, error) {
	files, err := d.read(ctx, withExtension(".gcda"))
	if err != nil {
		return nil, err
	}
	return newReport(files)
}

func (d Dir) read(ctx context.Context, data []string) ([]sourceFile, error) {
	dir, err := filepath.Abs(string(d))
	if err != nil {
		return nil, err
	}
	for _, name := range data { // libgcov would add to them
		if err := os.RemoveAll(filepath.Join(dir, name)); err != nil {
			return nil, err
		}
	}
	export := exec.CommandContext(ctx, Dir(dir).Server())
	export.Env = []string{"SLOTDIFF_GCOV_EXPORT=1", "GCOV_PREFIX=" + dir, "GCOV_PREFIX_STRIP=1000"}
	if _, err := output(export); err != nil {
		return nil, err
	}
	gcov := exec.CommandContext(ctx, "gcov", append([]string{"--json-format", "--stdout", "--branch-probabilities"}, data...)...)
	gcov.Dir = dir
	out, err := output(gcov)
	if err != nil {
		return nil, err
	}
	return parse(out)
}

// output returns what a command prints. Anything on its standard error is an error: gcov reports mismatched files there and exits with 0.
func output(cmd *exec.Cmd) ([]byte, error) {
	var stderr strings.Builder
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if message := strings.TrimSpace(stderr.String()); message != "" {
		err = errors.New(message)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", cmd.Args[0], err)
	}
	return out, nil
}

// parse reads gcov's output, which has one JSON document for each object file.
func parse(out []byte) ([]sourceFile, error) {
	var files []sourceFile
	for dec := json.NewDecoder(bytes.NewReader(out)); ; {
		var object struct {
			Files []sourceFile `json:"files"`
		}
		if err := dec.Decode(&object); errors.Is(err, io.EOF) {
			return files, nil
		} else if err != nil {
			return nil, fmt.Errorf("output of gcov: %w", err)
		}
		files = append(files, object.Files...)
	}
}
