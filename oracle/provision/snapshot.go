package provision

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// ErrNotShipped is in the error if the mirror works but does not have the release, and Debian's snapshot archive has not supplied it.
var ErrNotShipped = errors.New("not shipped by Debian")

// snapshotVariable names Debian as it was on an earlier day: a directory of the snapshot archive, or a copy of one.
const snapshotVariable = "SLOTDIFF_DEBIAN_SNAPSHOT"

// snapshotTime is when Debian had every release for which [InDebian] holds. It must move with the table of package references.
const snapshotTime = "20261227T000000Z"

// absenceLasts is how long it is remembered that a release is not shipped. To find that out takes the lists of every suite, and each
// process would read them again.
const absenceLasts = time.Hour

// fetch gets the server from the mirror, or a pinned release that the mirror has dropped from the snapshot archive. tmp is the directory
// of withLock.
func fetch(ctx context.Context, tmp string, w Want, p Progress) (*Server, error) {
	m, err := chooseMirror()
	if err != nil {
		return nil, err
	}
	snapshot := os.Getenv(snapshotVariable)
	absent := filepath.Join(filepath.Dir(tmp), fmt.Sprintf("absent_%.6x", sha256.Sum256(fmt.Appendln(nil, w, m.uri, snapshot))))
	if info, err := os.Stat(absent); err == nil && time.Since(info.ModTime()) < absenceLasts {
		details, _ := os.ReadFile(absent) // the error is right without them
		return nil, fmt.Errorf("%w%s\nthat was at %s; to look again now, remove %s", ErrNotShipped, details, info.ModTime().Format("15:04"), absent)
	}
	s, err := fetchFrom(ctx, m, tryOrder(w), tmp, w, p)
	if !errors.Is(err, ErrNotShipped) {
		return s, err
	}
	if exact, pinErr := Pin(w); pinErr == nil && InDebian(exact) {
		s, snapshotErr := fromSnapshot(ctx, snapshot, tmp, exact, p)
		if snapshotErr == nil || ctx.Err() != nil {
			return s, snapshotErr
		}
		err = fmt.Errorf("%w\nDebian's archive of old packages: %w", err, snapshotErr)
	}
	details := strings.TrimPrefix(err.Error(), ErrNotShipped.Error())
	return nil, errors.Join(err, os.WriteFile(absent, []byte(details), 0o644))
}

// fromSnapshot gets a pinned release from the snapshot at uri, which is empty if the user has named none.
func fromSnapshot(ctx context.Context, uri, tmp string, w Want, p Progress) (*Server, error) {
	if uri == "" {
		return nil, fmt.Errorf("to get %s from there, set %s to the URL of the directory archive/debian/%s",
			w, snapshotVariable, snapshotTime)
	}
	m, err := namedMirror(uri, snapshotVariable)
	if err != nil {
		return nil, err
	}
	m.dated = true
	p.say("the mirror does not have %s; trying Debian's archive of old packages", w)
	return fetchFrom(ctx, m, slices.DeleteFunc(slices.Clone(suites), func(s suite) bool { return !s.had(w) }), tmp, w, p)
}
