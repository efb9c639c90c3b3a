package runner

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/oracle"
)

// diskFault is the op of disk.
type diskFault struct {
	state string // full, unwritable or ok
	at    int64  // for full: the file size limit in bytes
	file  string // for unwritable
}

var verbDisk = &Verb{
	Name: "disk", Where: OnNode, fixed: -1,
	Usage: "NODE disk full [at=BYTES]\nNODE disk unwritable FILE\nNODE disk ok",
	Doc: "Makes a node's writes fail. With `full`, no file can be written beyond BYTES (default 0), so a longer save stops halfway, " +
		"as in a crash; the error is EFBIG, and the limit ends when the node does. With `unwritable`, a file in the node's directory " +
		"cannot be opened or replaced, even by root. `ok` ends both. `full` needs Linux and a server that runs as the same user; " +
		"elsewhere the case is skipped.",
	read: func(r *reader) Op {
		r.options("at")
		op := new(diskFault)
		if len(r.words) > 0 {
			op.state, r.words = r.words[0].String(), r.words[1:]
		}
		at, hasAt := r.text("at")
		switch {
		case op.state == "full" && hasAt:
			var err error
			if op.at, err = strconv.ParseInt(at, 10, 64); err != nil || op.at < 0 {
				r.fail("at=%s: not a number of bytes", at)
			}
		case op.state == "unwritable" && len(r.words) > 0 && !hasAt:
			op.file, r.words = r.words[0].String(), r.words[1:]
			if !filepath.IsLocal(op.file) || op.file == "." || strings.Contains(op.file, "/") {
				r.fail("%q: want the name of a file in the node's directory", op.file)
			}
		case op.state != "full" && op.state != "ok" || hasAt:
			r.fail("want full [at=BYTES], unwritable FILE or ok")
		}
		r.end()
		return op
	},
}

func (*diskFault) needs() oracle.Capabilities { return oracle.CapFiles | oracle.CapFresh }

func (op *diskFault) describe() string { return verbDisk.Name + " " + op.state }

func (op *diskFault) run(_ context.Context, c *call) (_ output, err error) {
	n := c.node
	switch disk, has := n.live.(oracle.Disk); {
	case !has:
		err = errors.ErrUnsupported
	case op.state == "full":
		err = disk.LimitFiles(op.at)
		n.diskFull = err == nil
	case op.state == "ok":
		err = n.repairDisk(disk)
	case !slices.Contains(n.unwritable, op.file):
		if err = disk.Obstruct(op.file, true); err == nil {
			n.unwritable = append(n.unwritable, op.file)
		}
	}
	return n.unlessUnsupported("a disk that fails", err)
}

func (n *node) repairDisk(disk oracle.Disk) (err error) {
	if n.diskFull && !n.down {
		err = disk.LimitFiles(oracle.NoLimit)
	}
	for _, name := range n.unwritable {
		err = errors.Join(err, disk.Obstruct(name, false))
	}
	n.diskFull, n.unwritable = false, nil
	return err
}

// unlessUnsupported returns the answer of a step that only some drivers support. On the others the case is skipped; what names the need.
func (n *node) unlessUnsupported(what string, err error) (output, error) {
	if !errors.Is(err, errors.ErrUnsupported) {
		return ok, err
	}
	id := n.driver.Identity()
	why := strings.TrimPrefix(err.Error(), errors.ErrUnsupported.Error())
	return output{lines: []string{"not done"}, lacks: fmt.Sprintf("%s, which %s (%s) does not have%s", what, id.Short(), id.How, why)}, nil
}
