package launch

import (
	"bytes"
	"path/filepath"

	"github.com/slotdiff/slotdiff/internal/resources"
)

// A server on a full disk exits, refuses writes or fails to replicate, and is not to blame for it. Only the disk can show that, never the server: the
// functions in this file end the run with a [resources.Shortage] if the disk lacks room.

// ampleRoom is how many free bytes refute a server's complaint about the disk. A server deletes the file that it could not finish, so a disk that was too
// small for that file has some room again.
const ampleRoom = 32 << 20

// complaints are the texts of ENOSPC and EDQUOT, without the letters whose case depends on the server's language.
var complaints = [][]byte{[]byte("o space left on device"), []byte("uota exceeded")}

// CheckDisk checks the disk of the node's files. A driver calls it when a server has ended, before anybody learns of that.
func (n *Node) CheckDisk() {
	if n.dir != "" && resources.CheckDisk(filepath.Dir(n.dir)) { // cases look at what the node's own directory has
		n.lackedRoom.Store(true)
	}
}

// CheckComplaint checks the disk of the node's files if a part of its log says for the first time that the disk is full.
func (n *Node) CheckComplaint(log []byte) {
	if n.Limited.Load() { // Redis reports a short write as ENOSPC
		return
	}
	for _, text := range complaints {
		if bytes.Contains(log, text) && !n.complained.Swap(true) && resources.CheckRoom(filepath.Dir(n.dir), ampleRoom) {
			n.lackedRoom.Store(true)
		}
	}
}
