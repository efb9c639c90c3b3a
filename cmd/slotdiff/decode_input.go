package main

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime/debug"
)

// maxInput is the size of the largest input of decode and import.
const maxInput = 256 << 20

// spareMemory is added to twice the size of the input to give the soft limit of the heap.
const spareMemory = 56 << 20

// input is what decode or import reads. A packet capture is read several times, and never held in memory.
type input struct {
	*io.SectionReader
	file *os.File // nil for an input in memory
}

func inMemory(data []byte) input {
	return input{SectionReader: io.NewSectionReader(bytes.NewReader(data), 0, int64(len(data)))}
}

// Close closes the input's file, if it has one. Nothing is written to that file any more, so an error would not matter.
func (in input) Close() {
	if in.file != nil {
		in.file.Close()
	}
}

// openInput opens a file, or standard input for "-".
func openInput(name string, stdin io.Reader) (input, error) {
	if name == "-" {
		return spool("standard input", stdin)
	}
	f, err := os.Open(name)
	if err != nil {
		return input{}, err
	}
	info, err := f.Stat()
	if err != nil || !info.Mode().IsRegular() {
		defer f.Close()
		return spool(name, f)
	}
	return sized(name, f, info.Size())
}

// spool copies a pipe or a device to a temporary file, because an input is read several times. The file is removed at once, so it cannot be left
// behind.
func spool(name string, r io.Reader) (input, error) {
	f, err := os.CreateTemp("", "slotdiff-input")
	if err != nil {
		return input{}, fmt.Errorf("%s: %w", name, err)
	}
	removeErr := os.Remove(f.Name())
	size, err := io.Copy(f, io.LimitReader(r, maxInput+1))
	if err = errors.Join(err, removeErr); err != nil {
		f.Close()
		return input{}, fmt.Errorf("%s: %w", name, err)
	}
	return sized(name, f, size)
}

func sized(name string, f *os.File, size int64) (input, error) {
	if size > maxInput {
		f.Close()
		return input{}, fmt.Errorf("%s is larger than the limit of %d MiB", name, maxInput>>20)
	}
	if os.Getenv("GOMEMLIMIT") == "" { // otherwise the collector would let the heap grow to five times what is in use
		debug.SetMemoryLimit(2*size + spareMemory)
	}
	return input{io.NewSectionReader(f, 0, size), f}, nil
}
