package gate

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/oracle"
)

// This file identifies the build of a server, so that results of two builds are never taken for those of one.

// WithDigest returns id with the digest of the server's program filled in, if the server is started by cmd: and has no digest yet.
func WithDigest(id oracle.Identity) oracle.Identity {
	if id.How == oracle.Command && id.Digest == "" {
		id.Digest = digestOfCommand(id.Argv)
	}
	return id
}

// digestOfCommand identifies the build of a cmd: target, so that merge does not mix the results of two builds. The digest covers the program, and its
// first argument if that is a file, as in "python3 server.py". It is empty if neither can be read.
func digestOfCommand(argv []string) string {
	h, read := sha256.New(), false
	for i, name := range argv[:min(2, len(argv))] {
		if path, err := exec.LookPath(name); i == 0 && err == nil {
			name = path
		}
		if info, err := os.Stat(name); err != nil || !info.Mode().IsRegular() {
			continue
		}
		if f, err := os.Open(name); err == nil {
			_, err = io.Copy(h, f)
			read = errors.Join(err, f.Close()) == nil || read
		}
	}
	if !read {
		return ""
	}
	return fmt.Sprintf("sha256:%x", h.Sum(nil))
}

// BuildOf returns a string that identifies a server's build and its arguments. It is empty unless there is both a build id from the server and a
// digest of its file. Neither is enough alone: the file may be a script that starts any build, and a server may report any id.
func BuildOf(id oracle.Identity) string {
	id = WithDigest(id)
	if id.BuildID == "" || id.Digest == "" {
		return ""
	}
	return fmt.Sprint(evidence.Build(&id), id.Argv[min(1, len(id.Argv)):])
}
