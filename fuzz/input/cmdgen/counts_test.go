package cmdgen

import (
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slotdiff/slotdiff/fixtures/commands"
	"github.com/slotdiff/slotdiff/harness/step/matrix"
)

// countRow returns a row of the calls of a command that have a wrong count, or nil if there are none.
func countRow(c *Command) *matrix.Row {
	_, r, _ := c.PairRows(nil)
	if r.WrongCounts == nil {
		return nil
	}
	return &matrix.Row{Calls: r.WrongCounts}
}

func TestEveryCountMeetsItsLimits(t *testing.T) {
	for call, name := range map[string]string{
		"HEXPIRE @k 100000000 FIELDS N 1 2":                 "hexpire",
		"MSETEX N @k 1 @k 2":                                "msetex",
		`EVAL "return 1" N @k @k`:                           "eval",
		"XACKDEL @k 1 IDS N 1 2":                            "xackdel",
		"TRIMSLOTS RANGES N 3300 3300 3301 3301":            "trimslots",
		"VADD @k VALUES N 1 1 1":                            "vadd",
		"VSIM @k VALUES N 1 1":                              "vsim",
		"HOTKEYS START METRICS N CPU NET":                   "hotkeys|start",
		"HOTKEYS START METRICS 2 CPU NET SLOTS N 3300 3301": "hotkeys|start",
	} {
		r := countRow(LoadCatalog().ByName[name])
		if r == nil {
			t.Fatalf("%s has no count", name)
		}
		for count := range strings.FieldsSeq("0 -1 1 3 2147483647 2147483648 4294967296 4294967298 9223372036854775807 9223372036854775808") {
			if want := strings.Replace(call, " N ", " "+count+" ", 1); !slices.Contains(spelled(r), want) {
				t.Errorf("there is no call %s among those like %s", want, spelled(r)[0])
			}
		}
	}
}

// A large index or size is valid, and may make a server allocate that much.
func TestOnlyWhatAnnouncesArgumentsIsACount(t *testing.T) {
	var table []commands.Info
	var docs []commands.Doc
	for name, next := range map[string][]string{"numitems": {"multiple"}, "item-count": {"multiple"}, "size": {"multiple"}, "count": nil} {
		table = append(table, commands.Info{Name: name, Arity: -3, Flags: []string{"readonly"}})
		docs = append(docs, commands.Doc{Name: name, Group: "list", Arguments: []commands.Arg{
			{Name: "key", Type: "key"}, {Name: name, Type: "integer"}, {Name: "item", Type: "string", Flags: next},
		}})
	}
	var got []string
	for _, c := range NewCatalog(table, docs).All {
		if r := countRow(&c); r != nil {
			got = append(got, c.Name)
		}
	}
	slices.Sort(got)
	if diff := cmp.Diff([]string{"item-count", "numitems"}, got); diff != "" {
		t.Error(diff)
	}
}

// These counts are the size of a reply, although a keyword may follow them. The most negative ones ask for a reply without an end.
func TestSizeOfAReplyIsNoCount(t *testing.T) {
	for name := range strings.FieldsSeq("hrandfield zrandmember srandmember vrandmember geosearch georadius lpop") {
		if r := countRow(LoadCatalog().ByName[name]); r != nil {
			t.Errorf("%s has calls like %s", name, spelled(r)[0])
		}
	}
}
