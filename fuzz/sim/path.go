package sim

// path holds the faults in one direction between two hosts.
type path struct {
	cut       bool
	drop      int   // frames in a thousand that are lost
	duplicate int   // frames in a thousand that are duplicated
	late      int   // frames in a thousand that the next one overtakes
	delay     int64 // milliseconds on top of the latency
	jitter    int64 // the maximum random extra delay, in milliseconds
}

// latency is the minimum travel time of a frame, in milliseconds.
const latency = 1

// paths holds the faults between all hosts.
type paths struct {
	rows  [][]path // by sender, then receiver; a nil row has no faults
	group []int    // hosts in different groups cannot reach each other
	next  int      // the next unused group
}

func newPaths(hosts int) paths {
	return paths{rows: make([][]path, hosts), group: make([]int, hosts), next: 1}
}

func (p *paths) at(from, to int) *path {
	if p.rows[from] == nil {
		p.rows[from] = make([]path, len(p.rows))
	}
	return &p.rows[from][to]
}

func (p *paths) get(from, to int) path {
	if row := p.rows[from]; row != nil {
		return row[to]
	}
	return path{}
}

// blocked reports whether nothing gets from one host to the other now.
func (p *paths) blocked(from, to int) bool {
	return p.group[from] != p.group[to] || p.get(from, to).cut
}

// apart reports whether at least one direction between two hosts is blocked.
func (p *paths) apart(a, b int) bool { return p.blocked(a, b) || p.blocked(b, a) }

// split puts hosts into a group of their own.
func (p *paths) split(side []Host) {
	for _, h := range side {
		p.group[h] = p.next
	}
	p.next++
}

func (p *paths) heal() {
	clear(p.rows)
	clear(p.group)
	p.next = 1
}
