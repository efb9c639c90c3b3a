package aof

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
)

// BeginRewrite begins an increment, with which the log goes on while its owner writes a snapshot of what it holds so far.
// Mirrors aof.c:rewriteAppendOnlyFileBackground.
func (l *Log) BeginRewrite() error {
	if l.aside != nil { // a snapshot failed that what is in the file belongs to
		return l.BeginAnew()
	}
	next := l.increment()
	if err := l.open(next, append(slices.Clip(l.parts), next)); err != nil {
		return err
	}
	l.fresh = next.seq
	return nil
}

// BeginAnew is BeginRewrite for a log of which nothing is true any more, or which is empty: until the snapshot is there the log stays as it
// is, and what is appended is kept beside it. Mirrors AOF_WAIT_REWRITE in aof.c.
func (l *Log) BeginAnew() error {
	if err := l.makeDir(); err != nil {
		return err
	}
	next := l.increment()
	f, err := l.create(next)
	if err != nil {
		return err
	}
	l.aside, l.fresh = &next, next.seq
	return l.goOnIn(f)
}

// BeginBase is BeginRewrite for a log that is not being appended to. The snapshot will be its only file.
func (l *Log) BeginBase() error {
	l.fresh = l.increment().seq
	return l.makeDir()
}

// Aside reports whether what is appended is of no use yet: BeginAnew began something that is not finished.
func (l *Log) Aside() bool { return l.aside != nil }

// FinishRewrite makes a snapshot in RDB form, which is durable and in the directory of the log, the base, and removes what it
// stands for. Mirrors aof.c:backgroundRewriteDoneHandler.
func (l *Log) FinishRewrite(snapshot string) error { return l.finishRewrite(snapshot, "rdb") }

// FinishPlainRewrite is FinishRewrite for a snapshot that consists of commands.
func (l *Log) FinishPlainRewrite(snapshot string) error { return l.finishRewrite(snapshot, "aof") }

func (l *Log) finishRewrite(snapshot, form string) error {
	if l.fresh == 0 { // Renew came between
		return errors.Join(errors.New("the log has begun anew"), os.Remove(snapshot))
	}
	seq := l.parts.lastSeq('b') + 1
	base := part{name: fmt.Sprintf("%s.%d.base.%s", l.name, seq, form), seq: seq, kind: 'b'}
	if err := os.Rename(snapshot, filepath.Join(l.dir, base.name)); err != nil {
		return err
	}
	var live, old manifest
	all := l.parts
	if l.aside != nil {
		all = append(slices.Clip(all), *l.aside)
	}
	for _, p := range all {
		if p.kind == 'i' && p.seq >= l.fresh {
			live = append(live, p)
		} else {
			old = append(old, p)
		}
	}
	if err := l.write(slices.Concat(manifest{base}, l.replaced(old), live)); err != nil {
		return errors.Join(err, os.Remove(filepath.Join(l.dir, base.name)))
	}
	l.fresh, l.aside = 0, nil
	l.rewritten = l.Size()
	return l.remove(old)
}

// Size is how many bytes the files of the log have.
func (l *Log) Size() int64 {
	n := l.size
	for _, p := range l.parts.live() {
		if l.file == nil || filepath.Base(l.file.Name()) != p.name {
			n += l.sizeOf(p)
		}
	}
	return n
}

// BaseSize is the size that the log had when it was last rewritten or loaded.
func (l *Log) BaseSize() int64 { return l.rewritten }

// Grown reports whether the log has at least min bytes and has grown by a percentage since it was written anew or loaded.
func (l *Log) Grown(min, percent int64) bool {
	if l.size < min/2 && l.rewritten < min { // asking for the size costs a call for every file
		return false
	}
	size := l.Size()
	return percent > 0 && size >= min && (size-l.rewritten)*100 >= max(l.rewritten, 1)*percent
}
