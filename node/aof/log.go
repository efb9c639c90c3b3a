package aof

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
)

// Log is the log of one node: Open it, Load it once, then Start it and append.
type Log struct {
	// CorruptTail is how many bytes at the end of the log may be no commands: fewer are cut off when it is read.
	CorruptTail int64
	// KeepHistory says that files which a new base has replaced stay, until DropHistory.
	KeepHistory bool
	// EmptyBase is the base with which Start begins a new log: nothing, or an RDB file without keys.
	EmptyBase []byte
	// Offset returns the current replication offset. If it is nil, the manifest gets no offsets.
	Offset func() int64

	parent string // dir
	sub    string // appenddirname
	dir    string // dir/appenddirname
	name   string // appendfilename
	parts  manifest

	file  *os.File // the last increment; nil before Start
	size  int64    // of file
	fresh int64    // the first increment that a snapshot on its way does not hold, 0: there is none
	aside *part    // file, where it is no part of the log until that snapshot is its base; nil: it is one
	// rewritten is how many bytes the log had when it was started or written anew.
	rewritten int64
	unsynced  bool

	loading *os.File // that LoadInto is reading
	loaded  int64    // bytes of the files before it
}

// Open reads the manifest, if there is one. dirName and name are appenddirname and
// appendfilename. Mirrors aof.c:aofLoadManifestFromDisk.
func Open(dir, dirName, name string) (*Log, error) {
	l := &Log{parent: dir, sub: dirName, dir: filepath.Join(dir, dirName), name: name}
	text, err := os.ReadFile(l.manifestPath())
	switch {
	case errors.Is(err, os.ErrNotExist):
	case err != nil:
		return nil, err
	default:
		if l.parts, err = parseManifest(string(text)); err != nil {
			return nil, fmt.Errorf("%s.manifest:%w", name, err)
		}
	}
	return l, nil
}

func (l *Log) manifestPath() string { return filepath.Join(l.dir, l.name+".manifest") }

// Moved says that the directory which Open was given has another name.
func (l *Log) Moved(dir string) { l.parent, l.dir = dir, filepath.Join(dir, l.sub) }

// makeDir makes the directory of the log, but none above it: one that has another name now must not come back.
func (l *Log) makeDir() error {
	if err := os.Mkdir(l.dir, 0o755); !errors.Is(err, os.ErrExist) {
		return err
	}
	return nil
}

// adopt makes the file of an older version the base. It reports whether there was one.
// Mirrors aof.c:aofUpgradePrepare and the conditions for it.
func (l *Log) adopt() (bool, error) {
	old, base := filepath.Join(l.parent, l.name), filepath.Join(l.dir, l.name)
	if _, err := os.Stat(old); err != nil {
		return false, nil //nolint:nilerr // a file that is not there, or cannot be seen, is none to adopt
	}
	if live := l.parts.live(); len(live) > 0 {
		if _, err := os.Stat(base); len(live) > 1 || live[0].name != l.name || !errors.Is(err, os.ErrNotExist) {
			return false, nil
		}
		return true, os.Rename(old, base) // a process was killed that had begun to
	}
	if err := l.makeDir(); err != nil {
		return false, err
	}
	if err := l.write(append(slices.Clip(l.parts), part{name: l.name, seq: 1, kind: 'b'})); err != nil {
		return false, err
	}
	return true, os.Rename(old, base)
}

// Loaded says what Load found.
type Loaded struct {
	Adopted bool        // a file of an older version became the base
	Files   []string    // that were read, in order
	Cut     *ShortError // where the last one was cut, nil: it was whole
}

// Into takes what a log holds.
type Into struct {
	// Run runs a command. The memory of its words is its own.
	Run func(argv [][]byte) error
	// Check says why a command cannot be run that waits for the end of its transaction; nil: Run says it.
	Check func(argv [][]byte) error
	// Snapshot reads a file in RDB, with which a log may begin, and returns how long it is. It may read on behind its end.
	Snapshot func(from io.Reader) (size int64, err error)
}

// Load is [Log.LoadInto] for a log without a part in RDB, which is refused.
func (l *Log) Load(truncate bool, run func(argv [][]byte) error) (Loaded, error) {
	return l.LoadInto(truncate, Into{Run: run, Snapshot: func(io.Reader) (int64, error) {
		return 0, errors.New("it begins with an RDB file, which this caller does not read")
	}})
}

// LoadInto reads every file of the log. With truncate, a last file that ends
// within a command is cut there; else that is an error, as it always is for any other file. CorruptTail cuts any file, but
// one before the last is still an error, so that somebody notices the gap.
// Mirrors aof.c:loadAppendOnlyFiles.
func (l *Log) LoadInto(truncate bool, to Into) (Loaded, error) {
	var done Loaded
	var err error
	if done.Adopted, err = l.adopt(); err != nil {
		return done, err
	}
	live := l.parts.live()
	for i, p := range live {
		f, err := os.Open(filepath.Join(l.dir, p.name))
		if err != nil {
			return done, err
		}
		l.loading = f
		err = read(p.name, f, to)
		l.loading, l.loaded = nil, l.loaded+l.sizeOf(p)
		if format, ok := errors.AsType[*FormatError](err); ok && l.CorruptTail > 0 {
			if info, statErr := f.Stat(); statErr == nil && info.Size()-format.Offset < l.CorruptTail {
				err = &ShortError{File: format.File, Offset: format.Offset, Corrupt: true}
			}
		}
		f.Close()
		last := i == len(live)-1
		if short, ok := errors.AsType[*ShortError](err); ok && (truncate && last || short.Corrupt) {
			if err := os.Truncate(filepath.Join(l.dir, p.name), short.Offset); err != nil {
				return done, err
			}
			if done.Cut = short; last {
				err = nil
			}
		}
		if err != nil {
			return done, err
		}
		done.Files = append(done.Files, p.name)
	}
	return done, nil
}

// Progress is how many bytes LoadInto has read. Its callbacks may ask.
func (l *Log) Progress() int64 {
	at, _ := l.loading.Seek(0, io.SeekCurrent) // 0 between files
	return l.loaded + at
}

// sizeOf is the size of a file, 0 if it is missing.
func (l *Log) sizeOf(p part) int64 {
	info, err := os.Stat(filepath.Join(l.dir, p.name))
	if err != nil {
		return 0
	}
	return info.Size()
}

// Files is how many files the log has that are read.
func (l *Log) Files() int { return len(l.parts.live()) }

// Dir is the directory of the log.
func (l *Log) Dir() string { return l.dir }

// Start opens the last increment for appending and makes what is missing: with nothing loaded, an
// empty base. Mirrors aof.c:aofOpenIfNeededOnServerStart.
func (l *Log) Start() error {
	defer func() { l.rewritten = l.Size() }()
	if len(l.parts.live()) == 0 {
		return l.Renew(l.EmptyBase)
	}
	if err := l.DropHistory(); err != nil {
		return err
	}
	if err := l.makeDir(); err != nil {
		return err
	}
	live, parts := l.parts.live(), l.parts.withEnd("")
	last := live[len(live)-1]
	if last.kind != 'i' {
		last = l.increment()
		parts = append(slices.Clip(parts), last)
	}
	return l.open(last, parts)
}

// Renew begins the log anew, with a base that holds commands or an RDB file. The old files are removed
// once the new ones are durable.
func (l *Log) Renew(base []byte) error {
	if err := l.makeDir(); err != nil {
		return err
	}
	seq := l.parts.lastSeq('b') + 1
	form := "aof"
	if bytes.HasPrefix(base, []byte("REDIS")) {
		form = "rdb"
	}
	first := part{name: fmt.Sprintf("%s.%d.base.%s", l.name, seq, form), seq: seq, kind: 'b'}
	if err := replace(filepath.Join(l.dir, first.name), base); err != nil {
		return err
	}
	old, next := l.parts, l.increment()
	if err := l.open(next, append(append(manifest{first}, l.replaced(old)...), next)); err != nil {
		return err
	}
	l.fresh, l.aside = 0, nil
	return l.remove(old)
}

func (l *Log) increment() part {
	seq := l.parts.lastSeq('i') + 1
	if seq == 1 { // the numbers start over, but must not reach the name of a file that KeepHistory kept
		seq += l.parts.lastSeq('h')
	}
	p := part{name: fmt.Sprintf("%s.%d.incr.aof", l.name, seq), seq: seq, kind: 'i'}
	if l.Offset != nil {
		p.rest = fmt.Sprintf(" startoffset %d", l.Offset())
	}
	return p
}

// open makes an increment the one that is appended to and parts the manifest. Nothing goes to a file before the manifest on disk has it.
func (l *Log) open(last part, parts manifest) error {
	f, err := l.create(last)
	if err != nil {
		return err
	}
	if err := l.write(parts); err != nil {
		return errors.Join(err, f.Close())
	}
	return l.goOnIn(f)
}

// create opens a file to append to. What a killed process left of a new one is no part of any log.
func (l *Log) create(last part) (*os.File, error) {
	path := filepath.Join(l.dir, last.name)
	if !slices.ContainsFunc(l.parts, func(p part) bool { return p.name == last.name }) {
		if err := os.Remove(path); err != nil && !errors.Is(err, os.ErrNotExist) {
			return nil, err
		}
	}
	return os.OpenFile(path, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o644)
}

// goOnIn makes a file the one that is appended to. An error is that of the file before.
func (l *Log) goOnIn(f *os.File) error {
	err := l.Close()
	l.file, l.size = f, 0
	info, statErr := f.Stat()
	if statErr == nil {
		l.size = info.Size()
	}
	return errors.Join(err, statErr)
}

// write saves a manifest, which counts from then on. After an error the old one does.
func (l *Log) write(parts manifest) error {
	err := replace(l.manifestPath(), []byte(parts.String()))
	if err == nil {
		l.parts = parts
	}
	return err
}

// Append writes commands to the log; they survive the end of the process, and that of the
// machine after the next Sync. After an error the log has none of them.
func (l *Log) Append(b []byte) error {
	if len(b) == 0 {
		return nil
	}
	l.unsynced = true
	n, err := l.file.Write(b)
	if err != nil && n > 0 {
		return errors.Join(err, l.file.Truncate(l.size))
	}
	if err == nil {
		l.size += int64(n)
	}
	return err
}

// Sync makes durable what was appended.
func (l *Log) Sync() error {
	if !l.unsynced {
		return nil
	}
	l.unsynced = false
	return l.file.Sync()
}

// BeginSync is Sync in two steps. Another goroutine may call run while the log goes on. If run succeeds, the owner calls done.
func (l *Log) BeginSync() (run func() error, done func()) {
	file, size := l.file, l.size
	run = func() error {
		if err := file.Sync(); !errors.Is(err, os.ErrClosed) { // the log syncs a file before it closes it
			return err
		}
		return nil
	}
	return run, func() { l.unsynced = l.unsynced && (l.file != file || l.size != size) }
}

// Unsynced reports whether something was appended since the last Sync.
func (l *Log) Unsynced() bool { return l.unsynced }

// Close syncs and closes the log. A Log that was not started is closed.
func (l *Log) Close() error {
	if l.file == nil {
		return nil
	}
	err := errors.Join(l.Sync(), l.file.Close())
	l.file = nil
	return err
}

// replace writes a file atomically and durably.
func replace(path string, data []byte) error {
	tmp, err := os.CreateTemp(filepath.Dir(path), "temp-*")
	if err != nil {
		return err
	}
	_, err = tmp.Write(data)
	if err == nil {
		err = tmp.Chmod(0o644)
	}
	if err == nil {
		err = tmp.Sync()
	}
	err = errors.Join(err, tmp.Close())
	if err == nil {
		err = os.Rename(tmp.Name(), path)
	}
	if err != nil {
		return errors.Join(err, os.Remove(tmp.Name()))
	}
	dir, err := os.Open(filepath.Dir(path))
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}
