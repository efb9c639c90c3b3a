package report

import (
	"io"
	"testing"
)

func TestProgressShowsOtherWork(t *testing.T) {
	term := newTerminal(io.Discard, Options{})
	Doing(term, func() string { return "" })
	hide := Doing(term, func() string { return "swarm: 3/25" })
	contains(t, term.progress(), "0 running, swarm: 3/25  ")
	hide()
	contains(t, term.progress(), "0 running  ")
}
