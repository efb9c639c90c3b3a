package cause

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// This file names the parts of single lines: redirects and lines of words.

var (
	redirectLine = lazyre.New(`^( *-(?:.* )?(?:MOVED|ASK)) (\S+) (\S+)(.*)$`)
	foldedAddr   = lazyre.New(`^\$\{?(\w+)\.addr\}?$`)
	fieldName    = lazyre.New(`^[A-Za-z][\w.|-]{0,63}$`)
	// wordOrString matches a quoted string, which may contain spaces, or a word.
	wordOrString = lazyre.New(`"(?:[^"\\]|\\.)*"|\S+`)
)

// maxLine is the longest line that is taken apart.
const maxLine = 64 << 10

// redirect compares two MOVED or two ASK errors, which another error may quote. It reports whether that is what the lines are.
func (s *splitter) redirect(want, got string, path []int) bool {
	if len(got) > maxLine {
		return false
	}
	w, g := redirectLine.FindStringSubmatch(want), redirectLine.FindStringSubmatch(got)
	if w == nil || g == nil || w[1] != g[1] || w[4] != g[4] {
		return false
	}
	wantHost, wantPort := endpoint(w[3])
	gotHost, gotPort := endpoint(g[3])
	want, got = strings.TrimSpace(want), strings.TrimSpace(got)
	before := len(s.pieces)
	for _, p := range [][3]string{{"slot", w[2], g[2]}, {"host", wantHost, gotHost}, {"port", wantPort, gotPort}} {
		if p[1] != p[2] {
			s.add(path, piece{subject: "any redirect", class: p[0], want: want, got: got, value: p[1] + " " + p[2]})
		}
	}
	return len(s.pieces) > before
}

// endpoint splits an address, which the runner may have replaced by a name.
func endpoint(addr string) (host, port string) {
	if m := foldedAddr.FindStringSubmatch(addr); m != nil {
		return "127.0.0.1", "$" + m[1] + ".port"
	}
	host, port, _ = strings.CutLast(addr, ":")
	return host, port
}

// nodeColumns name the words of a line of CLUSTER NODES.
var nodeColumns = []string{"node id", "address", "flags", "master", "ping time", "pong time", "config epoch", "link state", "slots"}

// words splits a line of text.
func words(line string) []string {
	return wordOrString.FindAllString(strings.TrimPrefix(strings.TrimSpace(line), "| "), -1)
}

// line compares two lines of text word by word.
func (s *splitter) line(want, got string, path []int) {
	before := len(s.pieces)
	if len(got) <= maxLine {
		s.words(want, got, path)
	}
	if len(s.pieces) == before {
		s.rest([]string{want}, []string{got}, path, "")
	}
}

func (s *splitter) words(want, got string, path []int) {
	w, g := words(want), words(got)
	if len(w) > 2 && strings.HasPrefix(w[0], "id=") && strings.HasPrefix(w[1], "addr=") { // a line of CLIENT INFO or CLIENT LIST
		var lacks, extra []string
		w, g, lacks, extra = partition(w, g, key)
		s.fields(nil, "any client", lacks, extra)
	}
	node := len(w) >= len(nodeColumns)-1 && len(g) >= len(nodeColumns)-1 && strings.Contains(w[1], "@")
	if last := len(nodeColumns) - 1; node { // the slots are one part, however many words they take
		w, g = append(w[:last:last], strings.Join(w[last:], " ")), append(g[:last:last], strings.Join(g[last:], " "))
	}
	if len(w) != len(g) || len(w) == 0 || isWord(w[0]) && w[0] != g[0] {
		if !slices.Equal(w, g) {
			s.rest([]string{want}, []string{got}, path, "")
		}
		return
	}
	for i := range w {
		at := append(slices.Clip(path), i)
		if w[i] == g[i] || s.payload(w[i], g[i], at) {
			continue
		}
		p := piece{want: strings.TrimSpace(want), got: strings.TrimSpace(got), value: fingerprint(w[i], g[i]), state: true}
		name := key(w[i])
		switch {
		case node:
			p.class = nodeColumns[i] + " of a node"
			if rest, noHost := strings.CutPrefix(w[i], ":"); noHost && g[i] == strings.Replace(rest, ".port@", ".addr@", 1) {
				p.joined = namedHost
			}
		case name != "" && name == key(g[i]):
			p.class = lead(w) + name
			if len(p.want) > maxValue/2 {
				p.want, p.got = w[i], g[i]
			}
			if inHeader := headerDifference(name, w[i], g[i]); s.packet && lead(w) == "" && inHeader != "" {
				p.subject, p.class = anyPacket, inHeader
			}
		default:
			p.class = fmt.Sprintf("%sword %d", lead(w), i+1)
		}
		if name == "" && flagLists(w[i], g[i]) {
			p.class += " " + cmp.Or(flagDifference(w[i], g[i]), "in another order")
		}
		if p.subject == "" && !slices.Equal(path, []int{0}) {
			p.class = s.inside + p.class
		}
		s.add(at, p)
	}
}
