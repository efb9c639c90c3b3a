package provision

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"syscall"
	"time"

	"github.com/slotdiff/slotdiff/internal/fileutil"
	"github.com/slotdiff/slotdiff/internal/resources"
	"github.com/slotdiff/slotdiff/oracle"
)

// archiveVariable names a URL or file to use in place of the release archive's address. The hash must still match.
const archiveVariable = "SLOTDIFF_REDIS_ARCHIVE"

// release is a source archive of Redis.
type release struct{ version, url, sha256 string }

// pinned is the version that the cases were recorded from. Its hash is from the README of github.com/redis/redis-hashes.
var pinned = release{
	version: "8.6.3",
	url:     "https://download.redis.io/releases/redis-8.6.3.tar.gz",
	sha256:  "9f54d4458c52be5472cdd1347d737f1d488b520fc3d0911cba47302de8d836e2",
}

func (r release) is(w Want) bool {
	return w.Product == "redis" && oracle.MatchVersion(r.version, w.Version)
}

// Get returns the server from the cache, else from Debian's packages, else built from Redis's release archive. The error lists everything
// that was tried.
func Get(ctx context.Context, w Want, p Progress) (*Server, error) {
	if s, err := Ready(w); err == nil {
		return withTLS(ctx, s, p), nil
	}
	s, err := Debian(ctx, w, p)
	if err != nil {
		s, err = orRelease(ctx, w, err, func(r release) (*Server, error) { return r.build(ctx, p) })
	}
	if err != nil {
		return nil, fmt.Errorf("%w\ninstall %s yourself and name it with process:PATH, or use a container or the recording", err, w)
	}
	return s, nil
}

// orRelease calls use with the release archive of a Redis that Debian has not supplied, for the reason debianErr.
func orRelease[T any](ctx context.Context, w Want, debianErr error, use func(release) (T, error)) (result T, err error) {
	if w.Product != "redis" || ctx.Err() != nil {
		return result, debianErr
	}
	r, err := archiveOf(ctx, w)
	if err == nil {
		result, err = use(r)
	}
	if err != nil {
		err = fmt.Errorf("%w\nrelease archive of %s: %w", debianErr, w, err)
	}
	return result, err
}

// Ready returns the server that Get would take from the cache.
func Ready(w Want) (*Server, error) {
	s, err := Cached(w)
	if exact, pinErr := Pin(w); err != nil && pinErr == nil && w.Product == "redis" {
		if built, err := (release{version: exact.Version}).cached(); err == nil {
			return built, nil
		}
	}
	return s, err
}

// CanBuild returns nil if the server could be built from a release archive here. It does not try the network.
func CanBuild(w Want) error {
	if !pinned.is(w) && (w.Product != "redis" || os.Getenv(hashesVariable) == "") {
		return fmt.Errorf("cannot build this version: without %s, only the release archive of redis %s is known", hashesVariable, pinned.version)
	}
	for _, tool := range []string{"make", "cc", "c++", "tar"} {
		if _, err := exec.LookPath(tool); err != nil {
			return fmt.Errorf("the build needs %s, which is not installed", tool)
		}
	}
	return nil
}

// dir returns the directory of the built server and its digest.
func (r release) dir() (string, error) {
	cache, err := CacheDir()
	return filepath.Join(filepath.Dir(cache), "release", fmt.Sprintf("redis_%s_%s_%s", r.version, runtime.GOOS, runtime.GOARCH)), err
}

const (
	builtName  = "redis-server"
	digestName = "digest"
	tlsName    = "tls" // holds hasTLS, noHeaders or tlsFailed
)

// cached returns the built server if it is unchanged.
func (r release) cached() (*Server, error) {
	dir, err := r.dir()
	if err != nil {
		return nil, err
	}
	path := filepath.Join(dir, builtName)
	digest, err := fileutil.Digest(path)
	if err != nil {
		return nil, err
	}
	if want, err := os.ReadFile(filepath.Join(dir, digestName)); err != nil || string(want) != digest {
		return nil, fmt.Errorf("%s has changed since it was built", path)
	}
	outcome, _ := os.ReadFile(filepath.Join(dir, tlsName)) // a build without this file has no TLS
	source := "built from redis-" + r.version + ".tar.gz" + cmp.Or(string(outcome), noHeaders)
	return &Server{Product: "redis", Version: r.version, Argv: []string{path}, Source: source, Digest: digest}, nil
}

// build downloads, checks and builds the archive into the cache. Concurrent callers wait for one another.
func (r release) build(ctx context.Context, p Progress) (*Server, error) {
	if err := CanBuild(Want{"redis", r.version}); err != nil {
		return nil, err
	}
	dir, err := r.dir()
	if err != nil {
		return nil, err
	}
	err = withLock(ctx, dir, p, "building Redis", func(tmp string) error {
		if s, err := r.cached(); err == nil && !couldHaveTLS(ctx, s) {
			return nil
		}
		archive, err := r.download(ctx, tmp, p)
		if err != nil {
			return err
		}
		p.say("building redis %s into the cache; this takes a few minutes, once", r.version)
		var built *Server
		outcome := noHeaders
		if haveOpenSSL(ctx) {
			outcome = hasTLS
			if built, err = r.compile(ctx, archive, "yes"); err != nil && ctx.Err() == nil {
				outcome = tlsFailed
				p.say("the build with TLS failed, so it is repeated without: %v", err)
			}
		} else {
			p.say("it will have no TLS: %s", installHeaders)
		}
		if outcome != hasTLS {
			built, err = r.compile(ctx, archive, "no")
		}
		if err != nil {
			return err
		}
		if err := os.Rename(built.Argv[0], filepath.Join(dir, builtName)); err != nil {
			return err
		}
		return errors.Join(
			os.WriteFile(filepath.Join(dir, tlsName), []byte(outcome), 0o644),
			os.WriteFile(filepath.Join(dir, digestName), []byte(built.Digest), 0o644),
		)
	})
	if err != nil {
		return nil, err
	}
	return r.cached()
}

// download fetches the archive into dir, and checks it.
func (r release) download(ctx context.Context, dir string, p Progress) (archive string, err error) {
	p.say("downloading the source of redis %s", r.version)
	archive = filepath.Join(dir, "archive.tar.gz")
	if err := download(ctx, cmp.Or(os.Getenv(archiveVariable), r.url), archive, r.sha256); err != nil {
		return "", fmt.Errorf("%w; set %s to the URL or path of a copy", err, archiveVariable)
	}
	return archive, nil
}

// compile unpacks the archive next to itself, and builds it. tls is the value of BUILD_TLS.
func (r release) compile(ctx context.Context, archive, tls string) (*Server, error) {
	dir := filepath.Join(filepath.Dir(archive), "tls-"+tls)
	if err := untar(ctx, archive, dir); err != nil {
		return nil, err
	}
	// The C library's allocator and no link-time optimization make the build several times as fast.
	argv := []string{"make", "-C", "src", "-j" + strconv.Itoa(resources.CPUs()), "MALLOC=libc", "OPTIMIZATION=-O2", "BUILD_TLS=" + tls, builtName}
	if err := buildStep(ctx, dir, argv...); err != nil {
		return nil, err
	}
	s, err := At(ctx, filepath.Join(dir, "src", builtName))
	if err == nil && s.Version != r.version {
		err = fmt.Errorf("the archive holds version %s, want %s", s.Version, r.version)
	}
	return s, err
}

// buildStep runs one command of a build in dir. When ctx ends, it kills all that the command has started.
func buildStep(ctx context.Context, dir string, argv ...string) error {
	cmd := exec.CommandContext(ctx, argv[0], argv[1:]...)
	cmd.Dir, cmd.Env = dir, buildEnv(dir)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	cmd.WaitDelay = time.Second
	if out, err := cmd.CombinedOutput(); ctx.Err() != nil {
		return ctx.Err()
	} else if err != nil {
		return fmt.Errorf("%s: %w%s", argv[0], err, lastLines(out))
	}
	return nil
}

// buildEnv leaves out the flags that the user has set for a server of their own, such as CFLAGS and MAKEFLAGS.
func buildEnv(dir string) []string {
	env := []string{"LC_ALL=C", "GIT_CEILING_DIRECTORIES=" + filepath.Dir(dir)}
	for _, name := range []string{"PATH", "HOME", "TMPDIR", "SDKROOT", "DEVELOPER_DIR"} {
		if value, ok := os.LookupEnv(name); ok {
			env = append(env, name+"="+value)
		}
	}
	return env
}
