package provision

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/slotdiff/slotdiff/internal/fileutil"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/references"
)

// suite is a Debian suite and the versions last seen in it, which only determine the search order.
type suite struct {
	name  string
	lists []string          // the lists to fetch; experimental is not a complete suite
	holds map[string]string // product to version
}

// suites are Debian's suites, newest first.
var suites = []suite{newSuite("experimental", "sid"), newSuite("sid"), newSuite("trixie"), newSuite("bookworm")}

// newSuite returns a suite with the references that were last seen in it. An incomplete suite also needs the lists of others.
func newSuite(name string, others ...string) suite {
	s := suite{name: name, lists: append([]string{name}, others...), holds: map[string]string{}}
	for _, r := range references.All() {
		if slices.Contains(r.Debian, name) {
			s.holds[r.Product] = cmp.Or(r.DebianVersion, r.Series())
		}
	}
	return s
}

// Known lists the products and versions last seen in Debian, for help texts.
func Known() []Want {
	var out []Want
	for _, s := range suites {
		for _, p := range references.Products() {
			if w := (Want{p, s.holds[p]}); w.Version != "" && !slices.Contains(out, w) {
				out = append(out, w)
			}
		}
	}
	return out
}

// had reports whether the suite was last seen with the wanted version.
func (s suite) had(w Want) bool {
	has := s.holds[w.Product]
	return has != "" && (oracle.MatchVersion(has, w.Version) || oracle.MatchVersion(w.Version, has))
}

// tryOrder returns the suites, starting with those known to have the wanted version.
func tryOrder(w Want) []suite {
	likely := func(s suite) bool { return s.had(w) }
	unlikely := func(s suite) bool { return !s.had(w) }
	return append(slices.DeleteFunc(slices.Clone(suites), unlikely), slices.DeleteFunc(slices.Clone(suites), likely)...)
}

// Debian returns the server from Debian's packages, downloading and unpacking them into the cache if necessary. Concurrent callers, even in
// other processes, wait for one another.
func Debian(ctx context.Context, w Want, p Progress) (*Server, error) {
	dir, err := CacheDir()
	if err != nil {
		return nil, err
	}
	if s, err := cached(dir, w); err == nil {
		return s, nil
	}
	var s *Server
	err = withLock(ctx, dir, p, "downloading a server", func(tmp string) (err error) {
		if s, err = cached(dir, w); err == nil {
			return nil
		}
		if bad, ok := errors.AsType[*badRootError](err); ok {
			p.say("the unpacked packages in %s are damaged (%v); fetching them again", bad.dir, bad.cause)
			if err := os.RemoveAll(bad.dir); err != nil {
				return err
			}
		}
		s, err = fetch(ctx, tmp, w, p)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("debian %s: %w", w, err)
	}
	return s, nil
}

// Cached returns the server if it is in the cache. It downloads nothing.
func Cached(w Want) (*Server, error) {
	dir, err := CacheDir()
	if err != nil {
		return nil, err
	}
	return cached(dir, w)
}

// archive reads a Debian mirror.
type archive interface {
	// update fetches the lists of the suites and reads them.
	update(ctx context.Context, suites []string) (*index, error)
	// extract downloads packages, checks them and unpacks them into root.
	extract(ctx context.Context, pkgs []*pkg, root string) error
}

// errNoSuite is in the error if a mirror answers that it does not have a suite.
var errNoSuite = errors.New("no such suite")

// fetchFrom tries each suite in turn. tmp is the directory of withLock.
func fetchFrom(ctx context.Context, m mirror, order []suite, tmp string, w Want, p Progress) (_ *Server, err error) {
	var a archive = &direct{tmp, m}
	if !m.direct {
		if a, err = newApt(ctx, tmp, m); err != nil {
			return nil, err
		}
	}
	var tried []string
	read, broken := false, false // whether a suite's lists were read, and whether some failed although the suite may exist
	for _, s := range order {
		p.say("reading the package lists of Debian %s", s.name)
		x, err := a.update(ctx, s.lists)
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		read, broken = read || err == nil, broken || err != nil && !errors.Is(err, errNoSuite)
		if err != nil {
			tried = append(tried, fmt.Sprintf("%s: %v", s.name, err))
			continue
		}
		root := x.newest(w.Product+"-server", w.Version)
		if root == nil {
			tried = append(tried, s.name+": "+holdings(x, w.Product))
			continue
		}
		pkgs, err := x.closure(root, s.lists[len(s.lists)-1])
		if err != nil {
			tried = append(tried, fmt.Sprintf("%s: %v", s.name, err))
			continue
		}
		p.say("downloading %s %s and %d packages it needs", root.Name, root.Version, len(pkgs)-1)
		return install(ctx, a, tmp, w, root, pkgs)
	}
	if broken || !read {
		return nil, fmt.Errorf("cannot read the mirror in %s\n  %s", m.from, strings.Join(tried, "\n  "))
	}
	return nil, fmt.Errorf("%w: the mirror in %s does not have it\n  %s", ErrNotShipped, m.from, strings.Join(tried, "\n  "))
}

func holdings(x *index, product string) string {
	var have []string
	for _, p := range x.byName[product+"-server"] {
		have = append(have, p.Version)
	}
	if len(have) == 0 {
		return "no " + product + "-server"
	}
	return "only " + product + " " + strings.Join(have, ", ")
}

// unpack extracts packages into root, which is laid out as the merged-/usr system
// that their programs expect.
func unpack(ctx context.Context, a archive, pkgs []*pkg, root string) error {
	if err := os.MkdirAll(root, 0o755); err != nil {
		return err
	}
	if err := a.extract(ctx, pkgs, root); err != nil {
		return err
	}
	if err := mergeUsr(root); err != nil {
		return err
	}
	// A running server never reads documentation, settings or service files.
	for _, d := range []string{"etc", "var", "usr/share", "usr/lib/systemd", "usr/lib/tmpfiles.d", "usr/lib/sysusers.d"} {
		if err := os.RemoveAll(filepath.Join(root, d)); err != nil {
			return err
		}
	}
	return nil
}

// install builds the root in tmp, a directory in the cache, and renames it when it is complete.
func install(ctx context.Context, a archive, tmp string, w Want, root *pkg, pkgs []*pkg) (*Server, error) {
	build := filepath.Join(tmp, "build")
	if err := unpack(ctx, a, pkgs, filepath.Join(build, rootName)); err != nil {
		return nil, err
	}
	m := &manifest{Product: w.Product, Package: root.Name, PackageVersion: root.Version, Suite: root.Suite}
	for _, p := range pkgs {
		m.Packages = append(m.Packages, p.Name+"="+p.Version)
	}
	if err := m.complete(ctx, build); err != nil {
		return nil, err
	}
	final := filepath.Join(filepath.Dir(tmp), m.dirName())
	if err := os.RemoveAll(final); err != nil {
		return nil, err
	}
	if err := os.Rename(build, final); err != nil {
		return nil, err
	}
	return load(final)
}

// withLock locks a directory of the cache, and calls work with an empty temporary directory in it. If another process holds the lock, it
// waits and reports what that process is doing; work must then check whether its result is already there.
func withLock(ctx context.Context, dir string, p Progress, doing string, work func(tmp string) error) error {
	if err := fileutil.MakeCache(dir); err != nil {
		return err
	}
	f, err := os.OpenFile(filepath.Join(dir, "lock"), os.O_RDWR|os.O_CREATE, 0o644)
	if err != nil {
		return err
	}
	defer f.Close()
	for reported := false; ; reported = true {
		switch err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); {
		case err == nil:
			return inTempDir(dir, work)
		case err != syscall.EWOULDBLOCK && err != syscall.EINTR:
			return fmt.Errorf("lock %s: %w", f.Name(), err)
		case !reported:
			p.say("waiting for another slotdiff process to finish %s", doing)
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(20 * time.Millisecond):
		}
	}
}

// inTempDir also removes the temporary directories that a killed run has left in dir. The caller holds the lock.
func inTempDir(dir string, work func(tmp string) error) error {
	stale, err := filepath.Glob(filepath.Join(dir, "tmp*"))
	for _, d := range stale {
		err = errors.Join(err, os.RemoveAll(d))
	}
	tmp := filepath.Join(dir, "tmp-work")
	if err := errors.Join(err, os.Mkdir(tmp, 0o755)); err != nil {
		return err
	}
	return errors.Join(work(tmp), os.RemoveAll(tmp))
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// CanFetch returns the mirror that Debian's packages would come from, or why they cannot be fetched. It does not use the network.
func CanFetch() (mirror string, err error) {
	m, err := chooseMirror()
	return redact(m.uri), err
}
