package commands

import "testing"

func TestWindowStaysOnLoopback(t *testing.T) {
	w := &window{}
	w.add(noCommand, texts("Migrate", "10.0.0.1", "7000", "k", "0", "1")...)
	if w.len() != 0 || w.nonLoopback != 1 {
		t.Errorf("a window takes a command that dials beyond loopback")
	}
}
