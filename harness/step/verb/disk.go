package verb

import (
	"path/filepath"
	"strconv"
	"strings"
)

// Disk is a parsed "disk" step, which makes a node's file writes fail, or work again.
type Disk struct {
	State DiskState
	At    int64  // for DiskFull: the file size limit in bytes
	File  string // for DiskUnwritable
}

func (*Disk) isOp() {}

// DiskState is the state into which a [Disk] step puts a node's disk.
type DiskState string

// These are the states of a disk.
const (
	DiskFull       DiskState = "full"
	DiskUnwritable DiskState = "unwritable"
	DiskOK         DiskState = "ok"
)

var verbDisk = &Verb{
	Name: "disk", Where: OnNode, fixed: -1,
	Usage: "NODE disk full [at=BYTES]\nNODE disk unwritable FILE\nNODE disk ok",
	Doc: "Makes a node's writes fail. With `full`, no file can be written beyond BYTES (default 0), so a longer save stops halfway, " +
		"as in a crash; the error is EFBIG, and the limit ends when the node does. With `unwritable`, a file in the node's directory " +
		"cannot be opened or replaced, even by root. `ok` ends both. `full` needs Linux and a server that runs as the same user; " +
		"elsewhere the case is skipped.",
	read: func(r *reader) Op {
		r.options("at")
		op := new(Disk)
		if len(r.words) > 0 {
			op.State, r.words = DiskState(r.words[0].String()), r.words[1:]
		}
		at, hasAt := r.text("at")
		switch {
		case op.State == DiskFull && hasAt:
			var err error
			if op.At, err = strconv.ParseInt(at, 10, 64); err != nil || op.At < 0 {
				r.fail("at=%s: not a number of bytes", at)
			}
		case op.State == DiskUnwritable && len(r.words) > 0 && !hasAt:
			op.File, r.words = r.words[0].String(), r.words[1:]
			if !filepath.IsLocal(op.File) || op.File == "." || strings.Contains(op.File, "/") {
				r.fail("%q: want the name of a file in the node's directory", op.File)
			}
		case op.State != DiskFull && op.State != DiskOK || hasAt:
			r.fail("want full [at=BYTES], unwritable FILE or ok")
		}
		r.end()
		return op
	},
}

func (op *Disk) describe() string { return verbDisk.Name + " " + string(op.State) }
