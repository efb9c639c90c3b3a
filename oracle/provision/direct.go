package provision

import (
	"archive/tar"
	"bufio"
	"cmp"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/netip"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"

	"github.com/ulikunitz/xz"
)

// direct reads a Debian mirror without apt. It checks packages against the mirror's lists but verifies no signature, so the
// connection to the mirror must be trustworthy.
type direct struct {
	dir    string
	mirror mirror
}

// checkDirect returns an error unless the mirror is reached over HTTPS or is on this machine.
func checkDirect(m mirror) error {
	u, err := url.Parse(m.uri)
	if err != nil {
		return fmt.Errorf("%s is not a URL", m.from)
	}
	addr, _ := netip.ParseAddr(u.Hostname())
	if u.Scheme == "https" || u.Scheme == "file" || u.Scheme == "http" && (addr.IsLoopback() || u.Hostname() == "localhost") {
		return nil
	}
	return fmt.Errorf("%s=%s: want an https:// or file: URL, because signatures are checked only with apt and debian-archive-keyring",
		m.from, redact(m.uri))
}

// debianArch is Debian's name for this machine's architecture.
func debianArch() string {
	return cmp.Or(map[string]string{"386": "i386", "arm": "armhf", "ppc64le": "ppc64el"}[runtime.GOARCH], runtime.GOARCH)
}

func (d *direct) update(ctx context.Context, suites []string) (*index, error) {
	x := newIndex()
	for _, s := range suites {
		list := fmt.Sprintf("%s/dists/%s/main/binary-%s/Packages.xz", d.mirror.uri, s, debianArch())
		err := fetchURL(ctx, list, func(r io.Reader) error {
			text, err := decompress(list, r)
			if err != nil {
				return err
			}
			return x.read(text, s)
		})
		if errors.Is(err, fs.ErrNotExist) {
			return nil, fmt.Errorf("%w: %w", errNoSuite, err)
		}
		if err != nil {
			return nil, err
		}
	}
	return x, nil
}

func (d *direct) extract(ctx context.Context, pkgs []*pkg, dir string) error {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	deb := filepath.Join(d.dir, "package.deb")
	for _, p := range pkgs {
		if err := download(ctx, d.mirror.uri+"/"+p.Filename, deb, p.SHA256); err != nil {
			return err
		}
		if err := extractDeb(deb, root); err != nil {
			return fmt.Errorf("%s: %w", path.Base(p.Filename), err)
		}
	}
	return nil
}

func decompress(name string, r io.Reader) (io.Reader, error) {
	switch path.Ext(name) {
	case ".xz":
		return xz.NewReader(bufio.NewReader(r))
	case ".gz":
		return gzip.NewReader(r)
	case ".tar":
		return r, nil
	}
	return nil, fmt.Errorf("cannot unpack %s: unknown compression", name)
}

// extractDeb unpacks the member data.tar of a package, which is an ar archive (deb(5)).
func extractDeb(file string, root *os.Root) error {
	f, err := os.Open(file)
	if err != nil {
		return err
	}
	defer f.Close()
	var header [60]byte
	for at := int64(len("!<arch>\n")); ; {
		if _, err := f.ReadAt(header[:], at); err != nil {
			return errors.New("not a Debian package: it has no data.tar")
		}
		at += int64(len(header))
		size, err := strconv.ParseUint(strings.TrimSpace(string(header[48:58])), 10, 40)
		if err != nil {
			return errors.New("not a Debian package: a member has no size")
		}
		if name := strings.TrimRight(string(header[:16]), " /"); strings.HasPrefix(name, "data.tar") {
			data, err := decompress(name, io.NewSectionReader(f, at, int64(size)))
			if err != nil {
				return err
			}
			return extractTar(tar.NewReader(data), root)
		}
		at += int64(size + size%2)
	}
}

// extractTar writes files, directories and links. os.Root keeps them inside.
func extractTar(r *tar.Reader, root *os.Root) error {
	for {
		h, err := r.Next()
		if err == io.EOF {
			return nil
		}
		if err != nil {
			return err
		}
		name := path.Clean(h.Name)
		if h.Typeflag != tar.TypeDir {
			_ = root.Remove(name) // an earlier package may have the same file
		}
		switch h.Typeflag {
		case tar.TypeDir:
			err = root.MkdirAll(name, 0o755)
		case tar.TypeSymlink:
			err = root.Symlink(h.Linkname, name)
		case tar.TypeLink:
			err = root.Link(path.Clean(h.Linkname), name)
		case tar.TypeReg:
			var f *os.File
			if f, err = root.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, h.FileInfo().Mode().Perm()); err == nil {
				_, err = io.Copy(f, r)
				err = errors.Join(err, f.Close())
			}
		}
		if err != nil {
			return err
		}
	}
}
