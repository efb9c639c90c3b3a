package names

import (
	"iter"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/slotdiff/slotdiff/internal/lazyre"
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

// FoldLines replaces the ids, addresses and ports in the lines of one answer with names such as $a.port. Context distinguishes a port from a slot,
// an epoch or another number: a port follows a host or the word "port", or is next to the host or the node id in a reply such as that of CLUSTER
// SLOTS.
func (n *Table) FoldLines(lines []string) []string {
	f := n.compiled()
	out := make([]string, len(lines))
	for i, l := range lines {
		for _, h := range f.hosts {
			l = replaceHost(l, h)
		}
		out[i] = f.foldIDs(l)
	}
	data := sync.OnceValue(func() bool { return fullOfNumbers(lines) })
	for i, l := range out {
		if !f.hasPort(l) {
			continue
		}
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
	// scalar matches a line that is only a number: a reply, an element of one, or a line of a text.
	scalar = lazyre.New(`^ *(:|\+|"|\| )?(\d{1,5})"?$`)
	// atPort matches the text that precedes a port.
	atPort = lazyre.New(`(?:` +
		`\d\.\d+:` + // 127.0.0.1:7000
		`|@` + // :7000@17000
		`|(?i:port)(?:=|: ?| )` + // port=7000, tcp_port:7000, on port 7000
		`|(?:MOVED|ASK) \S+ \S*:` + // -MOVED 866 a.example:7000
		`)$`)
	// hostLine and idLine match the reply elements before and after a port.
	hostLine = lazyre.New(`^ *"(?:\d+\.\d+\.\d+\.\d+|[\w-]*port)"$`)
	idLine   = lazyre.New(`^ *"(?:\$\w+\.\w+|[0-9a-f]{40})"$`)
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

// mostPortLike limits how many numbers from a case's text are kept from being used as ports of its nodes and puppets. Avoiding more would exhaust
// the ports.
const mostPortLike = 256

// fullOfNumbers reports whether an answer has so many numbers that one of them may equal a port by chance. The sides have different ports, so folding
// such a number would make equal answers differ.
func fullOfNumbers(lines []string) bool {
	n := 0
	for _, l := range lines {
		if m := scalar.FindStringSubmatch(l); m != nil && above16383(m[2]) {
			n++
		}
	}
	return n > mostPortLike
}

// PortLike returns the first numbers in a case's text that an answer would show as a name, such as $a.port, if a node or puppet had them as its
// port. The caller avoids those ports.
func PortLike(text []byte) (numbers []int) {
	for digits := range strings.FieldsFuncSeq(string(text), func(r rune) bool { return r < '0' || r > '9' }) {
		if n, err := strconv.ParseUint(digits, 10, 15); err == nil && n >= slot.Count && len(numbers) < mostPortLike &&
			!slices.Contains(numbers, int(n)) {
			numbers = append(numbers, int(n))
		}
	}
	return numbers
}

// runs yields the start and end of each longest sequence of bytes for which in is true.
func runs(s string, in func(byte) bool) iter.Seq2[int, int] {
	return func(yield func(start, end int) bool) {
		for i := 0; i < len(s); i++ {
			start := i
			for i < len(s) && in(s[i]) {
				i++
			}
			if i > start && !yield(start, i) {
				return
			}
		}
	}
}

func isDigit(c byte) bool  { return c >= '0' && c <= '9' }
func isIDByte(c byte) bool { return isDigit(c) || c >= 'a' && c <= 'z' }

// foldIDs replaces the ids in a text. A run of id characters can be longer than an id, because an escape sequence may precede it.
func (f *folds) foldIDs(s string) string {
	var b strings.Builder
	last := 0
	for start, end := range runs(s, isIDByte) {
		for i := start; i+40 <= end; i++ {
			if name, ok := f.ids[s[i:i+40]]; ok {
				b.WriteString(s[last:i])
				b.WriteString(name)
				last = i + 40
				i = last - 1
			}
		}
	}
	if last == 0 {
		return s
	}
	return b.String() + s[last:]
}

// hasPort reports whether a number in a text equals a port. Few lines have such a number, and this test is much quicker than examining each number's
// context.
func (f *folds) hasPort(s string) bool {
	for start, end := range runs(s, isDigit) {
		if _, ok := f.ports[s[start:end]]; ok {
			return true
		}
	}
	return false
}

// foldPorts folds the ports inside a text.
func (f *folds) foldPorts(s string) string {
	var b strings.Builder
	last := 0
	for start, end := range runs(s, isDigit) {
		name, ok := f.ports[s[start:end]]
		if !ok || wordByte(s, start-1) || wordByte(s, end) {
			continue
		}
		before := s[last:start]
		if !atPort.MatchString(s[:start]) && !(strings.HasSuffix(before, ":") && strings.HasPrefix(s[end:], "@")) {
			continue
		}
		if actor, isClient := strings.CutSuffix(name, ".port"); isClient && strings.HasSuffix(before, RecordedHost+":") {
			before, name = strings.TrimSuffix(before, RecordedHost+":"), actor+".addr"
		}
		b.WriteString(before)
		b.WriteString(name)
		last = end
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
