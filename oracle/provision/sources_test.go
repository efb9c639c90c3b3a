package provision

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/fstest"

	"github.com/ulikunitz/xz"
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

// unavailable is oracletest.Unavailable, which this package cannot import.
func unavailable(t *testing.T, err error) {
	t.Helper()
	if os.Getenv("SLOTDIFF_REQUIRE_ORACLE") == "1" {
		t.Fatal(err)
	}
	t.Skip(err)
}

// onlyTools makes this a machine with an empty cache and only these programs.
func onlyTools(t *testing.T, tools ...string) {
	t.Helper()
	dir := t.TempDir()
	for _, tool := range tools {
		path, err := exec.LookPath(tool)
		if err != nil {
			unavailable(t, err)
		}
		if err := os.Symlink(path, filepath.Join(dir, tool)); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("PATH", dir)
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	t.Setenv("HOME", t.TempDir())
	t.Setenv(mirrorVariable, "")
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

// Without apt and without a mirror, the release archive is checked, built once, and built again if the result is damaged.
func TestReleaseArchive(t *testing.T) {
	onlyTools(t, "make", "cc", "c++", "tar", "gzip", "cp")
	archive := compress(".gz", pack(t, func(w *tar.Writer) error {
		return w.AddFS(fstest.MapFS{
			"redis-8.6.3/src/Makefile":  {Mode: 0o644, Data: []byte("redis-server:\n\tcp server.sh $@\n")},
			"redis-8.6.3/src/server.sh": {Mode: 0o755, Data: []byte("#!/bin/sh\necho Redis server v=8.6.3\n")},
			"redis-8.6.3":               {Mode: os.ModeDir | 0o755},
			"redis-8.6.3/src":           {Mode: os.ModeDir | 0o755},
		})
	}))
	url, requests := serve(t, fstest.MapFS{"redis.tar.gz": {Data: archive}})
	for path, want := range map[string]string{"/absent": "404 Not Found", "/redis.tar.gz": "want " + pinned.sha256} {
		t.Setenv(archiveVariable, url+path)
		if _, err := Find(t.Context(), Baseline, nil); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: want %q, got: %v", path, want, err)
		}
	}

	defer func(r release) { pinned = r }(pinned)
	pinned.sha256 = fmt.Sprintf("%x", sha256.Sum256(archive))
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
}

// A machine without apt gets a working Redis from the mirror that the user names.
func TestNamedMirrorWithoutApt(t *testing.T) {
	host, err := Debian(t.Context(), Baseline, nil)
	if err != nil {
		unavailable(t, err)
	}
	onlyTools(t)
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
	for suite, text := range map[string][]byte{"experimental": list, "sid": nil} {
		files["dists/"+suite+"/main/binary-"+debianArch()+"/Packages.xz"] = &fstest.MapFile{Data: compress(".xz", text)}
	}
	url, _ := serve(t, files)
	t.Setenv(mirrorVariable, url+"/")

	debs["redis-server"][0]++
	if _, err := Debian(t.Context(), Baseline, nil); err == nil || !strings.Contains(err.Error(), "redis-server.deb has the SHA-256") {
		t.Errorf("with a changed package: %v", err)
	}
	debs["redis-server"][0]--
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
