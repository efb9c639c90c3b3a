package linecov

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/slotdiff/slotdiff/oracle/counters"
)

// Gcov reads the .gcda files in Dir, which have the counters of a program that was built with --coverage.
type Gcov struct {
	Dir string
	// Notes is the directory of the .gcno files. If it is empty, they are where the compiler wrote them.
	Notes string

	sample bool // only one file is read
}

// gcovObject is the output of gcov --json-format for one object file.
type gcovObject struct {
	Dir   string `json:"current_working_directory"`
	Files []struct {
		Name      string `json:"file"`
		Functions []struct {
			Name  string `json:"name"`
			Line  int    `json:"start_line"`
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
	} `json:"files"`
}

// Read adds the counts to p.
func (g Gcov) Read(ctx context.Context, p Profile) error {
	data, err := g.linkNotes()
	if err != nil {
		return err
	}
	if len(data) == 0 {
		return fmt.Errorf("no .gcda file was written to %s", g.Dir)
	}
	if g.sample {
		data = data[:1]
	}
	out, err := output(ctx, g.Dir, tool("GCOV", "gcov"), append([]string{"--json-format", "--stdout", "--branch-probabilities"}, data...)...)
	if err != nil {
		return fmt.Errorf("%w; GCOV names the gcov of the server's compiler", err)
	}
	for dec := json.NewDecoder(bytes.NewReader(out)); dec.More(); {
		var object gcovObject
		if err := dec.Decode(&object); err != nil {
			return fmt.Errorf("output of gcov: %w", err)
		}
		object.addTo(p)
	}
	return nil
}

// linkNotes puts each .gcno file next to its .gcda file, where gcov looks for it, and returns the .gcda files.
func (g Gcov) linkNotes() (data []string, err error) {
	err = fs.WalkDir(os.DirFS(g.Dir), ".", func(name string, _ fs.DirEntry, err error) error {
		if name == counters.Exited {
			return fs.SkipDir
		}
		stem, isData := strings.CutSuffix(name, ".gcda")
		if err != nil || !isData {
			return err
		}
		notes, link := "/"+stem+".gcno", filepath.Join(g.Dir, stem+".gcno")
		if g.Notes != "" {
			notes = filepath.Join(g.Notes, filepath.Base(notes))
		}
		if _, err := os.Stat(notes); err != nil {
			return fmt.Errorf("%w; gcov needs the files of the build where the compiler wrote them", err)
		}
		data = append(data, "./"+name)
		return errors.Join(os.RemoveAll(link), os.Symlink(notes, link))
	})
	return data, err
}

func (o *gcovObject) addTo(p Profile) {
	for _, source := range o.Files {
		path := filepath.Clean(source.Name)
		if !filepath.IsAbs(path) {
			path = filepath.Join(o.Dir, path)
		}
		f, names := p.file(path), map[string]string{}
		for _, fn := range source.Functions {
			names[fn.Name] = readable(fn.Name)
			f.addFunction(names[fn.Name], fn.Line, fn.Calls)
		}
		for _, l := range source.Lines {
			line := f.addLine(l.Number, names[l.Function], l.Count)
			for i, branch := range l.Branches {
				if i == len(line.Branches) {
					line.Branches = append(line.Branches, 0)
				}
				line.Branches[i] += max(branch.Count, 0)
			}
		}
	}
}
