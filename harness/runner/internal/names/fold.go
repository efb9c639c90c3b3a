package names

import (
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/slotdiff/slotdiff/slot"
)

// folds maps one side's ids, ports and hosts to the symbolic names of its actors.
type folds struct {
	ids   map[string]string // id -> $a.id
	ports map[string]string // decimal port -> $a.port or $a.cport
	hosts []string          // actors' addresses other than RecordedHost
}

// RecordedHost is the IP address in recorded answers.
const RecordedHost = "127.0.0.1"

// Fold replaces every id, address and port of the side's actors by its name, in one line.
func (n *Table) Fold(line string) string { return n.FoldLines([]string{line})[0] }

// FoldLines folds the lines of one answer. A port is distinguished from a slot, an epoch or another number by its context: it follows a
// host or the word "port", or is next to the host or node id of its entry in a reply.
func (n *Table) FoldLines(lines []string) []string {
	f := n.compiled()
	out := make([]string, len(lines))
	for i, l := range lines {
		for _, h := range f.hosts {
			l = replaceHost(l, h)
		}
		out[i] = idRun.ReplaceAllStringFunc(l, f.foldIDs)
	}
	data := sync.OnceValue(func() bool { return fullOfNumbers(lines) })
	for i, l := range out {
		if m := scalar.FindStringSubmatchIndex(l); m != nil {
			port := l[m[4]:m[5]]
			if name, ok := f.ports[port]; ok && (isNodePort(out, i) || !strings.HasSuffix(l[:m[4]], ":") && above16383(port) && !data()) {
				out[i] = l[:m[4]] + name + l[m[5]:]
			}
			continue
		}
		out[i] = f.foldPorts(l)
	}
	return out
}

var (
	idRun  = regexp.MustCompile(`[0-9a-z]{40,}`)
	number = regexp.MustCompile(`\d+`)
	// scalar matches a line that is only a number: a reply, an element of one, or a line of a text.
	scalar = regexp.MustCompile(`^ *(:|\+|"|\| )?(\d{1,5})"?$`)
	// atPort matches the text that precedes a port.
	atPort = regexp.MustCompile(`(?:` +
		`\d\.\d+:` + // 127.0.0.1:7000
		`|@` + // :7000@17000
		`|(?i:port)(?:=|: ?| )` + // port=7000, tcp_port:7000, on port 7000
		`|(?:MOVED|ASK) \S+ \S*:` + // -MOVED 866 a.example:7000
		`)$`)
	// hostLine and idLine match the reply elements before and after a port.
	hostLine = regexp.MustCompile(`^ *"(?:\d+\.\d+\.\d+\.\d+|[\w-]*port)"$`)
	idLine   = regexp.MustCompile(`^ *"(?:\$\w+\.\w+|[0-9a-f]{40})"$`)
)

// isNodePort reports whether the number on line i is the port of a node in a reply.
func isNodePort(lines []string, i int) bool {
	return i > 0 && hostLine.MatchString(lines[i-1]) || i+1 < len(lines) && idLine.MatchString(lines[i+1])
}

// above16383 reports whether a number is too high for a slot. A string that consists of such a port is also folded, because a case may have
// stored the port as a value.
func above16383(port string) bool {
	n, err := strconv.Atoi(port)
	return err == nil && n >= slot.Count
}

// mostPortLike is how many numbers of a case the actors avoid as ports. More would exhaust the ports.
const mostPortLike = 256

// fullOfNumbers reports whether an answer has so many numbers that one of them may equal a port by chance. The sides have different ports,
// so folding it would make equal answers differ.
func fullOfNumbers(lines []string) bool {
	n := 0
	for _, l := range lines {
		if m := scalar.FindStringSubmatch(l); m != nil && above16383(m[2]) {
			n++
		}
	}
	return n > mostPortLike
}

// PortLike returns the first numbers in a case that would be folded if an actor had them as its port.
func PortLike(text []byte) (numbers []int) {
	for digits := range strings.FieldsFuncSeq(string(text), func(r rune) bool { return r < '0' || r > '9' }) {
		if n, err := strconv.ParseUint(digits, 10, 15); err == nil && n >= slot.Count && len(numbers) < mostPortLike &&
			!slices.Contains(numbers, int(n)) {
			numbers = append(numbers, int(n))
		}
	}
	return numbers
}

// foldIDs replaces the ids in a run of id characters. The run can be longer than an id, because an escape sequence may precede it.
func (f *folds) foldIDs(run string) string {
	for i := 0; i+40 <= len(run); i++ {
		if name, ok := f.ids[run[i:i+40]]; ok {
			return run[:i] + name + f.foldIDs(run[i+40:])
		}
	}
	return run
}

// foldPorts folds the ports inside a text.
func (f *folds) foldPorts(s string) string {
	var b strings.Builder
	last := 0
	for _, m := range number.FindAllStringIndex(s, -1) {
		name, ok := f.ports[s[m[0]:m[1]]]
		if !ok || wordByte(s, m[0]-1) || wordByte(s, m[1]) {
			continue
		}
		before := s[last:m[0]]
		if !atPort.MatchString(s[:m[0]]) && !(strings.HasSuffix(before, ":") && strings.HasPrefix(s[m[1]:], "@")) {
			continue
		}
		if actor, isClient := strings.CutSuffix(name, ".port"); isClient && strings.HasSuffix(before, RecordedHost+":") {
			before, name = strings.TrimSuffix(before, RecordedHost+":"), actor+".addr"
		}
		b.WriteString(before)
		b.WriteString(name)
		last = m[1]
	}
	b.WriteString(s[last:])
	return b.String()
}

// wordByte reports whether s[i] would make an adjacent number part of a longer word. The letter of an escape sequence does not.
func wordByte(s string, i int) bool {
	if i < 0 || i >= len(s) {
		return false
	}
	c := s[i]
	letter := c >= '0' && c <= '9' || c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c == '_' || c == '.'
	if letter && i > 0 && s[i-1] == '\\' && (c == 'n' || c == 'r' || c == 't') {
		return false
	}
	return letter
}

// replaceHost replaces host with RecordedHost wherever it is a separate word.
func replaceHost(s, host string) string {
	for from := 0; ; {
		i := strings.Index(s[from:], host)
		if i < 0 {
			return s
		}
		i += from
		from = i + len(host)
		if !wordByte(s, i-1) && !wordByte(s, from) {
			s, from = s[:i]+RecordedHost+s[from:], i+len(RecordedHost)
		}
	}
}

func (n *Table) compiled() *folds {
	n.mu.RLock()
	f := n.folds
	n.mu.RUnlock()
	if f != nil {
		return f
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	f = &folds{ids: map[string]string{}, ports: map[string]string{}}
	actors := slices.Sorted(maps.Keys(n.actors))
	for a, ids := range n.laterIDs {
		for i, id := range ids {
			f.ids[id] = "$" + a + ".newid"
			if i > 0 {
				f.ids[id] += strconv.Itoa(i + 1)
			}
		}
	}
	for a, ids := range n.tasks {
		for i, id := range ids {
			f.ids[id] = taskName(a, i)
		}
	}
	for name, port := range n.free {
		f.ports[strconv.Itoa(int(port.Client()))] = name
		f.ports[strconv.Itoa(int(port.Bus()))] = name + "+10000"
	}
	for _, a := range actors {
		id := n.actors[a]
		if len(id.ID) == 40 {
			f.ids[id.ID] = "$" + a + ".id"
		}
		f.ports[strconv.Itoa(int(id.Addr.Port()))] = "$" + a + ".port"
		f.ports[strconv.Itoa(int(id.Bus.Port()))] = "$" + a + ".cport"
		if host := id.Addr.Addr().String(); host != RecordedHost && id.Addr.IsValid() && !slices.Contains(f.hosts, host) {
			f.hosts = append(f.hosts, host)
		}
		if id.Hidden.IsValid() {
			f.ports[strconv.Itoa(int(id.Hidden.Port()))] = "$" + a + ".cport"
		}
	}
	n.folds = f
	return f
}
