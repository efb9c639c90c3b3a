package provision

import (
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/references"
)

// hashesVariable names a URL or file with the hashes of Redis's release archives, in the format of github.com/redis/redis-hashes:
//
//	hash redis-7.4.10.tar.gz sha256 SUM URL
const hashesVariable = "SLOTDIFF_REDIS_HASHES"

// pins are the releases that a series stands for, so that a gate does not change when a server is patched.
var pins = func() (all []Want) {
	for _, r := range references.All() {
		all = append(all, Want{r.Product, r.Version})
	}
	return all
}()

// Pin returns the release that a version stands for. A complete version stands for itself.
func Pin(w Want) (Want, error) {
	if strings.Count(w.Version, ".") >= 2 {
		return w, nil
	}
	var known []string
	for _, p := range slices.Backward(pins) {
		if p.Product == w.Product && oracle.MatchVersion(p.Version, w.Version) {
			return p, nil
		}
		if p.Product == w.Product {
			known = append(known, p.Version)
		}
	}
	slices.Reverse(known)
	return w, fmt.Errorf("no release of %s is pinned; give all three numbers of the version (pinned: %s)", w, strings.Join(known, ", "))
}

// Image returns the official image of a release, or "" if its product has none that a plain name reaches.
func Image(w Want) string {
	switch w.Product {
	case "redis":
		return "redis:" + w.Version
	case "valkey":
		return "valkey/valkey:" + w.Version
	}
	return ""
}

// InDebian reports whether a release is one that was last seen in Debian.
func InDebian(w Want) bool {
	return slices.Contains(pins, w) && slices.ContainsFunc(Known(), func(k Want) bool {
		return k.Product == w.Product && oracle.MatchVersion(w.Version, k.Version)
	})
}

// archiveOf returns the release archive of a server. The hash of the recorded release is built in; any other is in the user's table.
func archiveOf(ctx context.Context, w Want) (release, error) {
	if pinned.is(w) {
		return pinned, nil
	}
	w, err := Pin(w)
	table := os.Getenv(hashesVariable)
	switch {
	case w.Product != "redis":
		return release{}, fmt.Errorf("only Redis is built from its archive, not %s", w.Product)
	case err != nil:
		return release{}, err
	case table == "":
		return release{}, fmt.Errorf("its hash is not known; set %s to the URL or path of the README of github.com/redis/redis-hashes", hashesVariable)
	}
	var text []byte
	err = fetchURL(ctx, table, func(r io.Reader) (err error) {
		text, err = io.ReadAll(r)
		return err
	})
	if err != nil {
		return release{}, fmt.Errorf("%s: %w", hashesVariable, err)
	}
	file := "redis-" + w.Version + ".tar.gz"
	for line := range strings.Lines(string(text)) {
		if f := strings.Fields(line); len(f) == 5 && f[0] == "hash" && f[1] == file && f[2] == "sha256" {
			return release{version: w.Version, url: f[4], sha256: f[3]}, nil
		}
	}
	return release{}, fmt.Errorf("%s: %s has no line \"hash %s sha256 SUM URL\"", hashesVariable, redact(table), file)
}
