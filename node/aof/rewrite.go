package aof

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
)

// BeginRewrite opens a new incremental file for later writes, while the caller writes a snapshot of the data so far. Mirrors
// aof.c:rewriteAppendOnlyFileBackground.
func (l *Log) BeginRewrite() error {
	if l.aside != nil { // an earlier snapshot failed, and this file's contents depended on it
		return l.BeginAnew()
	}
	next := l.increment()
	if err := l.open(next, append(slices.Clip(l.parts), next)); err != nil {
		return err
	}
	l.fresh = next.seq
	return nil
}

// BeginAnew is BeginRewrite for a log that is empty or entirely out of date. The log stays unchanged until the snapshot is finished, and
// new writes go to a file that the manifest does not list yet. Mirrors AOF_WAIT_REWRITE in aof.c.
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
	return l.switchTo(f)
}

// BeginBase is BeginRewrite for a log that is not being appended to. The snapshot will be its only file.
func (l *Log) BeginBase() error {
	l.fresh = l.increment().seq
	return l.makeDir()
}

// Aside reports whether the rewrite started by BeginAnew is unfinished, so that appended data is not yet part of the log.
func (l *Log) Aside() bool { return l.aside != nil }

// FinishRewrite makes an RDB snapshot the base and removes the files that it supersedes. The snapshot must be durable and in the log's
// directory. Mirrors aof.c:backgroundRewriteDoneHandler.
func (l *Log) FinishRewrite(snapshot string) error { return l.finishRewrite(snapshot, "rdb") }

// FinishPlainRewrite is FinishRewrite for a snapshot that consists of commands.
func (l *Log) FinishPlainRewrite(snapshot string) error { return l.finishRewrite(snapshot, "aof") }

func (l *Log) finishRewrite(snapshot, form string) error {
	if l.fresh == 0 { // Renew was called in the meantime
		return errors.Join(errors.New("the AOF was replaced during the rewrite"), os.Remove(snapshot))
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

// Size returns the total size of the log's files, in bytes.
func (l *Log) Size() int64 {
	n := l.size
	for _, p := range l.parts.live() {
		if l.file == nil || filepath.Base(l.file.Name()) != p.name {
			n += l.sizeOf(p)
		}
	}
	return n
}

// BaseSize returns the size that the log had when it was last rewritten, or that of the base file that was loaded.
func (l *Log) BaseSize() int64 { return l.rewritten }

// Grown reports whether the log has at least min bytes and has grown by percent since it was last rewritten or loaded.
func (l *Log) Grown(min, percent int64) bool {
	if l.size < min/2 && l.rewritten < min { // Size costs a system call per file
		return false
	}
	size := l.Size()
	return percent > 0 && size >= min && (size-l.rewritten)*100 >= max(l.rewritten, 1)*percent
}
