// Package fileutil hashes files, finds the user's cache and state directories, recognizes a checkout of slotdiff, and writes files and links without
// harm to what slotdiff has not made. Use [Rewrite] for a file that the user has named, and [Replace] for one of slotdiff's own. Hold a [Lock]
// while you change a file that other processes change too.
package fileutil

import (
	"crypto/sha256"
	"encoding/hex"
	"io"
	"os"
)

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
