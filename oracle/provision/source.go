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
// packages, else from Redis's release archive. The version must be complete, as in a [Server].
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
		tarball, err := debianSource(ctx, tmp, w, p)
		if err != nil {
			tarball, err = orRelease(ctx, w, err, func(r release) (string, error) { return r.download(ctx, tmp, p) })
		}
		if err != nil {
			return fmt.Errorf("source of %s: %w", w, err)
		}
		source := filepath.Join(tmp, "source")
		if err := untar(ctx, tarball, source); err != nil {
			return err
		}
		return os.Rename(source, dir)
	})
}

// untar unpacks the one directory of a tarball as dir.
func untar(ctx context.Context, tarball, dir string) error {
	if err := os.Mkdir(dir, 0o755); err != nil {
		return err
	}
	return buildStep(ctx, dir, "tar", "-xf", tarball, "--strip-components=1", "--no-same-owner")
}

// debianSource downloads the upstream tarball into dir.
func debianSource(ctx context.Context, dir string, w Want, p Progress) (tarball string, err error) {
	m, err := chooseMirror()
	if err != nil {
		return "", err
	}
	if m.direct {
		return "", errors.New("source packages need apt and debian-archive-keyring")
	}
	a, err := newApt(ctx, dir, m)
	if err != nil {
		return "", err
	}
	var tried []error
	for _, s := range tryOrder(w) {
		p.say("looking for the source of %s in Debian %s", w, s.name)
		tarball, err := a.source(ctx, s.lists[0], w)
		if err == nil || ctx.Err() != nil {
			return tarball, ctx.Err()
		}
		tried = append(tried, fmt.Errorf("%s: %w", s.name, err))
	}
	return "", errors.Join(tried...)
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
