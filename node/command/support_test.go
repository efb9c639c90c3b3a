package command

import "testing"

// Every command either runs or is refused with the correct reason.
func TestSupported(t *testing.T) {
	r := newRig(t)
	refused := map[string]bool{}
	for _, s := range Supported() {
		if s.Refused == "not yet" {
			t.Errorf("%s does not run, and nothing says why", s.Name)
		}
		if s.Refused != "" {
			refused[s.Name] = true
		}
	}
	for name := range refusals {
		if !refused[name] {
			t.Errorf("%s runs and is refused", name)
		}
	}
	r.run(`
		a VCARD b => -ERR slotnode does not execute 'VCARD': there are no vector sets
		a SCRIPT DEBUG YES => -ERR slotnode does not execute 'script|debug': there is no debugger for scripts`)
}
