package report

// Held notes that a case has passed so far, and that its result comes at the end of the run.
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
