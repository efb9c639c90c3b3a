package names

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/scenario"
)

func someNames() *Table {
	n := New()
	n.Set("a", Identity{ID: strings.Repeat("a1", 20), Addr: netip.MustParseAddrPort("127.0.0.1:17000"), Bus: netip.MustParseAddrPort("127.0.0.1:27000")})
	n.Set("p", Identity{ID: strings.Repeat("b2", 20), Addr: netip.MustParseAddrPort("127.0.0.1:17001"), Bus: netip.MustParseAddrPort("127.0.0.1:27001")})
	return n
}

func TestFold(t *testing.T) {
	a, p := strings.Repeat("a1", 20), strings.Repeat("b2", 20)
	for in, want := range map[string]string{
		"-MOVED 12182 127.0.0.1:17001":         "-MOVED 12182 $p.addr",
		a + " 127.0.0.1:17000@27000 myself":    "$a.id $a.addr@$a.cport myself",
		a + " :17000@27000,host.example":       "$a.id :$a.port@$a.cport,host.example",
		"[866->-" + p + "]":                    "[866->-$p.id]",
		`"id\n` + p + `\n"`:                    `"id\n$p.id\n"`,
		"?:17001":                              "?:17001",
		"-ASK 7 ?:17001":                       "-ASK 7 ?:$p.port",
		"port=17001 x17001 170010 1.17001":     "port=$p.port x17001 170010 1.17001",
		"127.0.0.1:27001":                      "127.0.0.1:$p.cport",
		"127.0.0.1:19999":                      "127.0.0.1:19999",
		strings.Repeat("c3", 20):               strings.Repeat("c3", 20),
		a + p:                                  "$a.id$p.id",
		`"17000"`:                              `"$a.port"`,
		`:17000`:                               `:17000`,
		"cluster_slots_assigned:16384":         "cluster_slots_assigned:16384",
		"sha1 " + strings.Repeat("d4", 20)[:9]: "sha1 " + strings.Repeat("d4", 20)[:9],
	} {
		if got := someNames().Fold(in); got != want {
			t.Errorf("fold(%q) = %q, want %q", in, got, want)
		}
	}
}

// A long list of numbers is data, even where one of them equals a port. A port next to its host is still folded.
func TestFoldLeavesListsOfNumbers(t *testing.T) {
	var list []string
	for n := 16900; n < 17200; n++ {
		list = append(list, fmt.Sprintf(`  "%d"`, n))
	}
	got := someNames().FoldLines(append(slices.Clone(list), `  "127.0.0.1"`, `  "17000"`))
	if want := append(list, `  "127.0.0.1"`, `  "$a.port"`); !slices.Equal(got, want) {
		t.Errorf("got %q", slices.DeleteFunc(got, func(l string) bool { return slices.Contains(list, l) }))
	}
}

// A user's server may have any loopback address and any port, even one in the slot range.
func TestFoldLowPorts(t *testing.T) {
	n := New()
	id := strings.Repeat("a1", 20)
	n.Set("a", Identity{ID: id, Addr: netip.MustParseAddrPort("127.0.0.2:866"), Bus: netip.MustParseAddrPort("127.0.0.2:12182")})
	for in, want := range map[string]string{
		"-MOVED 866 127.0.0.2:866": "-MOVED 866 $a.addr",
		"-ASK 866 :866":            "-ASK 866 :$a.port",
		"-MOVED 866 a.example:866": "-MOVED 866 a.example:$a.port",
		id + " :866@12182 myself,master - 0 0 866 connected 866 [12182->-x]":              "$a.id :$a.port@$a.cport myself,master - 0 0 866 connected 866 [12182->-x]",
		id + " 127.0.0.2:866@12182,h,tls-port=0 slave " + id + " 0 0 12182 connected 866": "$a.id $a.addr@$a.cport,h,tls-port=0 slave $a.id 0 0 12182 connected 866",
		"  ver=1 port=866 pport=0 cport=12182 ip=127.0.0.2":                               "  ver=1 port=$a.port pport=0 cport=$a.cport ip=127.0.0.1",
		"  slots=866,12182":                  "  slots=866,12182",
		"cluster_current_epoch:866":          "cluster_current_epoch:866",
		"master_port:866":                    "master_port:$a.port",
		"Failed listening on port 866 (tcp)": "Failed listening on port $a.port (tcp)",
		"*1\n  *3\n    :866\n    :12182\n    *4\n      \"127.0.0.2\"\n      :866\n      \"" + id + "\"\n      *0": "*1\n  *3\n    :866\n    :12182\n    *4\n      \"127.0.0.1\"\n      :$a.port\n      \"$a.id\"\n      *0",
		"*4\n  $-1\n  :866\n  \"" + id + "\"\n  *0":                                                               "*4\n  $-1\n  :$a.port\n  \"$a.id\"\n  *0",
		"%2\n  \"slots\"\n  *2\n    :866\n    :866\n  \"port\"\n  :866":                                           "%2\n  \"slots\"\n  *2\n    :866\n    :866\n  \"port\"\n  :$a.port",
		"*2\n  \"port\"\n  \"866\"":                                                                               "*2\n  \"port\"\n  \"$a.port\"",
		"*3\n  \"127.0.0.2\"\n  \"866\"\n  \"12182\"":                                                             "*3\n  \"127.0.0.1\"\n  \"$a.port\"\n  \"12182\"",
		`"866"`:        `"866"`,
		"127.0.0.20:7": "127.0.0.20:7",
	} {
		if got := strings.Join(n.FoldLines(strings.Split(in, "\n")), "\n"); got != want {
			t.Errorf("folded\n%s\nto\n%s\nwant\n%s", in, got, want)
		}
	}
}

// After a hard reset, a node's new id is distinguished from its old one and from unknown ids, until the node restarts.
func TestRename(t *testing.T) {
	n := someNames()
	before, now := strings.Repeat("a1", 20), strings.Repeat("e5", 20)
	n.Rename("a", before)
	n.Rename("a", now)
	if got, want := n.Fold(before+" "+now), "$a.id $a.newid"; got != want {
		t.Errorf("folded to %q, want %q", got, want)
	}
	if got, err := n.Lookup(scenario.Ref{Name: "a", Field: "id"}); got != before || err != nil {
		t.Errorf("$a.id is %q, %v", got, err)
	}
	if _, err := n.Lookup(scenario.Ref{Name: "a", Field: "newid"}); err == nil {
		t.Error("$a.newid is a reference")
	}
	next := strings.Repeat("f6", 20)
	n.Rename("a", next)
	n.Rename("a", next)
	if got, want := n.Fold(now+" "+next), "$a.newid $a.newid2"; got != want {
		t.Errorf("folded to %q, want %q", got, want)
	}
	if got := n.CurrentID("a"); got != next {
		t.Errorf("now its id is %q", got)
	}
	known, _ := n.Get("a")
	known.ID = now
	n.Set("a", known)
	if got, want := n.Fold(before+" "+now), before+" $a.id"; got != want {
		t.Errorf("after another start folded to %q, want %q", got, want)
	}
}

// The value of a reference folds back to that reference.
func TestFoldUndoesLookup(t *testing.T) {
	n := someNames()
	for _, ref := range []scenario.Ref{
		{Name: "a", Field: "id"}, {Name: "a", Field: "addr"}, {Name: "p", Field: "port"}, {Name: "p", Field: "cport"},
	} {
		v, err := n.Lookup(ref)
		if err != nil {
			t.Fatal(err)
		}
		if got := n.Fold(`"` + v + `"`); got != `"`+ref.String()+`"` {
			t.Errorf("%s expands to %q, which folds to %q", ref, v, got)
		}
	}
	for ref, want := range map[scenario.Ref]string{
		{Name: "q", Field: "id"}:   `no actor "q"`,
		{Name: "a", Field: "size"}: `unknown field "size"`,
	} {
		if _, err := n.Lookup(ref); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", ref, err, want)
		}
	}
}
