package register

import "maps"

// Recall adds what earlier campaigns have found out: whether the reference always fails on the input with a digest.
func (r Register) Recall(fails map[string]bool) {
	t, unlock := r.lock()
	defer unlock()
	maps.Copy(t.recalled, fails)
}

// Recalls reports whether it did.
func (r Register) Recalls(digest string) bool {
	t, unlock := r.lock()
	defer unlock()
	return t.recalled[digest]
}

// Learn notes for later campaigns whether the reference has failed in every run of an input.
func (r Register) Learn(digest string, fails bool) {
	t, unlock := r.lock()
	defer unlock()
	if fails || t.recalled[digest] {
		t.learned[digest] = fails
	}
}

// Learned returns what a later campaign is to recall.
func (r Register) Learned() map[string]bool {
	t, unlock := r.lock()
	defer unlock()
	return maps.Clone(t.learned)
}
