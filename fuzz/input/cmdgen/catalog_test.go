package cmdgen

import "testing"

// A case has such a line, and streams take their seeds from the cases by this lookup.
func TestFullNameIsNoCommand(t *testing.T) {
	if c := LoadCatalog().Lookup(Texts("cluster|keyslot", "KEYSLOT", "k")); c != nil {
		t.Errorf("it is taken for %s", c.Name)
	}
}
