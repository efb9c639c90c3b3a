package counters

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/slotdiff/slotdiff/internal/fileutil"
)

// Exited is the folder of a store in which each process writes its .gcda files, below its id. gcov's runtime rewrites a file in place, so a
// process that was killed halfway through a shared one would spoil the counts of all.
const Exited = "exited"

// Collect adds up the files of the processes that have ended, which would fill the disk in a long run. [Store.Flush] reports its errors.
func (s *Store) Collect() {
	err := s.collect(gone)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.uncollected = cmp.Or(s.uncollected, err)
}

// collect moves the counts of some processes to the store's own files. Its lock also holds against other runs.
func (s *Store) collect(chosen func(pid int) bool) error {
	dir := filepath.Join(s.dir, Exited)
	unlock, err := fileutil.Lock(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	defer unlock()
	processes, err := os.ReadDir(dir)
	for _, p := range processes {
		if pid, _ := strconv.Atoi(p.Name()); !chosen(pid) {
			continue
		}
		from := filepath.Join(dir, p.Name())
		err = errors.Join(err, fs.WalkDir(os.DirFS(from), ".", func(name string, e fs.DirEntry, err error) error {
			if err != nil || e.IsDir() {
				return err
			}
			return addFile(filepath.Join(s.dir, name), filepath.Join(from, name))
		}), os.RemoveAll(from))
	}
	return err
}

// addFile adds one .gcda file to another. Like gcov's runtime, it replaces the counts of another build. It ignores an incomplete file.
func addFile(to, from string) error {
	data, err := os.ReadFile(from)
	added := records(data)
	if added == nil {
		return err
	}
	if data, err = os.ReadFile(to); errors.Is(err, fs.ErrNotExist) {
		err = os.MkdirAll(filepath.Dir(to), 0o755)
	}
	if err != nil {
		return err
	}
	if old := records(data); len(old) == len(added) && bytes.Equal(old[0], added[0]) {
		for i, r := range old {
			switch {
			case binary.NativeEndian.Uint32(r) != arcsTag:
			case len(r) == len(added[i]):
				addCounts(added[i][8:], r[8:])
			case len(r) > len(added[i]): // zeros are left out
				added[i] = r
			}
		}
	}
	// A new file is faster than one that is truncated, which some file systems write to disk at once.
	return errors.Join(os.RemoveAll(to), os.WriteFile(to, slices.Concat(added...), 0o644))
}

// arcsTag marks the record with the counters of a function's arcs.
const arcsTag = 0x01a10000

// records splits a .gcda file into its header, its records and its end mark (gcc/gcov-io.h). It returns nil if the file is incomplete.
func records(data []byte) [][]byte {
	const gcc12 = 'B'<<24 | '2'<<16
	order := binary.NativeEndian
	if len(data) < 16 {
		return nil
	}
	size, unit := 12, 4
	if order.Uint32(data[4:]) >= gcc12 {
		size, unit = 16, 1
	}
	var parts [][]byte
	for size+4 <= len(data) {
		parts, data = append(parts, data[:size]), data[size:]
		if order.Uint32(data) == 0 {
			return append(parts, data)
		} else if len(data) < 8 {
			break
		}
		size = 8 + unit*max(0, int(int32(order.Uint32(data[4:])))) // a negative length stands for zeros
	}
	return nil
}
