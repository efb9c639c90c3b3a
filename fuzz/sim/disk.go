package sim

import "github.com/slotdiff/slotdiff/node/nodesconf"

// disk holds a host's nodes.conf. The file is replaced atomically. Until it is synced it is in the page cache, which survives the process
// but not a power failure.
type disk struct {
	cached  []byte // nil if there is no file
	durable []byte
	synced  bool   // cached and durable are the same slice
	spare   []byte // a buffer to reuse
	parsed  bool   // facts is up to date with durable
	facts   promises
}

func (d *disk) write(text []byte, sync bool) {
	if d.synced {
		d.cached, d.spare = d.spare, nil
	}
	d.cached = append(d.cached[:0], text...)
	if d.synced = sync; sync {
		d.durable, d.spare, d.parsed = d.cached, d.durable, false
	}
}

// losePower keeps only what was synced, unless the page cache was written back in time.
func (d *disk) losePower(writtenBack bool) {
	if writtenBack {
		d.durable, d.parsed = d.cached, false
	}
	d.cached, d.synced, d.spare = d.durable, true, nil
}

// promises are the epochs in a file. All are 0 if there is no file that parses.
type promises struct {
	current uint64
	vote    uint64
	config  uint64 // the node's own config epoch, if it is a master
}

// promised returns the epochs in the durable file.
func (d *disk) promised() promises {
	if d.parsed {
		return d.facts
	}
	d.parsed, d.facts = true, promises{}
	f, err := nodesconf.Parse(d.durable)
	if err != nil {
		return d.facts
	}
	d.facts.current, d.facts.vote = f.CurrentEpoch, f.VoteEpoch
	for i := range f.Nodes {
		if n := &f.Nodes[i]; n.Myself() && n.Master.IsZero() {
			d.facts.config = n.ConfigEpoch
		}
	}
	return d.facts
}
