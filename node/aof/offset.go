package aof

import (
	"errors"
	"regexp"
	"slices"
	"strconv"
)

// The manifest records the replication offsets at which an incremental file begins and, after a clean stop, ends.
var (
	startOffset = regexp.MustCompile(` startoffset (\d{1,18})\b`)
	endOffset   = regexp.MustCompile(` endoffset (\d{1,18})\b`)
)

func (p part) offset(field *regexp.Regexp) (int64, bool) {
	m := field.FindStringSubmatch(p.rest)
	if m == nil {
		return 0, false
	}
	n, err := strconv.ParseInt(m[1], 10, 64)
	return n, err == nil
}

// LastOffset returns the replication offset at the end of a log that was loaded but not started, or 0 if the manifest has none. After a
// crash it is an estimate.
func (l *Log) LastOffset() int64 {
	live := l.parts.live()
	if len(live) == 0 {
		return 0
	}
	last := live[len(live)-1]
	if end, ok := last.offset(endOffset); ok {
		return end
	}
	if start, ok := last.offset(startOffset); ok {
		return start + l.sizeOf(last)
	}
	return 0
}

// withEnd returns a copy of the manifest in which the endoffset field of the last incremental file is replaced.
func (m manifest) withEnd(field string) manifest {
	m = slices.Clone(m)
	last := m.lastSeq('i')
	for i, p := range m {
		if p.kind == 'i' && p.seq == last && startOffset.MatchString(p.rest) {
			m[i].rest = endOffset.ReplaceAllString(p.rest, "") + field
		}
	}
	return m
}

// Finish is Close for a log that has every write. It records the final offset.
func (l *Log) Finish() error {
	err := l.Sync()
	if err == nil && l.file != nil && l.aside == nil && l.Offset != nil {
		_ = l.write(l.parts.withEnd(" endoffset " + strconv.FormatInt(l.Offset(), 10))) // the log is complete without it
	}
	return errors.Join(err, l.Close())
}
