package provision

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strconv"

	"github.com/slotdiff/slotdiff/internal/resources"
)

// Recipe is a way to build a server's source with other options than the packaged server has.
type Recipe struct {
	// Name identifies the build in the cache. It must change whenever the result would.
	Name string
	// Files are added to the source's src directory.
	Files fs.FS
	// Make are the arguments of make, which runs in src.
	Make []string
	// Keep are the files of src to keep.
	Keep []string
}

// Build returns the directory that holds the files which the recipe keeps: from the cache, else built from [Source]. Concurrent
// callers wait for one another.
func Build(ctx context.Context, w Want, r Recipe, p Progress) (string, error) {
	cache, err := CacheDir()
	if err != nil {
		return "", err
	}
	dir := filepath.Join(cache, fmt.Sprintf("build_%s_%s_%s_%s", w.Product, w.Version, runtime.GOARCH, r.Name))
	built := filepath.Join(dir, "built")
	if exists(built) {
		return built, nil
	}
	source, err := Source(ctx, w, p)
	if err != nil {
		return "", err
	}
	return built, withLock(ctx, dir, p, "building "+w.String(), func(tmp string) error {
		if exists(built) {
			return nil
		}
		p.say("building %s into the cache; this takes a minute or two, once", w)
		kept, err := r.build(ctx, source, tmp)
		if err != nil {
			return fmt.Errorf("build %s: %w", w, err)
		}
		return os.Rename(kept, built)
	})
}

// build builds a copy of source in tmp and returns the directory below tmp that holds the files to keep.
func (r Recipe) build(ctx context.Context, source, tmp string) (string, error) {
	src, kept := filepath.Join(tmp, "src"), filepath.Join(tmp, "kept")
	// The copy keeps the files' times, or make would try to regenerate sources that the archive ships.
	if err := buildStep(ctx, source, "cp", "-pR", ".", tmp); err != nil {
		return "", err
	}
	if err := errors.Join(os.CopyFS(src, r.Files), os.Mkdir(kept, 0o755)); err != nil {
		return "", err
	}
	if err := buildStep(ctx, tmp, append([]string{"make", "-C", "src", "-j" + strconv.Itoa(resources.CPUs())}, r.Make...)...); err != nil {
		return "", err
	}
	for _, name := range r.Keep {
		if err := os.Rename(filepath.Join(src, name), filepath.Join(kept, name)); err != nil {
			return "", err
		}
	}
	return kept, nil
}
