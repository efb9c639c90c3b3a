package topology

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/slot"
)

// Line is one line of CLUSTER NODES or nodes.conf. Name, Master and the open slots of its Node hold ids as they are printed.
type Line struct {
	Node
	// Address is the second field: "ip:port@cport,hostname,...".
	Address string
	Flags   []string
}

// ParseLine reads a line that describes a node. ok is false for any other line.
func ParseLine(text string) (l Line, ok bool) {
	f := strings.Fields(text)
	if len(f) < 8 {
		return Line{}, false
	}
	l = Line{Node: Node{Name: f[0], Migrating: map[uint16]string{}, Importing: map[uint16]string{}}, Address: f[1], Flags: strings.Split(f[2], ",")}
	if parts := strings.Split(l.Address, ","); len(parts) > 1 {
		l.Hostname = parts[1]
	}
	if f[3] != "-" {
		l.Master = f[3]
	}
	var err error
	if l.Epoch, err = strconv.ParseUint(f[6], 10, 64); err != nil {
		return Line{}, false
	}
	for _, field := range f[8:] {
		var open map[uint16]string
		var peer string
		if number, id, found := strings.Cut(strings.Trim(field, "[]"), "->-"); found {
			field, open, peer = number, l.Migrating, id
		} else if number, id, found := strings.Cut(strings.Trim(field, "[]"), "-<-"); found {
			field, open, peer = number, l.Importing, id
		}
		lo, hi, err := slot.ParseRange(field)
		switch {
		case err != nil:
			return Line{}, false
		case open != nil:
			open[lo] = peer
		default:
			l.Slots.AddRange(lo, hi)
		}
	}
	return l, true
}

// columns name the fields that every line of CLUSTER NODES has.
var columns = []string{"node id", "address", "flags", "master", "ping time", "pong time", "config epoch", "link state"}

// Unreadable says which column of a line of CLUSTER NODES cannot be read, without its value. It is empty for a good line.
func Unreadable(line string) string {
	f := strings.Fields(line)
	for i, name := range columns {
		if i == len(f) {
			return fmt.Sprintf("column %d, the %s, is missing", i+1, name)
		}
		isNumber := strings.HasSuffix(name, " time") || name == "config epoch"
		switch {
		case name == "link state" && strings.ContainsAny(f[i], "0123456789"): // the slots have taken its place
			return fmt.Sprintf("column %d, the %s, is missing", i+1, name)
		case name == "address" && !strings.Contains(f[i], ":"), isNumber && strings.Trim(f[i], "-0123456789") != "":
			return fmt.Sprintf("column %d is not the %s", i+1, name)
		}
	}
	if _, ok := ParseLine(line); !ok {
		return "the columns after the link state are not slots"
	}
	return ""
}

// view is what one node says in CLUSTER NODES, without the nodes that it is still shaking hands with. Its names are ids.
type view = Topology

func parseView(text string) view {
	var v view
	for text := range strings.Lines(text) {
		if l, ok := ParseLine(text); ok && !slices.Contains(l.Flags, "handshake") {
			v = append(v, l.Node)
		}
	}
	return v
}
