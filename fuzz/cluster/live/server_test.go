//go:build slow

package live

import (
	"testing"

	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/faketest"
)

// Lacks is empty in every row, as it is for a fork of Valkey that is compared with Valkey.
func TestInspectFindsHowSlotsMigrate(t *testing.T) {
	const has, lacks = "*0\r\n", "-ERR unknown subcommand\r\n"
	front, err := oracle.AcquirePort()
	if err != nil {
		t.Fatal(err)
	}
	defer front.Release()
	for _, tt := range []struct {
		name, valkeys, redises string
		exports                bool
	}{
		{"Valkey's", has, lacks, true},
		{"Redis's", lacks, has, false},
		{"both", has, has, false},
		{"neither", lacks, lacks, false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			d := faketest.New(map[string]string{
				"CLUSTER NODES": bulk(healthy), "CLUSTER GETSLOTMIGRATIONS": tt.valkeys, "CLUSTER MIGRATION STATUS ALL": tt.redises,
			})
			n, err := d.Start(t.Context(), oracle.NodeSpec{Name: "probe"})
			if err != nil {
				t.Fatal(err)
			}
			defer func() { _ = n.Stop() }() // a scripted node leaves nothing behind
			s := &Server{refused: map[string]bool{}}
			if err := s.inspect(t.Context(), n, front); err != nil {
				t.Fatal(err)
			}
			if s.exportsSlots != tt.exports {
				t.Errorf("exportsSlots = %t, want %t", s.exportsSlots, tt.exports)
			}
		})
	}
}
