package fileutil

import (
	"os"
	"path/filepath"
	"sync"
	"testing"
)

func TestLockLosesNoChangeAndLeavesNoFile(t *testing.T) {
	const writers = 20
	dir := t.TempDir()
	file := filepath.Join(dir, "marks")
	var all sync.WaitGroup
	for range writers {
		all.Go(func() {
			unlock, err := Lock(dir)
			if err != nil {
				t.Error(err)
				return
			}
			defer unlock()
			marks, _ := os.ReadFile(file)
			if err := Rewrite(file, append(marks, 'x')); err != nil {
				t.Error(err)
			}
		})
	}
	all.Wait()
	if marks, _ := os.ReadFile(file); len(marks) != writers {
		t.Errorf("the file has %d changes, want %d", len(marks), writers)
	}
	if files, _ := os.ReadDir(dir); len(files) != 1 {
		t.Errorf("the directory has %v, want only the changed file", files)
	}
}
