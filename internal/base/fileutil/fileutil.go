// Package fileutil hashes files, makes cache directories, recognizes a checkout of slotdiff, and replaces files and links atomically.
// It does not sync.
package fileutil

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"os"
	"path/filepath"
)

// Replace writes a file under another name first, and then renames it.
func Replace(file string, data []byte) error {
	tmp := file + ".partial"
	if err := os.WriteFile(tmp, data, 0o644); err != nil {
		return err
	}
	return rename(tmp, file)
}

// PointLatest makes root/latest a link to the entry of root with that name.
func PointLatest(root, name string) error {
	tmp := filepath.Join(root, ".latest-"+name)
	if err := os.Symlink(name, tmp); err != nil {
		return err
	}
	return rename(tmp, filepath.Join(root, "latest"))
}

func rename(tmp, final string) error {
	if err := os.Rename(tmp, final); err != nil {
		return errors.Join(err, os.Remove(tmp))
	}
	return nil
}

// Sum returns the SHA-256 of a file in hex.
func Sum(file string) (string, error) {
	f, err := os.Open(file)
	if err != nil {
		return "", err
	}
	defer f.Close()
	h := sha256.New()
	if _, err := io.Copy(h, f); err != nil {
		return "", err
	}
	return hex.EncodeToString(h.Sum(nil)), nil
}

// Digest is [Sum] in the form of an identity: "sha256:...".
func Digest(file string) (string, error) {
	sum, err := Sum(file)
	return "sha256:" + sum, err
}
