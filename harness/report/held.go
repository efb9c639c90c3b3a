package report

// Held tells a printer that a case is no longer running, but that its result is held back until the end of the run.
func Held(p Printer, name, mode string) {
	if t, ok := p.(interface{ park(key string) }); ok {
		t.park(name + " [" + mode + "]")
	}
}

func (t *terminal) park(key string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.stopped(key)
}
