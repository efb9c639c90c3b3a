package cases

import (
	"crypto/sha256"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/cases/caserun"
	"github.com/slotdiff/slotdiff/fuzz/input/varies"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// pool holds the parts that mutations splice in from other cases.
type pool struct {
	commands []scenario.Step // commands sent to nodes
	plain    []scenario.Step // the commands that a tail may contain
	packets  []scenario.Step // packets sent by puppets
	lines    []string        // gossip and extensions
	words    []string        // arguments of commands
	fields   []string        // key=value of packets
}

// readsPastMasks matches a script that reads a value that masks normally hide, such as a time or an amount of memory. Its reply is
// deterministic only in its original case.
var readsPastMasks = lazyre.New(`(?i)redis\.p?call\('(info', ?'(memory|stats)|time|cluster', ?'(nodes|info|links))'`)

// newPool collects the steps of cases, without those that need a missing feature.
func newPool(cases []*scenario.Case, lacks feature.Set) *pool {
	p := &pool{}
	for _, c := range cases {
		for _, read := range verb.Read(c) {
			st := read.Step
			switch op := read.Op.(type) {
			case *verb.Command:
				if words := append(slices.Clip(op.Words), scenario.Word{}); feature.OfCommand(words[0].String(),
					words[1].String())&lacks != 0 {
					continue
				}
				if readsPastMasks.MatchString(st.Text()) {
					continue
				}
				p.commands = append(p.commands, *st)
				if plain(read) {
					p.plain = append(p.plain, *st)
				}
				for _, w := range st.Words[1:] {
					if s, ok := w.Literal(); ok {
						p.words = append(p.words, s)
					}
				}
			case *verb.SendPacket:
				p.packets = append(p.packets, *st)
				p.lines = append(p.lines, st.Input...)
				for _, w := range st.Words[min(2, len(st.Words)):] {
					if _, _, ok := w.KeyValue(); ok {
						p.fields = append(p.fields, w.String())
					}
				}
			}
		}
	}
	for _, list := range []*[]string{&p.lines, &p.words, &p.fields} {
		slices.Sort(*list)
		*list = slices.Compact(*list)
	}
	return p
}

// mutation is a case that is being mutated.
type mutation struct {
	*rand.Rand
	pool *pool
	c    *scenario.Case
	// keep is how many steps at the start must stay as they are. If it is not zero, all others must be plain commands.
	keep int
}

// maxChanges is the largest number of mutations per mutant.
const maxChanges = 6

func (m *mutation) apply() {
	if m.keep == 0 {
		defer m.settle(successions(m.steps()))
	}
	for range 1 + m.IntN(maxChanges) {
		steps := m.steps()
		switch m.IntN(10) {
		case 0, 1, 2:
			m.insert(m.command())
		case 3:
			if m.keep == 0 {
				m.insert(m.packet())
			} else {
				m.change()
			}
		case 4:
			if i := m.free(); i >= 0 { // drop
				m.c.Sections[0].Steps = slices.Delete(steps, i, i+1)
			}
		case 5:
			if i := m.free(); i >= 0 { // repeat
				m.c.Sections[0].Steps = slices.Insert(steps, i, steps[i].Clone())
			}
		case 6:
			if i, j := m.free(), m.free(); i >= 0 && j >= 0 {
				steps[i], steps[j] = steps[j], steps[i]
			}
		default:
			m.change()
		}
	}
}

func (m *mutation) steps() []scenario.Step { return m.c.Sections[0].Steps }

// free returns the index of a random step that is not a start, stop or wait, or -1.
func (m *mutation) free() int {
	steps := m.steps()
	for try := 0; try < 8 && len(steps) > m.keep; try++ {
		i := m.keep + m.IntN(len(steps)-m.keep)
		switch steps[i].Actor {
		case "node", "puppet", "wait", "hold", "kill", "restart":
		default:
			return i
		}
	}
	return -1
}

// insert adds a step at a random position after all actors have started.
func (m *mutation) insert(st scenario.Step, ok bool) {
	if !ok {
		return
	}
	steps := m.steps()
	first := max(m.keep, caserun.AfterActors(steps))
	at := first + m.IntN(len(steps)-first+1)
	m.c.Sections[0].Steps = slices.Insert(steps, at, st)
}

// command takes a command from any case, for a node of this one.
func (m *mutation) command() (scenario.Step, bool) {
	nodes, commands := caserun.ActorsOf(m.c, "node"), m.pool.commands
	if m.keep > 0 {
		commands = m.pool.plain
	}
	if len(commands) == 0 || len(nodes) == 0 {
		return scenario.Step{}, false
	}
	st := commands[m.IntN(len(commands))].Clone()
	_, conn, named := strings.Cut(st.Actor, "/")
	if st.Actor = nodes[m.IntN(len(nodes))]; named {
		st.Actor += "/" + conn
	}
	st.Expect, st.Comment = nil, ""
	return st, true
}

// packet takes a packet from any case, for a puppet of this one.
func (m *mutation) packet() (scenario.Step, bool) {
	puppets := caserun.ActorsOf(m.c, "puppet")
	if len(m.pool.packets) == 0 || len(puppets) == 0 {
		return scenario.Step{}, false
	}
	st := m.pool.packets[m.IntN(len(m.pool.packets))].Clone()
	st.Actor, st.Expect, st.Comment = puppets[m.IntN(len(puppets))], nil, ""
	return st, true
}

// change alters one step.
func (m *mutation) change() {
	i := m.free()
	if i < 0 {
		return
	}
	st := &m.steps()[i]
	what := verb.Describe(m.c, st)
	actor, _ := st.Conn()
	switch {
	case what != "" && what[0] >= 'A' && what[0] <= 'Z':
		m.changeCommand(st)
	case verb.Puppets(m.c)[actor] && strings.HasPrefix(what, "send"):
		m.changePacket(st)
	}
}

func (m *mutation) changeCommand(st *scenario.Step) {
	n := len(st.Words)
	at := 1 + m.IntN(max(1, n-1))
	switch k := m.IntN(6); {
	case k == 0 || n == 1: // add an argument
		st.Words = slices.Insert(st.Words, min(at, n), m.word())
	case k == 1:
		st.Words = slices.Delete(st.Words, at, at+1)
	case k == 2:
		st.Words = slices.Insert(st.Words, at, st.Words[at])
	case k == 3:
		j := 1 + m.IntN(n-1)
		st.Words[at], st.Words[j] = st.Words[j], st.Words[at]
	case k == 4:
		if s, ok := st.Words[at].Literal(); ok {
			st.Words[at] = scenario.Lit(m.value(s))
		}
	default:
		st.Words[at] = m.word()
	}
}

func (m *mutation) word() scenario.Word {
	if len(m.pool.words) == 0 || m.IntN(8) == 0 {
		return scenario.Lit(m.value("1"))
	}
	return scenario.Lit(m.pool.words[m.IntN(len(m.pool.words))])
}

// numbers are boundary values at which implementations tend to differ.
var numbers = []string{
	"0", "1", "-1", "2", "15", "16", "255", "256", "16383", "16384", "32768", "65535", "65536", "2147483647", "2147483648",
	"4294967295", "4294967296", "9223372036854775807", "9223372036854775808", "-9223372036854775808", "18446744073709551615",
}

// value returns a value near s, or a boundary value.
func (m *mutation) value(s string) string {
	n, err := strconv.ParseInt(s, 10, 64)
	switch {
	case err == nil && m.IntN(2) == 0:
		return strconv.FormatInt(n+[]int64{-1, 1, 2, 1000}[m.IntN(4)], 10)
	case err == nil:
		return numbers[m.IntN(len(numbers))]
	}
	switch m.IntN(6) {
	case 0:
		return ""
	case 1:
		return strings.ToUpper(s)
	case 2:
		return s + s
	case 3:
		return "{" + s + "}" + s
	case 4:
		return s[:len(s)/2]
	default:
		return s + "\x00"
	}
}

func (m *mutation) changePacket(st *scenario.Step) {
	switch k := m.IntN(5); {
	case k == 0 && len(st.Words) > 2: // drop a field
		at := 2 + m.IntN(len(st.Words)-2)
		st.Words = slices.Delete(st.Words, at, at+1)
	case k == 1 && len(m.pool.lines) > 0:
		st.Input = slices.Insert(st.Input, m.IntN(len(st.Input)+1), m.pool.lines[m.IntN(len(m.pool.lines))])
	case k == 2 && len(st.Input) > 0:
		at := m.IntN(len(st.Input))
		st.Input = slices.Delete(st.Input, at, at+1)
	case k == 3 && len(st.Words) > 2:
		at := 2 + m.IntN(len(st.Words)-2)
		if key, v, ok := st.Words[at].KeyValue(); ok {
			if s, lit := v.Literal(); lit {
				st.Words[at] = scenario.Lit(key + "=" + m.value(s))
			}
		}
	case len(m.pool.fields) > 0:
		words, _, err := scenario.ParseWords(m.pool.fields[m.IntN(len(m.pool.fields))])
		if err == nil {
			st.Words = append(st.Words, words...)
		}
	}
}

// capAcknowledgment shortens the timeout of WAIT and WAITAOF. If the mutant has no replica, the reply could otherwise come just as the
// harness gives up on it.
func capAcknowledgment(c *scenario.Case, st *scenario.Step) {
	if what := verb.Describe(c, st); what == "WAIT" || what == "WAITAOF" {
		last := &st.Words[len(st.Words)-1]
		if ms, err := strconv.ParseInt(last.String(), 10, 32); err == nil && ms > caserun.MaxWait.Milliseconds() {
			*last = scenario.Lit(strconv.FormatInt(caserun.MaxWait.Milliseconds(), 10))
		}
	}
}

// orderID gives a puppet an id that sorts below or above any node's random id. When two masters have the same epoch, the master with the lower
// id takes a new epoch (cluster_legacy.c:clusterHandleConfigEpochCollision), and it must be the same master on both sides.
func (m *mutation) orderID(st *scenario.Step) {
	if _, has := st.Option("id"); st.Actor == "puppet" && !has && m.keep == 0 {
		sum := sha256.Sum256(scenario.Format(m.c)) // a random draw here would change the mutants that a seed generates
		prefix := []string{"00000000", "ffffffff"}[sum[0]%2]
		st.Words = append(st.Words, scenario.Lit(fmt.Sprintf("id=%s%x", prefix, sum[16:])))
	}
}

// syncAtOnce lets a real replica get its data within the short waits of a mutant. By default, Redis begins the transfer after five seconds.
func (m *mutation) syncAtOnce(st *scenario.Step) {
	const delay = "repl-diskless-sync-delay"
	_, has := st.Option(delay)
	usesDefaultDelay := st.Actor == "node" && !has
	if usesDefaultDelay && m.keep == 0 && len(caserun.ActorsOf(m.c, "node")) > 1 {
		st.Words = append(st.Words, scenario.Lit(delay+"=0"))
	}
}

func hasNUL(w scenario.Word) bool {
	s, _ := w.Literal()
	return strings.IndexByte(s, 0) >= 0
}

// finish returns the reparsed mutant. It returns nil for an invalid one, such as one with an unknown actor, a duplicate field or an
// excluded command.
func (m *mutation) finish() *scenario.Case {
	m.c.Header.Source = "slotdiff fuzz cases"
	m.c.Header.Deadline = min(m.c.Deadline(), caserun.MaxDeadline)
	for i := range m.steps() {
		st := &m.steps()[i]
		if excluded(m.c, st) {
			return nil
		}
		caserun.CapWaits(st, caserun.MaxWait)
		capAcknowledgment(m.c, st)
		m.orderID(st)
		m.syncAtOnce(st)
	}
	out, err := verb.Validate(m.c)
	if err != nil {
		return nil
	}
	if m.keep > 0 {
		if tail := verb.Read(out)[m.keep:]; len(tail) == 0 ||
			slices.ContainsFunc(tail, func(st *verb.Reading) bool { return !plain(st) }) {
			return nil
		}
	}
	return out
}

// excluded reports whether a step may not appear in a mutant: package varies excludes its command, or the name contains a NUL, which Redis
// looks up nondeterministically (docs/generated/findings.md).
func excluded(c *scenario.Case, st *scenario.Step) bool {
	what := verb.Describe(c, st)
	if what == "" || what[0] < 'A' || what[0] > 'Z' {
		return false
	}
	if strings.Contains(what, "|") {
		return true
	}
	name, names := strings.ToLower(strings.ReplaceAll(what, " ", "|")), strings.Count(what, " ")+1
	if varies.NotSent(varies.Cases, name) != "" || asksForAll(st, what, names) && varies.NotSent(varies.CasesComplete, name) != "" {
		return true
	}
	return slices.ContainsFunc(st.Words[:min(names, len(st.Words))], hasNUL)
}

// asksForAll reports whether a command has no arguments or, for INFO, no "| field" filter. A filter does not count as an argument, because the
// server still sends its complete table.
func asksForAll(st *scenario.Step, what string, names int) bool {
	words, fields := st.Pipe()
	if what == "INFO" {
		return fields == nil
	}
	return len(words) <= names
}

func oneOf[T any](r *rand.Rand, choices ...T) T { return choices[r.IntN(len(choices))] }
