package evidence

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"strings"
	"syscall"
)

// This file names and writes the single files of a run directory, and keeps the first error.

// write writes one file and reports whether it succeeded. It tries even after a failure, because a smaller file may still fit on the disk.
func (r *Run) write(name string, data []byte) bool {
	f, err := r.create(name)
	if err == nil {
		_, err = f.Write(data)
		err = errors.Join(err, f.Close())
	}
	if err != nil {
		r.fail(name, err)
		return false
	}
	return true
}

func (r *Run) createFile(name string) (io.WriteCloser, error) {
	file := filepath.Join(r.dir, filepath.FromSlash(name))
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		return nil, err
	}
	return os.Create(file)
}

func (r *Run) writeJSON(name string, v any) {
	r.write(name, marshal(v, "  "))
}

// fail keeps the first error. Later ones are usually repeats.
func (r *Run) fail(name string, err error) {
	if r.failed == nil {
		r.failed = r.explain(name, err)
	}
}

func (r *Run) explain(name string, err error) error {
	hint := "choose another directory with --out"
	if errors.Is(err, syscall.ENOSPC) {
		hint = "free some space, or " + hint
	}
	return fmt.Errorf("evidence: %s: %w; the partial results are in %s (%s)", name, cause(err), r.dir, hint)
}

// cause strips the operation and the path from an os error, because the surrounding message has both.
func cause(err error) error {
	if pe, ok := errors.AsType[*os.PathError](err); ok {
		return pe.Err
	}
	if le, ok := errors.AsType[*os.LinkError](err); ok {
		return le.Err
	}
	return err
}

// safePath makes a case name safe as a path inside the run directory, wherever the case was loaded from.
func safePath(name string) string {
	name = strings.TrimSuffix(name, ".case")
	parts := strings.FieldsFunc(name, func(r rune) bool { return r == '/' || r == '\\' })
	for i, p := range parts {
		parts[i] = safeName(p)
	}
	if len(parts) == 0 {
		return "unnamed"
	}
	return path.Join(parts...)
}

func safeName(s string) string {
	s = strings.Map(func(r rune) rune {
		if r == '/' || r == '\\' || r == ':' || r < 0x20 {
			return '_'
		}
		return r
	}, s)
	if strings.Trim(s, ".") == "" {
		return "_"
	}
	return s
}
