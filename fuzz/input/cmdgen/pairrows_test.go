package cmdgen

import (
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slotdiff/slotdiff/fixtures/commands"
	"github.com/slotdiff/slotdiff/harness/step/matrix"
	"github.com/slotdiff/slotdiff/harness/step/matrix/used"
)

func spelled(rows ...*matrix.Row) (calls []string) {
	for _, r := range rows {
		for _, call := range r.Calls {
			calls = append(calls, matrix.Spell(call))
		}
	}
	return calls
}

func TestTwoBuildsGetEveryCommand(t *testing.T) {
	var held []string
	for _, c := range LoadCatalog().All {
		kind, r, _ := c.PairRows(nil)
		if kind == KindHeld {
			held = append(held, r.Name)
		} else if !c.ArityOK(len(r.Calls[0])) {
			t.Errorf("the plain call is %s", matrix.Spell(r.Calls[0]))
		}
		if changes := slices.Contains(c.Flags, "admin") && c.Name != "client|no-evict"; changes && kind == KindKeyless {
			t.Errorf("%s shares its servers", r.Name)
		}
	}
	if diff := cmp.Diff([]string{"DEBUG", "MODULE LOAD", "MODULE LOADEX", "PFSELFTEST"}, held); diff != "" {
		t.Error(diff)
	}
}

func TestArgumentsAreReal(t *testing.T) {
	for name, want := range map[string][]string{
		"cluster|setslot": {"CLUSTER SETSLOT 15495 IMPORTING @p.id", "CLUSTER SETSLOT 3300 NODE @self"},
		"psync":           {"PSYNC @replid @offset+1", "PSYNC @replid @offset-1"},
		"migrate":         {`MIGRATE @p.ip @p.port "" 0 100 KEYS @k @k`},
		"hscan":           {"HSCAN @k @cursor MATCH *1"},
		"publish":         {"PUBLISH 1 @big"},
		"sintercard":      {"SINTERCARD 200" + strings.Repeat(" @k", 200)},
	} {
		_, r, long := LoadCatalog().ByName[name].PairRows(nil)
		for _, call := range want {
			if !slices.Contains(spelled(r, long), call) {
				t.Errorf("there is no call %s", call)
			}
		}
	}
}

// An operator's command that nobody knows may take any of its arguments for a host or a file.
func TestUnknownCommandNamesOnlyThisMachine(t *testing.T) {
	catalog := NewCatalog(
		[]commands.Info{{Name: "follow", Arity: 2, Flags: []string{"admin"}}, {Name: "join", Arity: 3}, {Name: "replicaof", Arity: 3}},
		[]commands.Doc{{Name: "follow", Group: "server", Arguments: []commands.Arg{{Name: "leader", Type: "string"}}}})
	for name, want := range map[string][]string{
		"follow":    {"FOLLOW 2130706433", "FOLLOW"},
		"join":      {"JOIN 2130706433 2130706433", "JOIN 2130706433", "JOIN"},
		"replicaof": {"REPLICAOF @p.ip @p.port", "REPLICAOF NO ONE", "REPLICAOF @p.ip", "REPLICAOF", "REPLICAOF NO"},
	} {
		_, r, long := catalog.ByName[name].PairRows(nil)
		if diff := cmp.Diff(want, spelled(r, long)); diff != "" {
			t.Error(diff)
		}
	}
}

// Valkey's INCREX calls its times "ex" and "px".
func TestExpiryOfANewCommandIsLongWhateverItsName(t *testing.T) {
	for token, want := range map[string]string{
		"EX": strconv.Itoa(matrix.Duration), "px": strconv.Itoa(matrix.Duration), "EXAT": "4102444800", "PXAT": "4102444800000", "BY": "1",
	} {
		catalog := NewCatalog([]commands.Info{{Name: "bump", Arity: 3}},
			[]commands.Doc{{Name: "bump", Group: "string", Arguments: []commands.Arg{{Name: "n", Type: "integer", Token: &token}}}})
		_, r, _ := catalog.ByName["bump"].PairRows(nil)
		if got := spelled(r)[0]; got != "BUMP "+token+" "+want {
			t.Errorf("got %s, want the value %s", got, want)
		}
	}
}

// Two instances choose different keys for a shorter list, which could not be compared.
func TestKeysOfASlotAreListedAllOrNone(t *testing.T) {
	keys := 0
	for _, part := range used.Parts() {
		keys += len(part.Keys)
	}
	_, r, _ := LoadCatalog().ByName["cluster|getkeysinslot"].PairRows(nil)
	for _, call := range r.Calls {
		if count, err := strconv.Atoi(call[len(call)-1]); len(call) == 4 && err == nil && count > 0 && count < keys {
			t.Errorf("%s lists only some of %d keys", matrix.Spell(call), keys)
		}
	}
	if want := "CLUSTER GETKEYSINSLOT 3300 1000"; spelled(r)[0] != want {
		t.Errorf("the plain call is %s, want %s", spelled(r)[0], want)
	}
}
