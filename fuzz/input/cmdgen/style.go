package cmdgen

import (
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/harness/step/matrix"
)

// style gives real values to the arguments of calls for two builds. A nil style selects the plain values of the recorded rows.
type style struct {
	// hints are the words that the command's help lists, for an argument whose values its documentation does not name.
	hints []string
	// mayDial is set if an argument is an address, or may be one. No value is then made up.
	mayDial bool
	// long repeats arguments many times, and marksText marks those that can be any text.
	long, marksText bool
	// marksCounts gives each count its name after [countMark] in the place of a value.
	marksCounts bool
	// onlyComplete leaves out pairs, truncations and awkward bytes.
	onlyComplete bool
	// repetition is the repetition index of the enclosing block.
	repetition int
}

// manyRepeats is how often a long call has an argument.
const manyRepeats = 200

// In a call, sameSlot stands for the preceding word, and textMark prefixes a value that can be any text.
const sameSlot, textMark = "\x00same", "\x00text"

// repeats returns how often a repeatable argument is given. Of nested ones, only the inner one is repeated.
func (s *style) repeats(a *arg) int {
	switch {
	case s == nil:
		return repeats
	case hasRepeatable(a.kids):
		return 1
	case s.long:
		return manyRepeats
	}
	return repeats
}

// showsCounts reports whether each count is marked, and has all the arguments that it counts.
func (s *style) showsCounts() bool { return s != nil && s.marksCounts }

func hasRepeatable(args []arg) bool {
	return slices.ContainsFunc(args, func(a arg) bool { return a.multiple || hasRepeatable(a.kids) })
}

func (s *style) inRepetition(n int) *style {
	if s == nil {
		return nil
	}
	inner := *s
	inner.repetition += n
	return &inner
}

// realValues has the values of arguments by their names.
var realValues = map[string][]string{
	"host": {matrix.PeerIP}, "hostname": {matrix.PeerIP}, "ip": {matrix.PeerIP}, "port": {matrix.PeerPort}, "cluster-bus-port": {matrix.PeerBusPort},
	"addr": {matrix.PeerAddr}, "laddr": {matrix.PeerAddr},
	"client-id": {matrix.ClientID}, "username": {"1", matrix.User}, "rule": {"+@read"},
	"replicationid": {matrix.ReplicationID, "?"}, "task-id": {matrix.Job}, "job-name": {matrix.Job},
	"function-code": {"#!lua name=l\nredis.register_function('f', function() return 1 end)"}, "library-name": {"l"},
	"section": {"default"}, "category": {"admin"}, "metric": {"key-count"}, "type": {"string"}, "parameter": {"lfu-log-factor"}, "bits": {"128"},
	"maxage": {"100000"}, "idle": {"100000"}, // no client is that old
}

// values returns the values of repetition n of an argument. It is nil for one that keeps its plain value.
func (s *style) values(c *Command, a *arg, n int) []string {
	isRouted := a.kind == kindKey || a.name == "shardchannel" && c.Keyed
	if s == nil || isRouted {
		return nil
	}
	n += s.repetition
	switch name := strings.TrimPrefix(a.name, "not-"); {
	case a.count != "" && s.marksCounts:
		return []string{countMark + a.count}
	case a.use == useSlot && strings.HasPrefix(name, "end"):
		return []string{sameSlot}
	case a.use == useSlot && s.long:
		return []string{strconv.Itoa(4000 + n), strconv.Itoa(12000 + n), strconv.Itoa(16100 + n)}
	case a.use == useSlot: // the slot of the node's keys, one of another node, and one that some sheets leave unassigned
		return []string{strconv.Itoa(3300 + n), strconv.Itoa(15495 + n), strconv.Itoa(16287 + n)}
	case a.use == useNode:
		return []string{matrix.OwnID, matrix.PeerID, matrix.ReplicaID, matrix.MasterID}
	case a.use == useCursor:
		return []string{matrix.Cursor}
	case a.use == usePattern && !a.multiple:
		return []string{"nosuch*", "*1", "{b}*"}
	case a.use == useCount || name == "numranges":
		return []string{strconv.Itoa(s.repeats(a))}
	case name == "count" && c.Name == "cluster|getkeysinslot": // all keys or none, because any other part of them is chosen by chance
		return []string{"1000", "0"}
	case a.use == useTimeout && a.kind == kindInteger && c.Blocks:
		return []string{"1"}
	case a.use == useTimeout && a.kind == kindInteger:
		return []string{"100"}
	case name == "offset" && !c.Keyed:
		return []string{matrix.Offset + "+1", matrix.Offset, matrix.Offset + "-1"}
	case name == "serialized-value" && c.Keyed:
		return []string{matrix.Payload}
	case name == "serialized-value":
		return []string{matrix.Libraries}
	case realValues[name] != nil && a.use != useIdle:
		return realValues[name]
	case a.use != useWord:
		return nil
	case s.mayDial:
		return append([]string{anyValue}, s.hints...)
	case s.marksText:
		return []string{textMark + strconv.Itoa(n+1)}
	}
	return append([]string{strconv.Itoa(n + 1)}, s.hints...)
}
