package provision

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/internal/fileutil"
)

const (
	// maxDownload bounds one file, in bytes. Debian's list of packages is the largest, at about 15 MB.
	maxDownload = 256 << 20
	// maxSilence is how long a server may send nothing.
	maxSilence = 20 * time.Second
)

// download copies a URL or a file to path, and checks its SHA-256.
func download(ctx context.Context, from, path, sha256 string) error {
	f, err := os.Create(path)
	if err != nil {
		return err
	}
	err = fetchURL(ctx, from, func(r io.Reader) error {
		_, err := io.Copy(f, r)
		return err
	})
	if err := errors.Join(err, f.Close()); err != nil {
		return err
	}
	got, err := fileutil.Sum(path)
	if err == nil && got != sha256 {
		err = fmt.Errorf("%s has the SHA-256 %s, want %s", redact(from), got, sha256)
	}
	return err
}

// fetchURL passes the content of an HTTP URL, a file: URL or a path to read.
func fetchURL(ctx context.Context, from string, read func(io.Reader) error) (err error) {
	ctx, abort := context.WithCancelCause(ctx)
	defer abort(nil)
	silence := time.AfterFunc(maxSilence, func() { abort(fmt.Errorf("no data for %v", maxSilence)) })
	defer silence.Stop()
	body, err := openURL(ctx, from)
	if err == nil {
		defer body.Close()
		err = read(http.MaxBytesReader(nil, watched{body, silence}, maxDownload))
	}
	if err == nil {
		return nil
	}
	if ctx.Err() != nil {
		err = context.Cause(ctx)
	} else if u, ok := errors.AsType[*url.Error](err); ok {
		err = u.Err // the wrapper repeats the address
	}
	return fmt.Errorf("%s: %w", redact(from), err)
}

func openURL(ctx context.Context, from string) (io.ReadCloser, error) {
	if !strings.HasPrefix(from, "http://") && !strings.HasPrefix(from, "https://") {
		return os.Open(strings.TrimPrefix(from, "file:"))
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, from, nil)
	if err != nil {
		return nil, err
	}
	req.Header.Set("Accept-Encoding", "identity") // the hash is that of the compressed file
	client := http.Client{CheckRedirect: func(next *http.Request, via []*http.Request) error {
		if len(via) >= 10 || via[0].URL.Scheme == "https" && next.URL.Scheme != "https" {
			return fmt.Errorf("refused the redirect to %s: it leaves HTTPS, or there are too many redirects", next.URL.Redacted())
		}
		return nil
	}}
	res, err := client.Do(req)
	if err != nil {
		return nil, err
	}
	if res.StatusCode == http.StatusNotFound {
		return nil, errors.Join(fmt.Errorf("%s: %w", res.Status, fs.ErrNotExist), res.Body.Close())
	}
	if res.StatusCode != http.StatusOK {
		return nil, errors.Join(errors.New(res.Status), res.Body.Close())
	}
	return res.Body, nil
}

// watched restarts a timer with every read.
type watched struct {
	io.ReadCloser
	silence *time.Timer
}

func (w watched) Read(p []byte) (int, error) {
	w.silence.Reset(maxSilence)
	return w.ReadCloser.Read(p)
}

// redact hides the password in a URL.
func redact(address string) string {
	if u, err := url.Parse(address); err == nil && u.User != nil {
		return u.Redacted()
	}
	return address
}
