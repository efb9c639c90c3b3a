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

// Log is the AOF of one node. Call Open, then Load once, then Start, and then append.
type Log struct {
	// CorruptTail is aof-load-corrupt-tail-max-size: a corrupt tail shorter than this many bytes is truncated on load.
	CorruptTail int64
	// KeepHistory keeps the files that a new base has superseded, until DropHistory.
	KeepHistory bool
	// EmptyBase is the content of the base file that Start creates for a new log: empty, or an RDB file without keys.
	EmptyBase []byte
	// Offset returns the current replication offset. If it is nil, the manifest gets no offsets.
	Offset func() int64

	parent string // the dir directive
	sub    string // appenddirname
	dir    string // dir/appenddirname
	name   string // appendfilename
	parts  manifest

	file  *os.File // the last incremental file; nil before Start
	size  int64    // the length of file
	fresh int64    // the sequence number of the first incremental file that a running rewrite does not cover; zero without a rewrite
	aside *part    // set while file joins the log only once the rewrite has finished; see BeginAnew
	// rewritten is the size of the log, in bytes, when it was last rewritten. After loading it is that of the base file.
	rewritten int64
	unsynced  bool

	loading *os.File // the file that LoadInto is reading
	loaded  int64    // the total size of the files before that one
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

// Moved records that the directory passed to Open has been renamed to dir.
func (l *Log) Moved(dir string) { l.parent, l.dir = dir, filepath.Join(dir, l.sub) }

// makeDir creates the log's directory but not its parents, so that a renamed parent is not recreated.
func (l *Log) makeDir() error {
	if err := os.Mkdir(l.dir, 0o755); !errors.Is(err, os.ErrExist) {
		return err
	}
	return nil
}

// adopt makes a single-file AOF from before Redis 7 the base, and reports whether there was one. Mirrors aof.c:aofUpgradePrepare and the
// conditions for it.
func (l *Log) adopt() (bool, error) {
	old, base := filepath.Join(l.parent, l.name), filepath.Join(l.dir, l.name)
	if _, err := os.Stat(old); err != nil {
		return false, nil //nolint:nilerr // a missing or inaccessible file is not adopted
	}
	if live := l.parts.live(); len(live) > 0 {
		if _, err := os.Stat(base); len(live) > 1 || live[0].name != l.name || !errors.Is(err, os.ErrNotExist) {
			return false, nil
		}
		return true, os.Rename(old, base) // finish an upgrade that was interrupted
	}
	if err := l.makeDir(); err != nil {
		return false, err
	}
	if err := l.write(append(slices.Clip(l.parts), part{name: l.name, seq: 1, kind: 'b'})); err != nil {
		return false, err
	}
	return true, os.Rename(old, base)
}

// Loaded describes what Load found.
type Loaded struct {
	Adopted bool        // a single-file AOF became the base
	Files   []string    // the files read, in order
	Cut     *ShortError // where the last file was truncated, or nil
}

// Into receives the contents of a log.
type Into struct {
	// Run executes a command. It may keep argv.
	Run func(argv [][]byte) error
	// Check validates a command that is queued in a transaction. If it is nil, the error comes from Run.
	Check func(argv [][]byte) error
	// Snapshot reads the RDB data with which a file may begin, and returns its length. It may read past the end of that data.
	Snapshot func(from io.Reader) (size int64, err error)
}

// LoadInto reads every file of the log. With truncate, a last file that ends in the middle of a command is truncated; otherwise, and for
// any other file, that is an error. CorruptTail truncates any file, but for one before the last it still returns an error, so that the gap
// is noticed. Mirrors aof.c:loadAppendOnlyFiles.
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

// Progress returns how many bytes LoadInto has read. Its callbacks may call it.
func (l *Log) Progress() int64 {
	at, _ := l.loading.Seek(0, io.SeekCurrent) // 0 between files
	return l.loaded + at
}

// sizeOf returns the size of a file, or 0 if it is missing.
func (l *Log) sizeOf(p part) int64 {
	info, err := os.Stat(filepath.Join(l.dir, p.name))
	if err != nil {
		return 0
	}
	return info.Size()
}

// Files returns the number of base and incremental files.
func (l *Log) Files() int { return len(l.parts.live()) }

// Dir returns the log's directory.
func (l *Log) Dir() string { return l.dir }

// Start opens the last incremental file for appending. It creates any missing files, including an empty base if nothing was loaded. Mirrors
// aof.c:aofOpenIfNeededOnServerStart.
func (l *Log) Start() error {
	if len(l.parts.live()) == 0 {
		defer func() { l.rewritten = l.Size() }()
		return l.Renew(l.EmptyBase)
	}
	if base := l.parts.base(); base != nil {
		l.rewritten = l.sizeOf(*base)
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

// Renew replaces the log with a base that holds commands or RDB data. The old files are removed once the new ones are durable.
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
	if seq == 1 { // numbering restarts, but must not reuse the name of a history file
		seq += l.parts.lastSeq('h')
	}
	p := part{name: fmt.Sprintf("%s.%d.incr.aof", l.name, seq), seq: seq, kind: 'i'}
	if l.Offset != nil {
		p.rest = fmt.Sprintf(" startoffset %d", l.Offset())
	}
	return p
}

// open makes last the file to append to, and parts the manifest. Nothing is written to a file before the manifest on disk lists it.
func (l *Log) open(last part, parts manifest) error {
	f, err := l.create(last)
	if err != nil {
		return err
	}
	if err := l.write(parts); err != nil {
		return errors.Join(err, f.Close())
	}
	return l.switchTo(f)
}

// create opens a file for appending. Any data that a killed process left in a new file belongs to no log.
func (l *Log) create(last part) (*os.File, error) {
	path := filepath.Join(l.dir, last.name)
	if !slices.ContainsFunc(l.parts, func(p part) bool { return p.name == last.name }) {
		if err := os.Remove(path); err != nil && !errors.Is(err, os.ErrNotExist) {
			return nil, err
		}
	}
	return os.OpenFile(path, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o644)
}

// switchTo makes f the file to append to. An error comes from closing the previous file.
func (l *Log) switchTo(f *os.File) error {
	err := l.Close()
	l.file, l.size = f, 0
	info, statErr := f.Stat()
	if statErr == nil {
		l.size = info.Size()
	}
	return errors.Join(err, statErr)
}

// write saves a manifest and makes it current. After an error, the old one stays current.
func (l *Log) write(parts manifest) error {
	err := replace(l.manifestPath(), []byte(parts.String()))
	if err == nil {
		l.parts = parts
	}
	return err
}

// Append writes commands to the log. They survive a process crash, and after the next Sync a power failure. After an error, none of them is
// in the log.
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

// Sync makes the appended data durable.
func (l *Log) Sync() error {
	if !l.unsynced {
		return nil
	}
	l.unsynced = false
	return l.file.Sync()
}

// BeginSync is Sync in two steps. Another goroutine may call run while appending continues. If run succeeds, the log's owner calls done.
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

// Close syncs and closes the log. It does nothing if the log was not started.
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
