package aof

import (
	"errors"
	"os"
	"path/filepath"
)

// replaced is called when a new base supersedes old files. It returns those that stay in the manifest as history.
func (l *Log) replaced(old manifest) (stay manifest) {
	if !l.KeepHistory {
		return nil
	}
	for _, kind := range []byte("ibh") { // newest first
		for _, p := range old {
			if p.kind == kind {
				p.kind = 'h'
				stay = append(stay, p)
			}
		}
	}
	return stay
}

// remove deletes superseded files. The manifest must no longer name them.
func (l *Log) remove(old manifest) error {
	if l.KeepHistory {
		return nil
	}
	for _, p := range old {
		if err := os.Remove(filepath.Join(l.dir, p.name)); err != nil && !errors.Is(err, os.ErrNotExist) {
			return err
		}
	}
	return nil
}

// DropHistory deletes the files that KeepHistory has kept. Mirrors aof.c:aofDelHistoryFiles.
func (l *Log) DropHistory() error {
	var old, rest manifest
	for _, p := range l.parts {
		if p.kind == 'h' {
			old = append(old, p)
		} else {
			rest = append(rest, p)
		}
	}
	if l.KeepHistory || len(old) == 0 {
		return nil
	}
	if err := l.write(rest); err != nil {
		return err
	}
	return l.remove(old)
}
