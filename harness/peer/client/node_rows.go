package client

import "strings"

// NodeRow is a line of CLUSTER NODES with every column as it is printed. It is for callers that show or compare lines, which may be
// damaged or masked, and must not lose those that [ParseNodeLine] rejects.
type NodeRow struct {
	NodeColumns
	PingSent, PongReceived, ConfigEpoch string
}

func rowOf(f []string) (NodeRow, bool) {
	c, ok := columnsOf(f)
	if !ok {
		return NodeRow{}, false
	}
	return NodeRow{c, f[epochColumn-2], f[epochColumn-1], f[epochColumn]}, true
}

// SplitNodeRow cuts a line at every space. ok is false if it has too few columns.
func SplitNodeRow(line string) (row NodeRow, ok bool) { return rowOf(strings.Split(line, " ")) }

// NodeRows returns the lines of a text that have enough columns, whatever their spacing.
func NodeRows(text string) (rows []NodeRow) {
	for line := range strings.Lines(text) {
		if row, ok := rowOf(strings.Fields(line)); ok {
			rows = append(rows, row)
		}
	}
	return rows
}

// String returns the line, with one space between its columns.
func (r *NodeRow) String() string {
	columns := []string{r.ID, r.Address, strings.Join(r.Flags, ","), r.ReplicaOf, r.PingSent, r.PongReceived, r.ConfigEpoch, r.Link}
	return strings.Join(append(columns, r.Ranges...), " ")
}
