package provision

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/fstest"
	"time"

	"github.com/ulikunitz/xz"

	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle"
)

// serve serves files on loopback and counts the requests.
func serve(t *testing.T, files fstest.MapFS) (url string, requests *atomic.Int32) {
	t.Helper()
	requests = new(atomic.Int32)
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requests.Add(1)
		http.FileServerFS(files).ServeHTTP(w, r)
	}))
	t.Cleanup(srv.Close)
	return srv.URL, requests
}

func pack(t *testing.T, add func(*tar.Writer) error) []byte {
	t.Helper()
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	if err := add(w); err != nil {
		t.Fatal(err)
	}
	w.Close()
	return b.Bytes()
}

func compress(ext string, data []byte) []byte {
	var b bytes.Buffer
	var w io.WriteCloser = gzip.NewWriter(&b)
	if ext == ".xz" {
		w, _ = xz.NewWriter(&b)
	}
	w.Write(data)
	w.Close()
	return b.Bytes()
}

func deb(member string, data []byte) []byte {
	return fmt.Appendf(nil, "!<arch>\n%-48s%-10d`\n2.0\n%-48s%-10d`\n%s", "debian-binary", 3, member, len(data), data)
}

// stubRelease is a release archive whose server says how it was built. If the PATH has a file no-tls, a build with TLS fails.
func stubRelease(t *testing.T) []byte {
	t.Helper()
	const makefile = "redis-server:\n\ttest $(BUILD_TLS) = no || ! test -e $$PATH/no-tls\n\tcp server.sh $@\n\techo echo tls=$(BUILD_TLS) >>$@\n"
	return compress(".gz", pack(t, func(w *tar.Writer) error {
		return w.AddFS(fstest.MapFS{
			"redis-8.6.3/src/Makefile":  {Mode: 0o644, Data: []byte(makefile)},
			"redis-8.6.3/src/server.sh": {Mode: 0o755, Data: []byte("#!/bin/sh\necho Redis server v=8.6.3\n")},
			"redis-8.6.3":               {Mode: os.ModeDir | 0o755},
			"redis-8.6.3/src":           {Mode: os.ModeDir | 0o755},
		})
	}))
}

// buildMachine imitates a machine that can only build [stubRelease], and returns its PATH.
func buildMachine(t *testing.T) (bin string) {
	t.Helper()
	bin = setuptest.BareMachine(t, "make", "tar", "gzip", "cp", "test")
	setuptest.WriteProgram(t, filepath.Join(bin, "cc"), "#!/bin/sh\ntest -e $PATH/headers\n")
	setuptest.WriteProgram(t, filepath.Join(bin, "c++"), "")
	return bin
}

// pinArchive makes archive the pinned release until the test ends.
func pinArchive(t *testing.T, archive []byte) {
	t.Helper()
	before := pinned
	t.Cleanup(func() { pinned = before })
	pinned.sha256 = fmt.Sprintf("%x", sha256.Sum256(archive))
	t.Setenv(archiveVariable, setuptest.Write(t, filepath.Join(t.TempDir(), "redis.tar.gz"), archive))
}

// Without apt and without a mirror, the release archive is checked, built once, and built again if the result is damaged.
func TestReleaseArchive(t *testing.T) {
	longtest.Slow(t)
	buildMachine(t)
	archive := stubRelease(t)
	url, requests := serve(t, fstest.MapFS{"redis.tar.gz": {Data: archive}})
	for path, want := range map[string]string{"/absent": "404 Not Found", "/redis.tar.gz": "want " + pinned.sha256} {
		t.Setenv(archiveVariable, url+path)
		if _, err := Find(t.Context(), Baseline, nil); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: want %q, got: %v", path, want, err)
		}
	}

	pinArchive(t, archive)
	t.Setenv(archiveVariable, url+"/redis.tar.gz")
	requests.Store(0)
	for i, downloads := range []int32{1, 1, 2} {
		s, err := Find(t.Context(), Baseline, nil)
		if err != nil {
			t.Fatal(err)
		}
		if _, version, err := askVersion(t.Context(), s.Argv); version != "8.6.3" || requests.Load() != downloads {
			t.Errorf("call %d: version %q, %v, after %d downloads", i, version, err, requests.Load())
		}
		if i == 1 {
			os.WriteFile(s.Argv[0], []byte("damaged"), 0o755)
		}
	}
	if _, err := Find(t.Context(), Want{"redis", "7.0"}, nil); err == nil {
		t.Error("the archive was taken for another version")
	}
	if dir, err := Source(t.Context(), Baseline, nil); err != nil || !exists(filepath.Join(dir, "src", "Makefile")) {
		t.Errorf("the source is not in %q: %v", dir, err)
	}
}

// A build has TLS as soon as the machine has OpenSSL's headers, and one without TLS says why.
func TestReleaseArchiveWithTLS(t *testing.T) {
	longtest.Slow(t)
	bin := buildMachine(t)
	pinArchive(t, stubRelease(t))
	archive := os.Getenv(archiveVariable)
	dir, _ := pinned.dir()
	for _, step := range []struct {
		what      string
		change    func()
		tls, why  string
		downloads int
	}{
		{"no headers", func() {}, "no", "libssl-dev", 1},
		{"still none", func() {}, "no", "libssl-dev", 0},
		{"headers, but no archive", func() {
			setuptest.Write(t, filepath.Join(bin, "headers"), "")
			t.Setenv(archiveVariable, archive+".absent")
		}, "no", "libssl-dev", 1},
		{"headers", func() { t.Setenv(archiveVariable, archive) }, "yes", "", 1},
		{"built with them", func() {}, "yes", "", 0},
		{"built by an earlier slotdiff, and TLS does not compile", func() {
			os.Remove(filepath.Join(dir, tlsName))
			setuptest.Write(t, filepath.Join(bin, "no-tls"), "")
		}, "no", "did not compile", 1},
		{"that is not tried again", func() {}, "no", "remove " + dir, 0},
	} {
		step.change()
		said := ""
		s, err := Get(t.Context(), Baseline, func(line string) { said += line + "\n" })
		if err != nil {
			t.Fatalf("%s: %v", step.what, err)
		}
		out, _ := exec.Command(s.Argv[0]).Output()
		why := WhyNoTLS(oracle.Identity{Version: s.Version, Source: s.Source})
		if !strings.Contains(string(out), "tls="+step.tls) || (why == "") != (step.why == "") || !strings.Contains(why, step.why) ||
			strings.Count(said, "downloading the source") != step.downloads {
			t.Errorf("%s: the server says %q, and lacks TLS because %q, after:\n%s", step.what, out, why, said)
		}
	}
}

// lists returns the files of a mirror that has these lists of packages, by suite.
func lists(suites map[string][]byte) fstest.MapFS {
	files := fstest.MapFS{}
	for suite, text := range suites {
		files["dists/"+suite+"/main/binary-"+debianArch()+"/Packages.xz"] = &fstest.MapFile{Data: compress(".xz", text)}
	}
	return files
}

// A release counts as not shipped only if the mirror works. That is remembered for a while.
func TestNotShipped(t *testing.T) {
	longtest.Slow(t)
	setuptest.BareMachine(t)
	snapshot, snapshotRequests := serve(t, nil)
	t.Setenv(snapshotVariable, snapshot)
	valkey, next := Want{"valkey", "9.1.2"}, map[string][]byte{"sid": []byte("Package: valkey-server\nVersion: 9.1.3-1\n")}
	damaged := lists(next)
	damaged["dists/trixie/main/binary-"+debianArch()+"/Packages.xz"] = &fstest.MapFile{Data: []byte("damaged")}
	for what, files := range map[string]fstest.MapFS{"an empty mirror": nil, "a damaged suite": damaged} {
		url, _ := serve(t, files)
		t.Setenv(mirrorVariable, url)
		if _, err := Debian(t.Context(), valkey, nil); err == nil || errors.Is(err, ErrNotShipped) || snapshotRequests.Load() > 0 {
			t.Errorf("%s: %v, after %d requests for the snapshot", what, err, snapshotRequests.Load())
		}
	}
	url, requests := serve(t, lists(next))
	t.Setenv(mirrorVariable, url)
	for i, want := range []string{"only valkey 9.1.3-1", "to look again now", "archive of old packages: cannot read"} {
		requests.Store(0)
		_, err := Debian(t.Context(), valkey, nil)
		if remembered := i == 1; !errors.Is(err, ErrNotShipped) || !strings.Contains(err.Error(), want) || (requests.Load() == 0) != remembered {
			t.Fatalf("call %d: want %q, got %v, after %d requests", i, want, err, requests.Load())
		}
		if _, file, ok := strings.Cut(err.Error(), "remove "); ok {
			os.Chtimes(file, time.Time{}, time.Now().Add(-absenceLasts))
		}
	}
}

// A machine without apt gets a working Redis from the mirror that the user names, or from the snapshot archive once that has dropped it.
func TestNamedMirrorWithoutApt(t *testing.T) {
	longtest.Slow(t)
	host, err := Debian(t.Context(), Baseline, nil)
	if err != nil {
		if os.Getenv("SLOTDIFF_REQUIRE_ORACLE") == "1" && !errors.Is(err, ErrNotShipped) { // as oracletest, which imports this package
			t.Fatal(err)
		}
		t.Skip(err)
	}
	setuptest.BareMachine(t)
	content := t.TempDir()
	if err := os.CopyFS(filepath.Join(content, "usr"), os.DirFS(filepath.Join(host.Root.Dir, "usr"))); err != nil {
		t.Fatal(err)
	}
	debs := map[string][]byte{
		"redis-tools": deb("data.tar", pack(t, func(w *tar.Writer) error { return w.AddFS(os.DirFS(content)) })),
		"redis-server": deb("data.tar.xz", compress(".xz", pack(t, func(w *tar.Writer) error {
			return w.WriteHeader(&tar.Header{Typeflag: tar.TypeDir, Name: "./etc/"})
		}))),
	}
	files := fstest.MapFS{}
	var list []byte
	for name, data := range debs {
		files["pool/"+name+".deb"] = &fstest.MapFile{Data: data}
		list = fmt.Appendf(list, "Package: %s\nVersion: %s\nDepends: redis-tools\nFilename: pool/%[1]s.deb\nSHA256: %[3]x\n\n", name, host.Root.PackageVersion, sha256.Sum256(data))
	}
	maps.Copy(files, lists(map[string][]byte{"experimental": list, "sid": nil}))
	url, _ := serve(t, files)
	t.Setenv(mirrorVariable, url+"/")

	debs["redis-server"][0]++
	if _, err := Debian(t.Context(), Baseline, nil); err == nil || !strings.Contains(err.Error(), "redis-server.deb has the SHA-256") {
		t.Errorf("with a changed package: %v", err)
	}
	debs["redis-server"][0]--
	movedOn, _ := serve(t, lists(map[string][]byte{"sid": []byte("Package: redis-server\nVersion: 5:8.6.4-1\n")}))
	t.Setenv(mirrorVariable, movedOn)
	t.Setenv(snapshotVariable, url)
	got, err := Debian(t.Context(), Baseline, nil)
	if err != nil {
		t.Fatal(err)
	}
	if got.Root.Dir == host.Root.Dir || got.Root.Digest != host.Root.Digest {
		t.Errorf("got %+v, want the files of %+v", got.Root, host.Root)
	}
}

func TestMirrorWithoutSignatures(t *testing.T) {
	for uri, trusted := range map[string]bool{
		"https://m/debian": true, "file:/debian": true, "http://127.0.0.1:8080": true, "http://user:secret@m/debian": false, "m/debian": false,
	} {
		if err := checkDirect(mirror{uri: uri}); (err == nil) != trusted || strings.Contains(fmt.Sprint(err), "secret") {
			t.Errorf("%s: %v", uri, err)
		}
	}
}
