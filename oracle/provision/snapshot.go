package provision

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"
)

// ErrNotShipped is in the error if the mirror works but does not have the release, and Debian's snapshot archive has not supplied it.
var ErrNotShipped = errors.New("not shipped by Debian")

// snapshotVariable names a mirror to use in place of snapshotURL.
const snapshotVariable = "SLOTDIFF_DEBIAN_SNAPSHOT"

// snapshotURL is Debian as it was on a day when it had every release for which [InDebian] holds. It must move with [pins] and [suites].
const snapshotURL = "https://snapshot.debian.org/archive/debian/20261227T000000Z"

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
	snapshot, snapshotErr := namedMirror(cmp.Or(os.Getenv(snapshotVariable), snapshotURL), snapshotVariable)
	snapshot.dated = true
	absent := filepath.Join(filepath.Dir(tmp), fmt.Sprintf("absent_%.6x", sha256.Sum256(fmt.Appendln(nil, w, m.uri, snapshot.uri))))
	if info, err := os.Stat(absent); err == nil && time.Since(info.ModTime()) < absenceLasts {
		return nil, fmt.Errorf("%w, as of %s; to look again now, remove %s", ErrNotShipped, info.ModTime().Format("15:04"), absent)
	}
	s, err := fetchFrom(ctx, m, tryOrder(w), tmp, w, p)
	if !errors.Is(err, ErrNotShipped) {
		return s, err
	}
	if exact, pinErr := Pin(w); pinErr == nil && InDebian(exact) {
		if snapshotErr == nil {
			p.say("the mirror does not have %s; trying Debian's snapshot archive", exact)
			likely := slices.DeleteFunc(slices.Clone(suites), func(s suite) bool { return !s.had(exact) })
			if s, snapshotErr = fetchFrom(ctx, snapshot, likely, tmp, exact, p); snapshotErr == nil || ctx.Err() != nil {
				return s, snapshotErr
			}
		}
		err = fmt.Errorf("%w\nsnapshot archive %s: %w", err, redact(snapshot.uri), snapshotErr)
	}
	return nil, errors.Join(err, os.WriteFile(absent, []byte(w.String()+"\n"), 0o644))
}
