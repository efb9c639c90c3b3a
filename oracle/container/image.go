package container

import (
	"archive/tar"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/containerd/errdefs"
	"github.com/cpuguy83/dockercfg"
	"github.com/moby/moby/api/pkg/authconfig"
	"github.com/moby/moby/client"
	"github.com/testcontainers/testcontainers-go"

	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/provision"
)

// image is an image that the engine has.
type image struct {
	name   string
	source string // for Identity.Source
	digest string // "sha256:..."
	entry  string // path of the server in an image built here

	// These are from its Dockerfile.
	entrypoint, cmd []string
	workDir         string
	env             []string
}

// builtPrefix starts the names of images built here. With "localhost", an accidental pull fails immediately and stays on loopback.
const builtPrefix = "localhost/slotdiff-"

// ensureImage returns the named image, pulling it if necessary. If the baseline's image cannot be pulled, it is built from Debian's
// packages. An image built by an earlier run is preferred to a pull, which is slow to fail without a network.
func (e *engine) ensureImage(ctx context.Context, opt Options) (image, error) {
	name := cmp.Or(opt.Image, oracle.BaselineImage)
	img, err := e.inspect(ctx, name)
	if err == nil {
		return img, nil
	}
	if !errdefs.IsNotFound(err) {
		return image{}, fmt.Errorf("image %s: %w", name, err)
	}
	if opt.Image == "" {
		if img, err := e.builtBefore(ctx); err == nil {
			return img, nil
		}
	}
	if strings.HasPrefix(name, builtPrefix) {
		return image{}, fmt.Errorf("image %s: not found locally, and images of this name are never pulled", name)
	}
	opt.Progress("pulling the image " + name)
	login, err := loginFor(ctx, name)
	if err != nil {
		opt.Progress(fmt.Sprintf("cannot read the credentials of docker login, so the pull is anonymous\n  %v", err))
	}
	pullErr := e.pull(ctx, name, login, cmp.Or(opt.PullTimeout, 10*time.Minute), pullSilence)
	if pullErr == nil {
		return e.inspect(ctx, name)
	}
	if opt.Image != "" {
		return image{}, fmt.Errorf("image %s: not found locally, and the pull failed: %w", name, pullErr)
	}
	opt.Progress(fmt.Sprintf("cannot pull %s, so an image is built from Debian's packages\n  %v", name, pullErr))
	srv, err := provision.Debian(ctx, provision.Baseline, opt.Progress)
	if err != nil {
		return image{}, fmt.Errorf("image %s: not found locally, the pull failed (%w), and the build failed: %w", name, pullErr, err)
	}
	return e.build(ctx, srv)
}

func (e *engine) inspect(ctx context.Context, name string) (image, error) {
	res, err := e.api.ImageInspect(ctx, name)
	if err != nil {
		return image{}, err
	}
	img := image{name: name, source: "image " + name, digest: res.ID}
	// The registry's digest identifies the image better than its local id.
	if len(res.RepoDigests) > 0 {
		if _, digest, ok := strings.Cut(res.RepoDigests[0], "@"); ok {
			img.digest = digest
		}
	}
	if res.Config == nil {
		return img, nil
	}
	img.entrypoint, img.cmd, img.workDir = res.Config.Entrypoint, res.Config.Cmd, res.Config.WorkingDir
	img.env = res.Config.Env
	if res.Config.Labels[labelRoot] != "" && len(res.Config.Entrypoint) == 1 {
		img.entry = res.Config.Entrypoint[0]
	}
	return img, nil
}

// loginFor returns the credentials that docker login has stored for an image's registry, encoded for the engine. It returns "" if there
// are none.
func loginFor(ctx context.Context, name string) (string, error) {
	_, credentials, err := testcontainers.DockerImageAuth(ctx, name)
	if errors.Is(err, dockercfg.ErrCredentialsNotFound) {
		return "", nil
	}
	if err != nil {
		return "", err
	}
	return authconfig.Encode(credentials)
}

// pullSilence is how long the engine may take to start a pull. After that, it may be silent six times as long.
const pullSilence = 15 * time.Second

// pull gets an image. It gives up after timeout, or when the engine reports no progress.
func (e *engine) pull(ctx context.Context, name, login string, timeout, silence time.Duration) (err error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	ctx, abort := context.WithCancelCause(ctx)
	defer abort(nil)
	stalled := time.AfterFunc(silence, func() { abort(errors.New("the pull makes no progress")) })
	defer stalled.Stop()
	defer func() {
		if err != nil && ctx.Err() != nil {
			err = context.Cause(ctx)
		}
	}()
	// The library's own pull retries until the context ends.
	res, err := e.api.ImagePull(ctx, name, client.ImagePullOptions{RegistryAuth: login})
	if err != nil {
		return err
	}
	defer res.Close()
	for m, err := range res.JSONMessages(ctx) {
		if err != nil {
			return err
		}
		if m.Error != nil {
			return m.Error
		}
		stalled.Reset(6 * silence)
	}
	return ctx.Err()
}

// builtBefore returns the image that an earlier run built from the cached packages.
func (e *engine) builtBefore(ctx context.Context) (image, error) {
	srv, err := provision.Cached(provision.Baseline)
	if err != nil {
		return image{}, err
	}
	return e.built(ctx, srv)
}

func (e *engine) built(ctx context.Context, srv *provision.Server) (image, error) {
	name := builtPrefix + srv.Product + ":" + srv.Version
	res, err := e.api.ImageInspect(ctx, name)
	if err != nil {
		return image{}, err
	}
	if res.Config == nil || res.Config.Labels[labelRoot] != srv.Root.Digest {
		return image{}, fmt.Errorf("image %s: cannot be reused, because it was built from different packages", name)
	}
	img, err := e.inspect(ctx, name)
	img.source += " of " + srv.Source
	return img, err
}

// build imports the unpacked packages as the only layer of an image.
func (e *engine) build(ctx context.Context, srv *provision.Server) (image, error) {
	if img, err := e.built(ctx, srv); err == nil {
		return img, nil
	}
	name := builtPrefix + srv.Product + ":" + srv.Version
	old := ""
	if res, err := e.api.ImageInspect(ctx, name); err == nil {
		old = res.ID
	}
	r, w := io.Pipe()
	go func() { w.CloseWithError(tarTree(w, srv.Root.Dir)) }()
	defer r.Close()
	res, err := e.api.ImageImport(ctx, client.ImageImportSource{Source: r, SourceName: "-"}, name, client.ImageImportOptions{
		Message: "slotdiff: " + srv.Source,
		Changes: []string{
			fmt.Sprintf("ENTRYPOINT [%q]", srv.Root.Program),
			fmt.Sprintf("LABEL %s=%s", labelRoot, srv.Root.Digest),
		},
	})
	if err != nil {
		return image{}, fmt.Errorf("build image %s: %w", name, err)
	}
	_, err = io.Copy(io.Discard, res)
	if err := errors.Join(err, res.Close()); err != nil {
		return image{}, fmt.Errorf("build image %s: %w", name, err)
	}
	if old != "" {
		// The old image is now untagged. If another run's container still uses it, the engine keeps it, which is fine.
		_, _ = e.api.ImageRemove(ctx, old, client.ImageRemoveOptions{})
	}
	return e.built(ctx, srv)
}

// tarTree writes a directory as a tar archive in which root owns every file.
func tarTree(w io.Writer, root string) error {
	tw := tar.NewWriter(w)
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err != nil || path == root {
			return err
		}
		fi, err := d.Info()
		if err != nil {
			return err
		}
		link := ""
		if fi.Mode()&fs.ModeSymlink != 0 {
			if link, err = os.Readlink(path); err != nil {
				return err
			}
		}
		h, err := tar.FileInfoHeader(fi, link)
		if err != nil {
			return err
		}
		rel, err := filepath.Rel(root, path)
		if err != nil {
			return err
		}
		h.Name, h.Uid, h.Gid, h.Uname, h.Gname = filepath.ToSlash(rel), 0, 0, "", ""
		if d.IsDir() {
			h.Name += "/"
		}
		if err := tw.WriteHeader(h); err != nil || !fi.Mode().IsRegular() {
			return err
		}
		f, err := os.Open(path)
		if err != nil {
			return err
		}
		defer f.Close()
		_, err = io.Copy(tw, f)
		return err
	})
	return errors.Join(err, tw.Close())
}

// Survey is the result of Look.
type Survey struct {
	Engine string // "docker 20.10.24"
	Image  string // the image a driver would use
	Digest string // empty when it has to be pulled or built first
}

// Look reports which engine answers and whether it has the image. An empty name means the baseline's image. Look changes and fetches
// nothing.
func Look(ctx context.Context, name string) (Survey, error) {
	e, err := connect(ctx)
	if err != nil {
		return Survey{}, err
	}
	s := Survey{Engine: e.about, Image: cmp.Or(name, oracle.BaselineImage)}
	img, err := e.inspect(ctx, s.Image)
	if err != nil && name == "" {
		img, err = e.builtBefore(ctx)
	}
	if err == nil {
		s.Image, s.Digest = img.name, img.digest
	}
	return s, e.close()
}

// Fetch makes sure that the engine has the image.
func Fetch(ctx context.Context, opt Options) (Survey, error) {
	if opt.Progress == nil {
		opt.Progress = func(string) {}
	}
	e, err := connect(ctx)
	if err != nil {
		return Survey{}, err
	}
	img, err := e.ensureImage(ctx, opt)
	return Survey{e.about, img.name, img.digest}, errors.Join(err, e.close())
}
