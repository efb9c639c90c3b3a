package faults

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// Write puts the patched files into dir, and returns the file for the go command's -overlay flag.
func (o *Overlay) Write(dir string) (list string, err error) {
	var overlay struct{ Replace map[string]string }
	overlay.Replace = map[string]string{}
	for name, text := range o.files {
		patched := filepath.Join(dir, strings.ReplaceAll(name, "/", "-")+".patched") // not *.go: dir may be inside the module
		if err := os.WriteFile(patched, []byte(text), 0o600); err != nil {
			return "", err
		}
		overlay.Replace[filepath.Join(o.root, filepath.FromSlash(name))] = patched
	}
	text, err := json.Marshal(overlay)
	if err != nil {
		return "", err
	}
	list = filepath.Join(dir, "overlay.json")
	return list, os.WriteFile(list, text, 0o600)
}

// Build compiles the bundled node with all faults into a program in dir. The module itself stays as it is.
func (o *Overlay) Build(ctx context.Context, dir string) (exe string, err error) {
	list, err := o.Write(dir)
	if err != nil {
		return "", err
	}
	exe = filepath.Join(dir, "slotnode")
	cmd := exec.CommandContext(ctx, "go", "build", "-buildvcs=false", "-overlay", list, "-o", exe, "./cmd/slotnode")
	cmd.Dir = o.root
	if text, err := cmd.CombinedOutput(); err != nil {
		return "", errors.Join(fmt.Errorf("go build with faults: %w", err), errors.New(strings.TrimSpace(string(text))))
	}
	return exe, nil
}
