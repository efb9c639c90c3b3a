//go:build slow

package chaintest

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/slotdiff/slotdiff/internal/setuptest"
)

// Files with these extensions, and the files in these folders, are output that no later command depends on.
var (
	outputFiles   = []string{".html", ".md", ".xml", ".py", ".log", ".pcap"}
	outputFolders = []string{"cases", "corpus"}
)

// damage harms one of the files that a step has left, in its directory or among its bugs.
func (u *user) damage(s *step, bugs string) {
	if u.Damage.How == unharmed {
		return
	}
	var files []string
	if u.Bugs {
		files = u.stateFiles(bugs)
	}
	if s.dir != "" && (files == nil || u.Reaction == followsAdvice) {
		files = append(files, u.stateFiles(s.dir)...)
	}
	if files == nil {
		return
	}
	name := files[u.Damage.Pick%uint32(len(files))]
	s.damage = fmt.Sprint(u.Damage.How, " ", name)
	file := u.path(name)
	switch text := setuptest.Read(u.t, file); u.Damage.How {
	case deleted:
		check(u.t, os.Remove(file))
	case emptied:
		setuptest.Write(u.t, file, "")
	case halved:
		setuptest.Write(u.t, file, text[:len(text)/2])
	case overwritten:
		setuptest.Write(u.t, file, make([]byte, len(text)))
	}
}

// stateFiles lists the files below a folder that a later command may read. It knows none of them by name, so that new ones are damaged too.
func (u *user) stateFiles(dir string) (files []string) {
	fs.WalkDir(os.DirFS(u.dir), dir, func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil: // the folder was never made
			return err
		case d.IsDir() && slices.Contains(outputFolders, d.Name()):
			return fs.SkipDir
		case d.Type().IsRegular() && !slices.Contains(outputFiles, filepath.Ext(name)):
			files = append(files, name)
		}
		return nil
	})
	return files
}
