package provision

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"
)

// apt runs apt with its own configuration, lists and caches below dir. It takes only the mirror, the keyring and the network settings from
// the host.
type apt struct {
	dir    string
	mirror mirror
}

// archiveKeyring holds the keys of every suite; without it the host's trusted keys
// are used.
const archiveKeyring = "/usr/share/keyrings/debian-archive-keyring.gpg"

func haveTools() error {
	for _, tool := range []string{"apt-get", "apt-config", "dpkg"} {
		if _, err := exec.LookPath(tool); err != nil {
			return fmt.Errorf("%s is not installed", tool)
		}
	}
	return nil
}

func newApt(ctx context.Context, dir string, m mirror) (*apt, error) {
	for _, d := range []string{"lists/partial", "cache/archives/partial", "state", "log", "empty", "debs"} {
		if err := os.MkdirAll(filepath.Join(dir, d), 0o755); err != nil {
			return nil, err
		}
	}
	network, err := hostNetwork(ctx)
	if err != nil {
		return nil, err
	}
	conf := strings.NewReplacer("{dir}", dir).Replace(`Dir::Etc::parts "{dir}/empty";
Dir::Etc::main "{dir}/none";
Dir::Etc::sourcelist "{dir}/sources.list";
Dir::Etc::sourceparts "{dir}/empty";
Dir::Etc::preferences "{dir}/none";
Dir::Etc::preferencesparts "{dir}/empty";
Dir::State "{dir}/state";
Dir::State::lists "{dir}/lists";
Dir::State::status "{dir}/state/status";
Dir::Cache "{dir}/cache";
Dir::Cache::pkgcache "";
Dir::Cache::srcpkgcache "";
Dir::Log "{dir}/log";
APT::Sandbox::User "root";
Acquire::Languages "none";
Acquire::GzipIndexes "false";
Acquire::PDiffs "false";
Acquire::IndexTargets::deb::DEP-11::DefaultEnabled "false";
Acquire::IndexTargets::deb::CNF::DefaultEnabled "false";
Acquire::Retries "2";
Acquire::http::Timeout "20";
Acquire::https::Timeout "20";
`) + network
	if m.dated {
		conf += "Acquire::Check-Valid-Until \"false\";\n"
	}
	return &apt{dir: dir, mirror: m}, errors.Join(
		os.WriteFile(filepath.Join(dir, "apt.conf"), []byte(conf), 0o644),
		os.WriteFile(filepath.Join(dir, "state/status"), nil, 0o644),
	)
}

// hostNetwork returns the part of the host's apt configuration that says how to reach mirrors and how old their lists may be.
func hostNetwork(ctx context.Context) (string, error) {
	out, err := exec.CommandContext(ctx, "apt-config", "dump").Output()
	if err != nil {
		return "", fmt.Errorf("apt-config dump: %w", err)
	}
	var keep strings.Builder
	for line := range strings.Lines(string(out)) {
		for _, p := range []string{
			"Acquire::http", "Acquire::ftp", "Acquire::tor", "Acquire::Force", "Acquire::Check-", "Acquire::Proxy", "APT::Architecture",
		} {
			if strings.HasPrefix(line, p) {
				keep.WriteString(line)
			}
		}
	}
	return keep.String(), nil
}

func (a *apt) run(ctx context.Context, dir string, args ...string) error {
	cmd := exec.CommandContext(ctx, "apt-get", args...)
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), "APT_CONFIG="+filepath.Join(a.dir, "apt.conf"), "LC_ALL=C", "DEBIAN_FRONTEND=noninteractive")
	// A killed apt leaves its download helpers running. They exit when their pipe closes, so do not wait for them.
	cmd.WaitDelay = 2 * time.Second
	out, err := cmd.CombinedOutput()
	if ctx.Err() != nil {
		return fmt.Errorf("apt-get %s: %w", args[0], ctx.Err())
	}
	if err != nil {
		return fmt.Errorf("apt-get %s: %w%s", args[0], err, lastLines(bytes.TrimSpace(onlyErrors(out))))
	}
	return nil
}

// onlyErrors keeps apt's error lines if there are any.
func onlyErrors(out []byte) []byte {
	var errs [][]byte
	for line := range bytes.SplitSeq(out, []byte("\n")) {
		if bytes.HasPrefix(line, []byte("E:")) || bytes.HasPrefix(line, []byte("Err:")) {
			errs = append(errs, line)
		}
	}
	if len(errs) == 0 {
		return out
	}
	return bytes.Join(errs, []byte("\n"))
}

// fetchLists fetches the suites' lists of packages ("deb") or of sources ("deb-src").
func (a *apt) fetchLists(ctx context.Context, kind string, suites ...string) error {
	if exists(archiveKeyring) {
		kind += " [signed-by=" + archiveKeyring + "]"
	}
	var list []byte
	for _, s := range suites {
		list = fmt.Appendf(list, "%s %s %s main\n", kind, a.mirror.uri, s)
	}
	if err := os.WriteFile(filepath.Join(a.dir, "sources.list"), list, 0o644); err != nil {
		return err
	}
	err := a.run(ctx, a.dir, "-q", "update")
	if err != nil && strings.Contains(err.Error(), "does not have a Release file") {
		return fmt.Errorf("%w: %w", errNoSuite, err)
	}
	return err
}

// update fetches the lists of the suites and reads them.
func (a *apt) update(ctx context.Context, suites []string) (*index, error) {
	if err := a.fetchLists(ctx, "deb", suites...); err != nil {
		return nil, err
	}
	x := newIndex()
	for _, s := range suites {
		files, err := filepath.Glob(filepath.Join(a.dir, "lists", "*_dists_"+s+"_main_binary-*_Packages"))
		if err != nil {
			return nil, err
		}
		if len(files) == 0 {
			return nil, fmt.Errorf("the mirror lists no packages for suite %s", s)
		}
		for _, file := range files {
			f, err := os.Open(file)
			if err != nil {
				return nil, err
			}
			err = errors.Join(x.read(f, s), f.Close())
			if err != nil {
				return nil, fmt.Errorf("%s: %w", file, err)
			}
		}
	}
	return x, nil
}

// extract leaves it to apt to check the packages' sums against the signed lists.
func (a *apt) extract(ctx context.Context, pkgs []*pkg, root string) error {
	dir := filepath.Join(a.dir, "debs")
	args := []string{"-q", "download"}
	for _, p := range pkgs {
		args = append(args, p.Name+"="+p.Version)
	}
	if err := a.run(ctx, dir, args...); err != nil {
		return err
	}
	debs, err := filepath.Glob(filepath.Join(dir, "*.deb"))
	if err != nil {
		return err
	}
	if len(debs) != len(pkgs) {
		return fmt.Errorf("apt-get download: got %d files for %d packages, want one for each", len(debs), len(pkgs))
	}
	for _, deb := range debs {
		out, err := exec.CommandContext(ctx, "dpkg", "-x", deb, root).CombinedOutput()
		if err != nil {
			return fmt.Errorf("dpkg -x %s: %w%s", filepath.Base(deb), err, lastLines(out))
		}
	}
	return nil
}
