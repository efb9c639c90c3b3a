package launch

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/slotdiff/slotdiff/internal/resources"
	"github.com/slotdiff/slotdiff/oracle"
)

// Populate makes dir the node's directory, and writes the files of its spec and its configuration there. The files named in except are
// not inherited.
func (n *Node) Populate(dir string, spec oracle.NodeSpec, confName, conf string, except ...string) error {
	n.dir, n.conf = dir, conf
	if spec.IDConf != "" {
		if err := n.WriteFile("nodes.conf", []byte(spec.IDConf)); err != nil {
			return n.Failed("write nodes.conf", err)
		}
	}
	if err := inherit(dir, spec.Inherit, append(except, confName)); err != nil {
		return n.Failed("copy the files of the earlier node", err)
	}
	for name, data := range spec.Files {
		if err := n.WriteFile(name, data); err != nil {
			return n.Failed("write "+name, err)
		}
	}
	if err := n.writeCertificates(); err != nil {
		return err
	}
	if err := n.WriteFile(confName, []byte(conf)); err != nil {
		return n.Failed("write configuration", err)
	}
	return nil
}

// inherit copies the directories and regular files of the directory from into dir, except the named ones. An empty from copies nothing.
func inherit(dir, from string, except []string) error {
	if from == "" {
		return nil
	}
	return fs.WalkDir(os.DirFS(from), ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir():
			return os.MkdirAll(filepath.Join(dir, name), 0o755)
		case !entry.Type().IsRegular() || slices.Contains(except, name):
			return nil
		}
		data, err := os.ReadFile(filepath.Join(from, name))
		if err != nil {
			return err
		}
		return os.WriteFile(filepath.Join(dir, name), data, 0o644)
	})
}

// path returns the path of a file directly in the node's directory. After Stop, the directory may belong to another node.
func (n *Node) path(name string) (string, error) {
	switch {
	case name != filepath.Base(name) || name == "." || name == "..":
		return "", fmt.Errorf("node %s: file name %q: want a name without directories", n.name, name)
	case n.Stopped.Load():
		return "", fmt.Errorf("node %s: cannot access the file %s: the node was stopped and removed", n.name, name)
	}
	return filepath.Join(n.dir, name), nil
}

// ReadFile implements oracle.Node.
func (n *Node) ReadFile(name string) ([]byte, error) {
	path, err := n.path(name)
	if err != nil {
		return nil, err
	}
	return resources.Noted(os.ReadFile(path))
}

// WriteFile implements oracle.Node.
func (n *Node) WriteFile(name string, data []byte) error {
	path, err := n.path(name)
	if err != nil {
		return err
	}
	if err := os.WriteFile(path, data, 0o600); err != nil || filepath.Ext(name) != ".so" {
		return resources.Note(err)
	}
	return os.Chmod(path, 0o700) // Redis loads only executable modules
}

// Obstruct implements oracle.Disk by putting a directory in the place of the file. Permissions would not stop root, or a rename over the
// file. The file waits inside the directory.
func (n *Node) Obstruct(name string, on bool) error {
	path, err := n.path(name)
	if err != nil {
		return err
	}
	const kept = "kept"
	aside := path + ".obstructed"
	if on {
		if err := os.Mkdir(aside, 0o700); err != nil {
			return resources.Note(err)
		}
		if err := os.Rename(path, filepath.Join(aside, kept)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		return os.Rename(aside, path)
	}
	if err := os.Rename(path, aside); err != nil {
		return err
	}
	if err := os.Rename(filepath.Join(aside, kept), path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return os.Remove(aside)
}
