package report

// Doing adds other work than cases, such as "preparing the report", to a printer's progress line, until hide is called. status is called each time the
// line is drawn, and may return "".
func Doing(p Printer, status func() string) (hide func()) {
	if t, ok := p.(interface {
		show(status func() string) func()
	}); ok {
		return t.show(status)
	}
	return func() {}
}

func (t *terminal) show(status func() string) (hide func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	at := len(t.doing)
	t.doing = append(t.doing, status)
	return func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.doing[at] = func() string { return "" }
	}
}

// otherWork returns what [Doing] adds to the progress.
func (t *terminal) otherWork() (parts []string) {
	for _, status := range t.doing {
		if text := status(); text != "" {
			parts = append(parts, text)
		}
	}
	return parts
}
