package provision

import (
	"bytes"
	"context"
	"crypto/sha256"
	"debug/elf"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/slotdiff/slotdiff/internal/fileutil"
	"github.com/slotdiff/slotdiff/oracle"
)

const (
	rootName     = "root"
	manifestName = "manifest.json"
)

// Root is an unpacked set of packages.
type Root struct {
	Dir            string // the directory that acts as /
	Program        string // the server's path inside it, "/usr/bin/redis-server"
	PackageVersion string // "5:8.6.3-1"
	Digest         string // "sha256:..." over every file of the root
}

// manifest is stored with a finished root. It lists the contents and the checksum of every file.
type manifest struct {
	Product        string            `json:"product"`
	Version        string            `json:"version"`
	Package        string            `json:"package"`
	PackageVersion string            `json:"package_version"`
	Suite          string            `json:"suite"`
	Arch           string            `json:"arch"`
	Packages       []string          `json:"packages"`
	Program        string            `json:"program"`      // below the root
	Loader         string            `json:"loader"`       // below the root
	LibraryPath    []string          `json:"library_path"` // below the root
	Files          map[string]string `json:"files"`        // path below the root to sha256, or to "-> target"
}

// badRootError reports that a cached root has been modified.
type badRootError struct {
	dir   string
	cause error
}

func (e *badRootError) Error() string { return fmt.Sprintf("%s: %v", e.dir, e.cause) }
func (e *badRootError) Unwrap() error { return e.cause }

func (m *manifest) dirName() string {
	return strings.NewReplacer(":", "_", "~", "_").Replace(fmt.Sprintf("%s_%s_%s", m.Package, m.PackageVersion, m.Arch))
}

// complete fills in the fields that depend on the unpacked files, checks the server's version and writes the manifest. dir holds the root.
func (m *manifest) complete(ctx context.Context, dir string) error {
	root := filepath.Join(dir, rootName)
	m.Arch = runtime.GOARCH
	m.Program = "usr/bin/" + m.Product + "-server"
	if err := m.resolveLibraries(root); err != nil {
		return err
	}
	product, version, err := askVersion(ctx, m.argv(root))
	if err != nil {
		return err
	}
	if product != m.Product || version != upstreamVersion(m.PackageVersion) {
		return fmt.Errorf("package %s %s holds %s %s, which is not the server that it names", m.Package, m.PackageVersion, product, version)
	}
	m.Version = version
	if m.Files, err = sums(root); err != nil {
		return err
	}
	text, err := json.MarshalIndent(m, "", "  ")
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, manifestName), text, 0o644)
}

// resolveLibraries finds the program's loader and checks that every library that it
// and its libraries name is in the root.
func (m *manifest) resolveLibraries(root string) error {
	f, err := elf.Open(filepath.Join(root, m.Program))
	if err != nil {
		return fmt.Errorf("%s: %w", m.Program, err)
	}
	for _, prog := range f.Progs {
		if prog.Type == elf.PT_INTERP {
			b, err := io.ReadAll(prog.Open())
			if err != nil {
				return err
			}
			m.Loader = strings.TrimPrefix(string(bytes.TrimRight(b, "\x00")), "/")
		}
	}
	f.Close()
	loader, err := filepath.EvalSymlinks(filepath.Join(root, m.Loader))
	if m.Loader == "" || err != nil || !strings.HasPrefix(loader, root) {
		return fmt.Errorf("%s: its loader %q is not among the packages", m.Program, m.Loader)
	}
	if m.LibraryPath, err = fs.Glob(os.DirFS(root), "usr/lib/*-linux-gnu*"); err != nil {
		return err
	}
	m.LibraryPath = append(m.LibraryPath, "usr/lib")
	seen := map[string]bool{}
	for queue := []string{m.Program}; len(queue) > 0; queue = queue[1:] {
		f, err := elf.Open(filepath.Join(root, queue[0]))
		if err != nil {
			return fmt.Errorf("%s: %w", queue[0], err)
		}
		libs, err := f.ImportedLibraries()
		f.Close()
		if err != nil {
			return fmt.Errorf("%s: %w", queue[0], err)
		}
		for _, lib := range libs {
			if seen[lib] {
				continue
			}
			seen[lib] = true
			i := slices.IndexFunc(m.LibraryPath, func(d string) bool { return exists(filepath.Join(root, d, lib)) })
			if i < 0 {
				return fmt.Errorf("%s needs %s, which none of the packages %s provides", queue[0], lib, strings.Join(m.Packages, " "))
			}
			queue = append(queue, filepath.Join(m.LibraryPath[i], lib))
		}
	}
	return nil
}

// argv returns a command that runs the program through its own loader, so that the host's C library does not matter.
func (m *manifest) argv(root string) []string {
	var libs []string
	for _, d := range m.LibraryPath {
		libs = append(libs, filepath.Join(root, d))
	}
	return []string{
		filepath.Join(root, m.Loader), "--library-path", strings.Join(libs, ":"),
		"--argv0", filepath.Base(m.Program), filepath.Join(root, m.Program),
	}
}

// cached returns the newest unmodified root in the cache that matches w.
func cached(dir string, w Want) (*Server, error) {
	found, err := filepath.Glob(filepath.Join(dir, w.Product+"-server_*", manifestName))
	if err != nil {
		return nil, err
	}
	var best *manifest
	var bestDir string
	for _, path := range found {
		m, err := readManifest(filepath.Dir(path))
		if err != nil {
			return nil, &badRootError{filepath.Dir(path), err}
		}
		if m.Arch == runtime.GOARCH && oracle.MatchVersion(m.Version, w.Version) &&
			(best == nil || compareDeb(m.PackageVersion, best.PackageVersion) > 0) {
			best, bestDir = m, filepath.Dir(path)
		}
	}
	if best == nil {
		return nil, fmt.Errorf("%s: not in the cache %s", w, dir)
	}
	return load(bestDir)
}

func readManifest(dir string) (*manifest, error) {
	text, err := os.ReadFile(filepath.Join(dir, manifestName))
	if err != nil {
		return nil, err
	}
	m := new(manifest)
	if err := json.Unmarshal(text, m); err != nil {
		return nil, fmt.Errorf("%s: %w", manifestName, err)
	}
	return m, nil
}

// load checks every file of a root against the manifest.
func load(dir string) (*Server, error) {
	m, err := readManifest(dir)
	if err != nil {
		return nil, &badRootError{dir, err}
	}
	root := filepath.Join(dir, rootName)
	have, err := sums(root)
	if err != nil {
		return nil, &badRootError{dir, err}
	}
	all := sha256.New()
	for _, path := range slices.Sorted(maps.Keys(m.Files)) {
		if have[path] != m.Files[path] {
			return nil, &badRootError{dir, fmt.Errorf("%s has changed since it was unpacked", path)}
		}
		fmt.Fprintf(all, "%s %s\n", m.Files[path], path)
	}
	if len(have) != len(m.Files) {
		return nil, &badRootError{dir, errors.New("files were added after it was unpacked")}
	}
	exe, err := filepath.EvalSymlinks(filepath.Join(root, m.Program))
	if err != nil {
		return nil, &badRootError{dir, err}
	}
	rel, err := filepath.Rel(root, exe)
	if err != nil {
		return nil, &badRootError{dir, err}
	}
	return &Server{
		Product: m.Product,
		Version: m.Version,
		Argv:    m.argv(root),
		Source:  fmt.Sprintf("debian %s %s", m.Package, m.PackageVersion),
		Digest:  "sha256:" + have[rel],
		Root: &Root{
			Dir: root, Program: "/" + m.Program, PackageVersion: m.PackageVersion, Digest: "sha256:" + hex.EncodeToString(all.Sum(nil)),
		},
	}, nil
}

// sums returns the checksum of every file below root, and the target of every link.
func sums(root string) (map[string]string, error) {
	out := map[string]string{}
	var mu sync.Mutex // guards out
	var group errgroup.Group
	group.SetLimit(runtime.GOMAXPROCS(0))
	err := fs.WalkDir(os.DirFS(root), ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		read, prefix := fileutil.Sum, ""
		if d.Type()&fs.ModeSymlink != 0 {
			read, prefix = os.Readlink, "-> "
		}
		group.Go(func() error {
			text, err := read(filepath.Join(root, name))
			mu.Lock()
			defer mu.Unlock()
			out[name] = prefix + text
			return err
		})
		return nil
	})
	return out, errors.Join(err, group.Wait())
}
