package server

import (
	"fmt"
	"os"
)

// logFile is a log file that survives rotation: after it is renamed or deleted, writes go to a new file at the same path.
type logFile struct {
	path string
	*os.File
	info os.FileInfo
}

func openLogFile(path string) (*logFile, error) {
	f := &logFile{path: path}
	if err := f.open(); err != nil {
		return nil, fmt.Errorf("can't open the log file: %w", err)
	}
	return f, nil
}

func (f *logFile) open() error {
	file, err := os.OpenFile(f.path, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	if f.File != nil {
		f.File.Close() // nothing is buffered
	}
	f.File = file
	f.info, err = file.Stat()
	return err
}

// Write keeps using the old file if a new one cannot be created.
func (f *logFile) Write(b []byte) (int, error) {
	if now, err := os.Stat(f.path); err != nil || !os.SameFile(now, f.info) {
		_ = f.open()
	}
	return f.File.Write(b)
}
