package provision

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/slotdiff/slotdiff/oracle"
)

// Source returns the directory of a server's unpacked upstream source, including its tests: from the cache, else from Debian's source
// packages. The version must be complete, as in a [Server].
func Source(ctx context.Context, w Want, p Progress) (string, error) {
	cache, err := CacheDir()
	if err != nil {
		return "", err
	}
	dir := filepath.Join(cache, "source_"+w.Product+"_"+w.Version)
	if exists(dir) {
		return dir, nil
	}
	return dir, withLock(ctx, cache, p, "downloading a server", func(tmp string) error {
		if exists(dir) {
			return nil
		}
		if err := fetchSource(ctx, tmp, w, p); err != nil {
			return fmt.Errorf("source of %s: %w", w, err)
		}
		return os.Rename(filepath.Join(tmp, "source"), dir)
	})
}

// fetchSource leaves the source in dir/source.
func fetchSource(ctx context.Context, dir string, w Want, p Progress) error {
	m, err := chooseMirror()
	if err != nil {
		return err
	}
	if m.direct {
		return errors.New("source packages need apt and debian-archive-keyring")
	}
	a, err := newApt(ctx, dir, m)
	if err != nil {
		return err
	}
	var tried []error
	for _, s := range tryOrder(w) {
		p.say("looking for the source of %s in Debian %s", w, s.name)
		tarball, err := a.source(ctx, s.lists[0], w)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err != nil {
			tried = append(tried, fmt.Errorf("%s: %w", s.name, err))
			continue
		}
		to := filepath.Join(dir, "source")
		if err := os.Mkdir(to, 0o755); err != nil {
			return err
		}
		return buildStep(ctx, to, "tar", "-xf", tarball, "--strip-components=1")
	}
	return errors.Join(tried...)
}

// source downloads the upstream tarball from one suite; apt checks its sum against the signed lists.
func (a *apt) source(ctx context.Context, suite string, w Want) (tarball string, err error) {
	if err := a.fetchLists(ctx, "deb-src", suite); err != nil {
		return "", err
	}
	to := filepath.Join(a.dir, "src-"+suite)
	if err := os.MkdirAll(to, 0o755); err != nil {
		return "", err
	}
	if err := a.run(ctx, to, "-q", "source", "--download-only", w.Product); err != nil {
		return "", err
	}
	found, err := filepath.Glob(filepath.Join(to, w.Product+"_*.orig.tar.*"))
	if err != nil {
		return "", err
	}
	for _, file := range found {
		version, _, _ := strings.Cut(strings.TrimPrefix(filepath.Base(file), w.Product+"_"), ".orig.tar.")
		if oracle.MatchVersion(strings.ReplaceAll(version, "+dfsg", ""), w.Version) && !strings.HasSuffix(file, ".asc") {
			return file, nil
		}
	}
	return "", fmt.Errorf("the Debian suite has only the source of another version: %s", found)
}
