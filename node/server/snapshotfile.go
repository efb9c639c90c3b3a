package server

import (
	"io"
	"os"

	"github.com/slotdiff/slotdiff/node/command"
)

// syncEvery is the number of bytes between incremental fsyncs, which spare the disk one large burst (rio.h:REDIS_AUTOSYNC_BYTES).
const syncEvery = 4 << 20

// syncingFile is a file that is fsynced every syncEvery bytes.
type syncingFile struct {
	*os.File
	unsynced int
}

func (f *syncingFile) Write(b []byte) (int, error) {
	n, err := f.File.Write(b)
	if f.unsynced += n; err == nil && f.unsynced >= syncEvery {
		f.unsynced = 0
		err = f.Sync()
	}
	return n, err
}

// syncing wraps f for incremental fsync if the directive is on.
func (s *server) syncing(f *os.File, directive string) io.Writer {
	if s.cfg.Bool(directive) {
		return &syncingFile{File: f}
	}
	return f
}

// writeCommands writes the snapshot as commands, for an AOF without aof-use-rdb-preamble. Mirrors aof.c:rewriteAppendOnlyFileRio.
func (sn *snapshot) writeCommands(to io.Writer, stamp []byte, next func() ([]slotKeys, error)) error {
	b := command.AppendLibraries(stamp, sn.head.Functions)
	for {
		batch, err := next()
		if err != nil {
			return err
		}
		for _, sk := range batch {
			for _, o := range sk.keys {
				sn.wroteKey()
				if b = command.AppendObject(b, o); len(b) < maxKeptAOFBuffer {
					continue
				}
				if _, err := to.Write(b); err != nil {
					return err
				}
				b = b[:0]
			}
		}
		if len(batch) == 0 {
			_, err := to.Write(b)
			return err
		}
	}
}
