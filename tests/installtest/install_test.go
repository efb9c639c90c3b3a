//go:build slow

package installtest

import (
	"archive/zip"
	"bytes"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"golang.org/x/mod/module"
	modzip "golang.org/x/mod/zip"

	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/setuptest"
)

// root is the root of the repository, relative to this package.
const root = "../.."

// installed is the version that the tests give the source.
var installed = module.Version{Path: "github.com/slotdiff/slotdiff", Version: "v0.0.1"}

// sourceFile is a file of the repository for a module zip.
type sourceFile string

func (f sourceFile) Path() string                 { return string(f) }
func (f sourceFile) Lstat() (os.FileInfo, error)  { return os.Lstat(f.onDisk()) }
func (f sourceFile) Open() (io.ReadCloser, error) { return os.Open(f.onDisk()) }
func (f sourceFile) onDisk() string               { return filepath.Join(root, filepath.FromSlash(string(f))) }

// moduleZip packs the source as the go command does.
func moduleZip(t *testing.T) []byte {
	t.Helper()
	out, err := exec.Command("git", "-C", root, "ls-files", "--cached", "--others", "--exclude-standard", "-z").Output()
	if err != nil {
		t.Skipf("the files of the source are not known: git ls-files: %v", err)
	}
	var files []modzip.File
	for name := range strings.SplitSeq(strings.TrimSuffix(string(out), "\x00"), "\x00") {
		if _, err := os.Lstat(sourceFile(name).onDisk()); err == nil { // deleted but not yet committed
			files = append(files, sourceFile(name))
		}
	}
	var b bytes.Buffer
	if err := modzip.Create(&b, installed, files); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

// unpack writes the files of a module zip to a folder, without the name of the module.
func unpack(t *testing.T, packed []byte, dir string) {
	t.Helper()
	r, err := zip.NewReader(bytes.NewReader(packed), int64(len(packed)))
	if err != nil {
		t.Fatal(err)
	}
	prefix := installed.String() + "/"
	for _, f := range r.File {
		src, err := f.Open()
		if err != nil {
			t.Fatal(err)
		}
		text, err := io.ReadAll(src)
		if err != nil {
			t.Fatal(err)
		}
		name := strings.TrimPrefix(f.Name, prefix)
		mode := os.FileMode(0o644)
		if bytes.HasPrefix(text, []byte("#!")) {
			mode = 0o755
		}
		write(t, filepath.Join(dir, filepath.FromSlash(name)), text, mode)
	}
}

func write(t *testing.T, file string, text []byte, mode os.FileMode) {
	t.Helper()
	if err := os.Chmod(setuptest.Write(t, file, text), mode); err != nil {
		t.Fatal(err)
	}
}

// run runs a program in a folder and returns what it printed.
func run(t *testing.T, dir string, env []string, program string, args ...string) string {
	t.Helper()
	cmd := exec.Command(program, args...)
	cmd.Dir = dir
	cmd.Env = append(cmd.Environ(), env...)
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s %s: %v\n%s", program, strings.Join(args, " "), err, out)
	}
	return string(out)
}

// fileURL is the URL of a folder.
func fileURL(dir string) string {
	slashed := filepath.ToSlash(dir)
	if !strings.HasPrefix(slashed, "/") {
		slashed = "/" + slashed // C:/...
	}
	return "file://" + slashed
}

// goEnv confines go install to the test's directories. Dependencies come from the machine's module cache, which the build of this
// test has filled, before any proxy is asked.
func goEnv(t *testing.T, bin string, proxies ...string) []string {
	t.Helper()
	known := strings.Split(run(t, root, nil, "go", "env", "GOFLAGS", "GOMODCACHE", "GOPROXY"), "\n")
	flags, cache, proxy := known[0], known[1], known[2]
	proxies = append(proxies, fileURL(filepath.Join(cache, "cache", "download")), proxy)
	return []string{
		"GOBIN=" + bin, "GOMODCACHE=" + t.TempDir(), "GOPROXY=" + strings.Join(proxies, ","), "GOSUMDB=off",
		"GOFLAGS=" + flags + " -modcacherw -trimpath", // without -trimpath, every folder has builds of its own in the cache
		"GOWORK=off", "CGO_ENABLED=0", // as in a release
	}
}

// The installed binary runs cases without a checkout.
func TestInstallFromProxy(t *testing.T) {
	longtest.Rotate(t)
	packed := moduleZip(t)
	proxy, bin, empty := t.TempDir(), t.TempDir(), t.TempDir()
	versions := filepath.Join(proxy, filepath.FromSlash(installed.Path), "@v")
	gomod := setuptest.Read(t, filepath.Join(root, "go.mod"))
	for name, text := range map[string][]byte{
		"list": []byte(installed.Version + "\n"), installed.Version + ".mod": gomod, installed.Version + ".zip": packed,
		installed.Version + ".info": []byte(`{"Version":"` + installed.Version + `","Time":"2026-01-02T03:04:05Z"}`),
	} {
		write(t, filepath.Join(versions, name), text, 0o644)
	}
	// The module has a version here, so its packages are compiled again, which is much quicker without optimization.
	unoptimized := "-gcflags=" + installed.Path + "/...=-N -l -dwarf=false"
	run(t, empty, goEnv(t, bin, fileURL(proxy)), "go", "install", unoptimized, installed.Path+"/cmd/slotdiff@"+installed.Version)

	slotdiff := filepath.Join(bin, "slotdiff")
	want := "slotdiff " + installed.Version + " " + runtime.Version() + " " + runtime.GOOS + "/" + runtime.GOARCH + "\n"
	if got := run(t, empty, nil, slotdiff, "--version"); got != want {
		t.Errorf("--version: %q, want %q", got, want)
	}
	out := run(t, empty, nil, slotdiff, "run", "redirect/moved_after_claim", "--oracle", "recorded")
	if !strings.Contains(out, ": 1 same") {
		t.Errorf("the main job:\n%s", out)
	}
	if out := run(t, empty, nil, slotdiff, "list"); !strings.Contains(out, "redirect/moved_after_claim") {
		t.Errorf("list:\n%s", out)
	}
}

// go install also works from a tag of the repository, without a proxy.
func TestInstallFromRepository(t *testing.T) {
	longtest.Skip(t)
	repo, bin, empty := t.TempDir(), t.TempDir(), t.TempDir()
	unpack(t, moduleZip(t), repo)
	commit(t, repo)
	env := append(goEnv(t, bin), "GONOPROXY="+installed.Path,
		"GIT_ALLOW_PROTOCOL=file", // whatever happens, nothing is fetched from elsewhere
		"GIT_CONFIG_COUNT=1", "GIT_CONFIG_KEY_0=url."+fileURL(repo)+".insteadOf", "GIT_CONFIG_VALUE_0=https://"+installed.Path)
	run(t, empty, env, "go", "install", installed.Path+"/cmd/slotdiff@"+installed.Version)
	if got := run(t, empty, nil, filepath.Join(bin, "slotdiff"), "--version"); !strings.HasPrefix(got, "slotdiff "+installed.Version+" ") {
		t.Errorf("--version: %s", got)
	}
}

// commit makes a folder a repository with one commit, which is the same each time, and tags it.
func commit(t *testing.T, dir string) {
	t.Helper()
	env := []string{"GIT_CONFIG_GLOBAL=" + os.DevNull, "GIT_CONFIG_SYSTEM=" + os.DevNull}
	for _, who := range []string{"AUTHOR", "COMMITTER"} {
		env = append(env, "GIT_"+who+"_NAME=test", "GIT_"+who+"_EMAIL=test@localhost", "GIT_"+who+"_DATE=2026-01-02T03:04:05Z")
	}
	for _, args := range [][]string{{"init", "-q"}, {"add", "-A"}, {"commit", "-q", "-m", "source"}, {"tag", installed.Version}} {
		run(t, dir, env, "git", args...)
	}
}

// The same commit gives the same bytes, wherever it is built.
func TestReleaseIsReproducible(t *testing.T) {
	longtest.Skip(t)
	packed := moduleZip(t)
	platform := runtime.GOOS + "/" + runtime.GOARCH
	var sums [2]string
	var dir string
	for i := range sums {
		dir = filepath.Join(t.TempDir(), strings.Repeat("deeper", i), "source")
		unpack(t, packed, dir)
		setuptest.Write(t, filepath.Join(dir, "CHANGELOG.md"), "## "+installed.Version+"\n")
		commit(t, dir)
		sums[i] = run(t, dir, nil, filepath.Join(dir, ".ci", "release"), platform)
	}
	if sums[0] != sums[1] || strings.Count(sums[0], "\n") != 2 {
		t.Errorf("built twice:\n%s\n%s", sums[0], sums[1])
	}
	name := filepath.Join(dir, "bin", "release", "slotdiff-"+strings.ReplaceAll(platform, "/", "-"))
	if got := run(t, t.TempDir(), nil, name, "--version"); !strings.HasPrefix(got, "slotdiff "+installed.Version+" (") || strings.Contains(got, "modified") {
		t.Errorf("--version: %s", got)
	}
}
