// Package pack builds and verifies the provenance pack of contract FR-P2C-007: what an outsider needs to reproduce its
// evidence and to check that it is complete.
//
// The pack depends only on the files of a checkout, so it is the same on every machine. Its machine details come from the committed profile
// of slotdiff lever.
package pack

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/mod/modfile"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/scenario/contract"
)

// Dir is where the pack is, from the root of a checkout.
const Dir = "artifacts/phase2c/" + contract.Packet

const (
	manifestFile = "manifest.json"
	profileFile  = "baseline_profile.json"
	legalFile    = "LEGAL.md"
)

// Write writes the generated files of the pack in root, and the manifest of all its files.
func Write(root string) error {
	made, err := derive(root)
	if err != nil {
		return err
	}
	write := func(name string, text []byte) error {
		return os.WriteFile(filepath.Join(root, filepath.FromSlash(Dir), name), text, 0o644)
	}
	for name, text := range made {
		if err := write(name, text); err != nil {
			return err
		}
	}
	files, err := readFiles(root)
	if err != nil {
		return err
	}
	return write(manifestFile, manifest(files))
}

// derive returns the generated files of the pack, by name.
func derive(root string) (map[string][]byte, error) {
	mod, err := readModule(root)
	if err != nil {
		return nil, err
	}
	cases, recorded, err := digests(filepath.Join(root, "cases"))
	if err != nil {
		return nil, err
	}
	profile, err := os.ReadFile(filepath.Join(root, filepath.FromSlash(Dir), profileFile))
	if err != nil {
		return nil, fmt.Errorf("%w: slotdiff lever writes it", err)
	}
	var measured struct {
		Machine struct {
			OS, Arch, Go string
			CPUs         int
		}
	}
	if err := json.Unmarshal(profile, &measured); err != nil {
		return nil, fmt.Errorf("%s: %w", profileFile, err)
	}
	m := measured.Machine
	return map[string][]byte{
		"contract_card.json": text(contract.NewCard()),
		"env.json": text(evidence.Env{
			SchemaVersion: evidence.SchemaVersion, PacketID: contract.Packet, Args: []string{"lever"},
			OS: m.OS, Arch: m.Arch, CPUs: m.CPUs, Go: m.Go, Witness: recorded, Variables: map[string]string{},
		}),
		"repro.lock": text(evidence.Lock{
			SchemaVersion: evidence.SchemaVersion, PacketID: contract.Packet, Seed: 1, Modes: []string{"hardened", "strict"},
			Witness: recorded, Go: "go" + mod.goVersion, Modules: mod.sums, Cases: cases,
		}),
	}, nil
}

// module is what go.mod and go.sum say.
type module struct {
	goVersion string
	sums      map[string]string // path -> "version sum"
}

func readModule(root string) (*module, error) {
	text, err := os.ReadFile(filepath.Join(root, "go.mod"))
	if err != nil {
		return nil, err
	}
	f, err := modfile.Parse("go.mod", text, nil)
	if err != nil {
		return nil, err
	}
	sum, err := os.ReadFile(filepath.Join(root, "go.sum"))
	if err != nil {
		return nil, err
	}
	sums := map[string]string{} // "path version" -> hash
	for line := range strings.Lines(string(sum)) {
		if w := strings.Fields(line); len(w) == 3 {
			sums[w[0]+" "+w[1]] = w[2]
		}
	}
	m := &module{goVersion: f.Go.Version, sums: map[string]string{}}
	for _, r := range f.Require {
		m.sums[r.Mod.Path] = r.Mod.Version + " " + sums[r.Mod.Path+" "+r.Mod.Version]
	}
	return m, nil
}

// digests returns the digest of each case in canonical form, and the server that the cases were recorded from.
func digests(dir string) (cases map[string]string, recorded string, err error) {
	list, err := scenario.Load(os.DirFS(dir))
	if err != nil {
		return nil, "", err
	}
	cases = map[string]string{}
	for _, c := range list {
		cases[c.Name()] = digest(scenario.Format(c))
		recorded = max(recorded, "recorded "+c.Header.Recorded)
	}
	return cases, recorded, nil
}

// readFiles reads every file of the pack, by name.
func readFiles(root string) (map[string][]byte, error) {
	dir := filepath.Join(root, filepath.FromSlash(Dir))
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	out := map[string][]byte{}
	for _, e := range entries {
		if out[e.Name()], err = os.ReadFile(filepath.Join(dir, e.Name())); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// manifest lists all files but itself.
func manifest(files map[string][]byte) []byte {
	m := evidence.Manifest{SchemaVersion: evidence.SchemaVersion, PacketID: contract.Packet, RunID: "phase2c"}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if b := files[name]; name != manifestFile {
			m.Files = append(m.Files, evidence.FileInfo{Path: name, Size: int64(len(b)), SHA256: digest(b)})
		}
	}
	return text(m)
}

func digest(b []byte) string {
	sum := sha256.Sum256(b)
	return hex.EncodeToString(sum[:])
}

// text returns the JSON for a file, without escaping <, > and &.
func text(v any) []byte {
	var b bytes.Buffer
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false)
	enc.SetIndent("", "  ")
	if err := enc.Encode(v); err != nil {
		panic(err) // our own types always marshal
	}
	return b.Bytes()
}
