// Package rediscov measures which parts of Redis's cluster code run. It builds Redis with gcov, and sums the counts by file and by anchor. An anchor is a
// place in Redis's source from which the project's contract takes a behavior. Running the server is left to the caller.
package rediscov

import (
	"context"
	"crypto/sha256"
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/oracle/counters"
	"github.com/slotdiff/slotdiff/oracle/provision"
)

// Redis is the version that is measured, the one that the cases were recorded from.
var Redis = provision.Want{Product: "redis", Version: "8.6.3"}

// clusterFiles are the source files whose coverage makes up the report's total.
var clusterFiles = []string{"cluster.c", "cluster_legacy.c", "cluster_asm.c", "cluster_slot_stats.c"}

// measuredFiles are the cluster files and the others that anchors point into.
var measuredFiles = slices.Concat(clusterFiles, []string{"server.c", "blocked.c"})

//go:embed build
var buildFiles embed.FS

const (
	serverName   = "redis-server"
	countersName = serverName + counters.Suffix
)

// Build returns the directory of an instrumented Redis in the cache, and builds it if it is not there.
func Build(ctx context.Context, progress provision.Progress) (string, error) {
	compiler, err := checkTools(ctx)
	if err != nil {
		return "", err
	}
	files, err := fs.Sub(buildFiles, "build")
	if err != nil {
		return "", err
	}
	r := provision.Recipe{
		Files: files,
		Make: []string{
			"-f", "Makefile", "-f", "gcov.mk", "CC=gcc", "MALLOC=libc", "OPTIMIZATION=-O0", "DEBUG=",
			"NODEPS=" + serverName, // a single build needs no Makefile.dep
			"MEASURED=" + strings.Join(withExtension(".o"), " "), serverName,
		},
		Keep: append(withExtension(".gcno"), serverName),
	}
	sum := sha256.New()
	fmt.Fprintln(sum, compiler, r.Make)
	entries, _ := fs.ReadDir(files, ".") // embedded files can be read
	for _, e := range entries {
		text, _ := fs.ReadFile(files, e.Name())
		sum.Write(text)
	}
	r.Name = fmt.Sprintf("gcov-%.4x", sum.Sum(nil))
	return provision.Build(ctx, Redis, r, progress)
}

// checkTools returns the version of gcc, on which the format of the counters depends.
func checkTools(ctx context.Context) (string, error) {
	if runtime.GOOS != "linux" {
		return "", errors.New("measuring Redis with gcov needs Linux")
	}
	for _, tool := range []string{"gcc", "g++", "gcov", "make"} {
		if _, err := exec.LookPath(tool); err != nil {
			return "", fmt.Errorf("%s is not on PATH; on Debian, install build-essential", tool)
		}
	}
	version, err := exec.CommandContext(ctx, "gcc", "-dumpfullversion").Output()
	if err != nil {
		return "", fmt.Errorf("gcc -dumpfullversion: %w", err)
	}
	return string(version), nil
}

func withExtension(ext string) []string {
	var names []string
	for _, file := range measuredFiles {
		names = append(names, strings.TrimSuffix(file, ".c")+ext)
	}
	return names
}

// Dir is a directory with an instrumented server. Whenever slotdiff runs that server, it adds to the counters there.
type Dir string

// Server is the path of the executable.
func (d Dir) Server() string { return filepath.Join(string(d), serverName) }

// Install copies a build into the directory and resets the counters. It replaces only an earlier measurement, and never the user's own redis-server.
func (d Dir) Install(build string) error {
	names := append(withExtension(".gcno"), serverName, countersName)
	present := slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		_, err := os.Lstat(filepath.Join(string(d), name))
		return err != nil
	})
	isMeasurement := slices.Contains(present, names[0]) && slices.Contains(present, countersName)
	if len(present) > 0 && !isMeasurement {
		return fmt.Errorf("%s has a %s that is not of an earlier measurement; name another directory", d, present[0])
	}
	if err := os.MkdirAll(string(d), 0o755); err != nil {
		return err
	}
	for _, name := range present {
		if err := os.RemoveAll(filepath.Join(string(d), name)); err != nil {
			return err
		}
	}
	return errors.Join(os.CopyFS(string(d), os.DirFS(build)), os.Mkdir(filepath.Join(string(d), countersName), 0o755))
}

// Check returns an error unless the directory holds the counters of an earlier measurement.
func (d Dir) Check() error {
	if _, err := os.Stat(filepath.Join(string(d), countersName)); err != nil {
		return fmt.Errorf("%s holds no earlier measurement: %w", d, err)
	}
	return nil
}

// dataFiles returns the directory with the .gcda files; d must be absolute. If the counters are a single file, which is the
// older format, the server is run once to convert them.
func (d Dir) dataFiles(ctx context.Context) (string, error) {
	data := filepath.Join(string(d), countersName)
	if info, err := os.Stat(data); err != nil || info.IsDir() {
		return data, err
	}
	data = filepath.Join(string(d), "gcda")
	if err := os.RemoveAll(data); err != nil { // libgcov would add to the old counts
		return "", err
	}
	export := exec.CommandContext(ctx, d.Server())
	export.Env = []string{"SLOTDIFF_GCOV_EXPORT=1", "GCOV_PREFIX=" + data, "GCOV_PREFIX_STRIP=1000"}
	if out, err := export.CombinedOutput(); err != nil {
		return "", fmt.Errorf("%s did not write its counters: %w: %s", d.Server(), err, out)
	}
	return data, nil
}
