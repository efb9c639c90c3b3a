package buscase

import (
	"fmt"

	"github.com/slotdiff/slotdiff/fuzz/bus/busgen"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// linkStates tracks what a case has sent on each link. A node processes one link in order, but not several. So a case needs a fence before
// it switches links, sends a command or ends. A fence changes no state, and is harmless if reduction removes the packets before it.
type linkStates struct {
	dialect  bus.Dialect
	unfenced busgen.LinkSet
	// pending holds each link's partial packet. A link that has one cannot be fenced.
	pending [busgen.LinkCount][]byte
}

// opened resets a link that was opened or closed.
func (s *linkStates) opened(l busgen.Link) {
	s.unfenced &^= busgen.Only(l)
	s.pending[l.Index()] = nil
}

func (s *linkStates) wrote(st *busgen.Step) {
	s.unfenced.Add(st.Link)
	for range max(1, st.Times) {
		s.pending[st.Link.Index()] = busgen.Remainder(s.dialect, append(s.pending[st.Link.Index()], st.Frame...))
	}
}

// fencesBefore adds the fences that a step needs: on all other links, and on its own if it closes the link or leaves a partial packet.
func (w *writer) fencesBefore(st *busgen.Step) {
	switch st.Do {
	case busgen.DoSend:
		if w.floods(st) || len(st.Frame) == 0 {
			return
		}
		complete := len(busgen.Remainder(w.dialect, append(w.pending[st.Link.Index()], st.Frame...))) == 0
		w.fences(st.Link, !complete)
	case busgen.DoLook:
	default:
		w.fences(busgen.Link{}, true)
	}
}

// floods reports whether a step continues a flood, in which order does not matter.
func (w *writer) floods(st *busgen.Step) bool {
	return !st.Fence && st.Op > 0 && st.Op < len(w.e.Ops) && w.e.Ops[st.Op].Flood && w.e.Ops[st.Op-1].Flood
}

// fences adds a fence to each link with unfenced packets. Unless all is set, it skips the link given as but.
func (w *writer) fences(but busgen.Link, all bool) {
	for i := range busgen.LinkCount {
		l := busgen.LinkAt(i)
		skipped := l == but && !all
		if !w.unfenced.Has(l) || skipped || len(w.pending[i]) > 0 {
			continue
		}
		w.unfenced &^= busgen.Only(l)
		if w.target.Uncounted {
			w.add("a PING", nil, nil) // an event loop has polled the link by then
			continue
		}
		w.add(fmt.Sprintf("%s fence a within=5s link=%s", busgen.ActorNames[l.Actor], l.Which), nil, nil)
	}
}
