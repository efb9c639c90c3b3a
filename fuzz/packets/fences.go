package packets

import (
	"fmt"

	"github.com/slotdiff/slotdiff/wire/bus"
)

// linkStates tracks what a case has sent on each link. A node processes one link in order, but not several. So a case needs a fence before
// it switches links, sends a command or ends. A fence changes no state, and is harmless if reduction removes the packets before it.
type linkStates struct {
	dialect  bus.Dialect
	unfenced linkSet
	// pending holds each link's partial packet. A link that has one cannot be fenced.
	pending [linkCount][]byte
}

// opened resets a link that was opened or closed.
func (s *linkStates) opened(l Link) {
	s.unfenced &^= only(l)
	s.pending[l.index()] = nil
}

func (s *linkStates) wrote(st *step) {
	s.unfenced.add(st.link)
	for range max(1, st.times) {
		s.pending[st.link.index()] = remainder(s.dialect, append(s.pending[st.link.index()], st.frame...))
	}
}

// remainder returns the bytes after the last complete packet.
func remainder(d bus.Dialect, b []byte) []byte {
	for {
		frame, after, err := d.CutFrame(b)
		if err != nil {
			return nil // the node closes the link
		}
		if frame == nil {
			return b
		}
		b = after
	}
}

// fencesBefore adds the fences that a step needs: on all other links, and on its own if it closes the link or leaves a partial packet.
func (w *writer) fencesBefore(st *step) {
	switch st.do {
	case DoSend:
		if w.floods(st) || len(st.frame) == 0 {
			return
		}
		complete := len(remainder(w.dialect, append(w.pending[st.link.index()], st.frame...))) == 0
		w.fences(st.link, !complete)
	case DoLook:
	default:
		w.fences(Link{}, true)
	}
}

// floods reports whether a step continues a flood, in which order does not matter.
func (w *writer) floods(st *step) bool {
	return !st.fence && st.op > 0 && st.op < len(w.e.Ops) && w.e.Ops[st.op].Flood && w.e.Ops[st.op-1].Flood
}

// fences adds a fence to each link with unfenced packets. It skips the link but, unless all is set.
func (w *writer) fences(but Link, all bool) {
	for i := range linkCount {
		l := linkAt(i)
		if !w.unfenced.has(l) || l == but && !all || len(w.pending[i]) > 0 {
			continue
		}
		w.unfenced &^= only(l)
		if w.gaps.uncounted {
			w.add("a PING", nil, nil) // an event loop has polled the link by then
			continue
		}
		w.add(fmt.Sprintf("%s fence a within=5s link=%s", actorNames[l.Actor], l.Which), nil, nil)
	}
}
