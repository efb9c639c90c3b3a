package commands

import (
	"bytes"
	"slices"

	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// inChannelOrder sorts the channels in each run of sunsubscribe messages, and the patterns in each run of pmessages. Redis sends both in
// hash table order: when a node loses a slot, and when a message matches several patterns. Counts and payloads stay in place.
func inChannelOrder(raw []byte, ends []int) (sorted []byte, sortedEnds []int) {
	var run []resp.Value
	flush := func() {
		channels := make([][]byte, len(run))
		for i := range run {
			channels[i] = run[i].Elems[1].Str
		}
		slices.SortFunc(channels, bytes.Compare)
		for i := range run {
			run[i].Elems[1].Str = channels[i]
			sorted = run[i].Append(sorted)
			sortedEnds = append(sortedEnds, len(sorted))
		}
		run = run[:0]
	}
	for i := range ends {
		frame := cmdgen.FrameAt(raw, ends, i)
		if v, ok := channelMessage(frame); ok {
			if len(run) > 0 && !sameRun(run[0], v) {
				flush()
			}
			run = append(run, v)
			continue
		}
		flush()
		sorted = append(sorted, frame...)
		sortedEnds = append(sortedEnds, len(sorted))
	}
	flush()
	return sorted, sortedEnds
}

var (
	sunsubscribe = []byte("\r\n$12\r\nsunsubscribe\r\n")
	pmessage     = []byte("\r\n$8\r\npmessage\r\n")
)

// channelMessage parses a message whose position in a run is unspecified.
func channelMessage(frame []byte) (resp.Value, bool) {
	if !bytes.Contains(frame, sunsubscribe) && !bytes.Contains(frame, pmessage) {
		return resp.Value{}, false
	}
	v, _, err := resp.Parse(frame)
	isMessage := err == nil && (len(v.Elems) == 3 || len(v.Elems) == 4)
	return v, isMessage && v.Elems[1].Kind == resp.Bulk && !v.Elems[1].Nil
}

// sameRun reports whether two messages are both about a lost slot, or both about one published message.
func sameRun(a, b resp.Value) bool {
	if len(a.Elems) != len(b.Elems) || !a.Elems[0].Equal(b.Elems[0]) {
		return false
	}
	return len(a.Elems) == 3 || a.Elems[2].Equal(b.Elems[2]) && a.Elems[3].Equal(b.Elems[3])
}
