package diff

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func lines(text string) []string {
	if text == "" {
		return nil
	}
	return strings.Split(text, "\n")
}

const wantText = `one
two
three
four
$a.id $a.addr@$a.cport myself,master - <ms> <ms> 0 connected 0-8191
$p.id $p.addr@$p.cport master - <ms> <ms> 1 connected 8192-16383
cluster_state:ok`

const gotText = `one
two
three
four
$a.id $a.addr@$a.cport myself,master - <ms> <ms> 5 connected 0-8191
$p.id $p.addr@$p.cport master - <ms> <ms> 1 connected 8193-16383
cluster_state:ok
one line more`

// TestRowsHoldBothTexts puts both texts together again from rows with enough context.
func TestRowsHoldBothTexts(t *testing.T) {
	for _, c := range [][2]string{{wantText, gotText}, {gotText, wantText}, {"", "a"}, {"a\nb", ""}, {"a\nb\nc", "c\nb\na"}, {"\xfe", "\xff"}, {"a\xffb", "a\\xffb"}} {
		want, got := lines(c[0]), lines(c[1])
		var haveWant, haveGot []string
		for _, r := range Compare(want, got).Rows(1 << 20) {
			if r.Side != Got {
				haveWant = append(haveWant, r.Text())
				if r.Line != len(haveWant) {
					t.Errorf("%q: want's row %d has number %d", c, len(haveWant), r.Line)
				}
			}
			if r.Side != Want {
				haveGot = append(haveGot, r.Text())
			}
		}
		esc := escaper(want, got)
		if d := cmp.Diff(join(escapeAll(esc, want)), join(haveWant)); d != "" {
			t.Errorf("%q: the rows of want (-want +got):\n%s", c, d)
		}
		if d := cmp.Diff(join(escapeAll(esc, got)), join(haveGot)); d != "" {
			t.Errorf("%q: the rows of got (-want +got):\n%s", c, d)
		}
		if join(haveWant) == join(haveGot) {
			t.Errorf("%q: texts that differ look the same", c)
		}
	}
}

func TestLongLinesAreMarkedByTheirEnds(t *testing.T) {
	pad := strings.Repeat("ab", longLine)
	wants, gots := markChanges(pad+"X"+pad, pad+"YZ"+pad)
	if len(wants) != 3 || wants[1] != (Span{"X", true}) || len(gots) != 3 || gots[1] != (Span{"YZ", true}) {
		t.Errorf("marked %d and %d spans", len(wants), len(gots))
	}
	wants, gots = markChanges(pad+pad, pad)
	if len(wants) != 2 || !wants[1].Changed || len(gots) != 1 || gots[0].Changed {
		t.Errorf("a line twice as long: marked %d and %d spans", len(wants), len(gots))
	}
}

// join terminates every line with a newline.
func join(lines []string) string {
	if len(lines) == 0 {
		return ""
	}
	return strings.Join(lines, "\n") + "\n"
}
