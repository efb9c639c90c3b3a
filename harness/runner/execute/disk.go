package execute

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/oracle"
)

func (c *call) disk(op *verb.Disk) (_ Output, err error) {
	n := c.node
	switch disk, has := n.live.(oracle.Disk); {
	case !has:
		err = errors.ErrUnsupported
	case op.State == verb.DiskFull:
		err = disk.LimitFiles(op.At)
		n.diskFull = err == nil
	case op.State == verb.DiskOK:
		err = n.repairDisk(disk)
	case !slices.Contains(n.unwritable, op.File):
		if err = disk.Obstruct(op.File, true); err == nil {
			n.unwritable = append(n.unwritable, op.File)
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

// unlessUnsupported returns the answer of a step that only some drivers support. If err says that this driver does not, the answer makes the case
// skip, and what names the missing ability.
func (n *node) unlessUnsupported(what string, err error) (Output, error) {
	if !errors.Is(err, errors.ErrUnsupported) {
		return ok, err
	}
	id := n.driver.Identity()
	why := strings.TrimPrefix(err.Error(), errors.ErrUnsupported.Error())
	return Output{Lines: []string{"not done"}, lacks: fmt.Sprintf("%s, which %s (%s) does not have%s", what, id.Short(), id.How, why)}, nil
}
