package scenario

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/harness/scenario/contract"
	"github.com/slotdiff/slotdiff/internal/suggest"
)

// headerKey is one key of the header: how it is read and written. The order of
// the table is the canonical order of the keys.
type headerKey struct {
	name string
	set  func(p *parser, h *Header, value string, col int)
	get  func(h *Header) string
}

// retiredKey is in cases that earlier releases have stored. It means nothing, and is dropped.
const retiredKey = "since"

var headerKeys = []headerKey{
	{"scenario", setScenario, func(h *Header) string { return h.Scenario }},
	{"contract", setContract, func(h *Header) string { return h.Contract }},
	{"anchors", setAnchors, func(h *Header) string { return strings.Join(h.Anchors, " ") }},
	{"class", setClass, func(h *Header) string { return string(h.Class) }},
	{"reason", setReason, func(h *Header) string { return h.Reason }},
	textKey("source", func(h *Header) *string { return &h.Source }),
	listKey("need", func(h *Header) *[]string { return &h.Needs }),
	listKey("rule", func(h *Header) *[]string { return &h.Rules }),
	{"mixes", setMixes, func(h *Header) string { return formatMixes(h.Mixes) }},
	textKey("omit", func(h *Header) *string { return &h.Omit }),
	{"conf", setConf, formatConf},
	flagKey("links", "both", func(h *Header) *bool { return &h.BothLinks }),
	{"login", setLogin, func(h *Header) string { return strings.Join(h.Login, " ") }},
	flagKey("buffers", "small", func(h *Header) *bool { return &h.SmallBuffers }),
	flagKey("probe", "end", func(h *Header) *bool { return &h.ProbeAtEnd }),
	{"compare", setCompare, formatCompare},
	{"reference", setReference, func(h *Header) string { return h.Reference }},
	{"redis-bug", setRedisBug, func(h *Header) string { return h.RedisBug.String() }},
	textKey("recorded", func(h *Header) *string { return &h.Recorded }),
	{"deadline", setDeadline, func(h *Header) string {
		if h.Deadline == 0 {
			return ""
		}
		return formatDuration(h.Deadline)
	}},
}

func setConf(p *parser, h *Header, v string, col int) {
	switch v {
	case "native":
		h.NativeConf = true
	case "none":
		h.NoConf = true
	default:
		p.fail(col, "write conf: native or conf: none, or leave the key out", "bad conf %q", v)
	}
}

func formatConf(h *Header) string {
	switch {
	case h.NativeConf:
		return "native"
	case h.NoConf:
		return "none"
	}
	return ""
}

func setLogin(p *parser, h *Header, v string, col int) {
	if h.Login = strings.Fields(v); len(h.Login) != 2 {
		p.fail(col, "write a user and a password, as in login: default secret", "bad login %q", v)
	}
}

// textKey is a key whose value is free text.
func textKey(name string, field func(*Header) *string) headerKey {
	return headerKey{name, func(_ *parser, h *Header, v string, _ int) { *field(h) = v }, func(h *Header) string { return *field(h) }}
}

// flagKey is a key that has only one value.
func flagKey(name, value string, field func(*Header) *bool) headerKey {
	set := func(p *parser, h *Header, v string, col int) {
		if *field(h) = v == value; v != value {
			p.fail(col, "write "+name+": "+value+", or leave the key out", "bad %s %q", name, v)
		}
	}
	return headerKey{name, set, func(h *Header) string {
		if *field(h) {
			return value
		}
		return ""
	}}
}

// listKey is a key that lists condition-like names, each once. The key is the plural of what.
func listKey(what string, field func(*Header) *[]string) headerKey {
	set := func(p *parser, h *Header, v string, col int) {
		for n := range strings.FieldsSeq(v) {
			switch {
			case !isCondName(n):
				p.fail(col, "", "bad %s %q", what, n)
			case slices.Contains(*field(h), n):
				p.fail(col, "", "%s %s is listed twice", what, n)
			default:
				*field(h) = append(*field(h), n)
			}
		}
	}
	return headerKey{what + "s", set, func(h *Header) string { return strings.Join(*field(h), " ") }}
}

// HeaderKeys returns the keys of a header in canonical order.
func HeaderKeys() []string {
	out := make([]string, len(headerKeys))
	for i, k := range headerKeys {
		out[i] = k.name
	}
	return out
}

// headerLine matches the start of a "key: value" line. No step starts like that.
var headerLine = regexp.MustCompile(`^\s*[\w-]+\s*:`)

// header reads the key: value lines up to the blank line that ends them. Every key is optional.
func (p *parser) header() {
	seen := map[string]int{} // key -> line
	for ; p.more() && p.cur() != ""; p.at++ {
		line := p.cur()
		key, rest, ok := strings.Cut(line, ":")
		if !ok || strings.ContainsAny(key, " \t") {
			p.fail(1, "the header ends with a blank line", "not a \"key: value\" line")
			continue
		}
		value := strings.TrimLeft(rest, " \t")
		col := len(line) - len(value) + 1
		i := slices.IndexFunc(headerKeys, func(k headerKey) bool { return k.name == key })
		switch {
		case key == retiredKey:
		case i < 0:
			hint := cmp.Or(suggest.DidYouMean(key, HeaderKeys()), "keys: "+strings.Join(HeaderKeys(), " "))
			p.fail(1, hint, "unknown header key %q", key)
		case seen[key] > 0:
			p.fail(1, "", "header key %q is already set on line %d", key, seen[key])
		case value == "":
			p.fail(1, "leave the key out if it has no value", "header key %q has no value", key)
			seen[key] = p.at + 1
		default:
			seen[key] = p.at + 1
			headerKeys[i].set(p, &p.c.Header, value, col)
		}
	}
	p.checkContract(seen)
}

// checkContract verifies that scenario, row and reason are consistent.
func (p *parser) checkContract(seen map[string]int) {
	h := &p.c.Header
	s, ok := contract.ScenarioByID(h.Scenario)
	if h.Reason != "" && h.Reason != contract.ReasonGeneral && !slices.Contains(contract.Reasons(), h.Reason) {
		hint := suggest.DidYouMean(h.Reason, contract.Reasons())
		if ok {
			hint = "reason: " + s.Reason
		}
		p.failAt(seen["reason"], p.reasonCol, hint, "unknown reason code %q", h.Reason)
		h.Reason = s.Reason
	}
	if !ok {
		return
	}
	switch {
	case seen["contract"] == 0:
		h.Contract = s.Row
	case s.Row != h.Contract && h.Contract != "":
		hint := "leave contract out"
		if s.Row != "" {
			hint = "contract: " + s.Row
		}
		p.failAt(seen["contract"], 0, hint, "scenario %s does not belong to row %s", h.Scenario, h.Contract)
	}
	if h.Reason == "" || h.Reason == s.Reason || h.Reason == contract.ReasonGeneral ||
		s.Row == "B12" && h.Reason == contract.ReasonBudgetExhausted {
		return
	}
	p.failAt(seen["reason"], 0, "reason: "+s.Reason, "reason %q does not belong to scenario %s", h.Reason, h.Scenario)
}

func setScenario(p *parser, h *Header, v string, col int) {
	s, ok := contract.ScenarioByID(v)
	if !ok || v != contract.Full(s.ID) {
		p.fail(col, suggest.DidYouMean(v, scenarioIDs()), "unknown scenario %q", v)
		return
	}
	h.Scenario = v
}

func scenarioIDs() []string {
	var ids []string
	for _, s := range contract.Scenarios() {
		ids = append(ids, contract.Full(s.ID))
	}
	return ids
}

func setContract(p *parser, h *Header, v string, col int) {
	if r, ok := contract.RowByID(v); !ok || v != r.ID {
		p.fail(col, "rows: B01 to B12", "unknown contract row %q", v)
		return
	}
	h.Contract = v
}

func setAnchors(p *parser, h *Header, v string, col int) {
	for id := range strings.FieldsSeq(v) {
		switch a, ok := contract.AnchorByID(id); {
		case !ok || a.ID != id:
			p.fail(col, "anchors: A01 to A30, separated by blanks", "unknown anchor %q", id)
		case slices.Contains(h.Anchors, id):
			p.fail(col, "", "anchor %s is listed twice", id)
		default:
			h.Anchors = append(h.Anchors, id)
		}
	}
}

func setClass(p *parser, h *Header, v string, col int) {
	if h.Class = contract.Class(v); !h.Class.Valid() {
		p.fail(col, "classes: normal edge adversarial", "unknown class %q", v)
	}
}

// setReason does not validate; checkContract does, because it knows the scenario.
func setReason(p *parser, h *Header, v string, col int) { h.Reason, p.reasonCol = v, col }

func setCompare(p *parser, h *Header, v string, col int) {
	h.TargetOnly, h.OwnAnswers = v == "none", v == "recording"
	if !h.TargetOnly && !h.OwnAnswers {
		p.fail(col, "write compare: none or compare: recording, or leave the key out", "bad compare %q", v)
	}
}

func formatCompare(h *Header) string {
	switch {
	case h.TargetOnly:
		return "none"
	case h.OwnAnswers:
		return "recording"
	}
	return ""
}

var referenceName = regexp.MustCompile(`^[a-z][a-z0-9_]*(-\d+(\.\d+)*)?$`)

func setReference(p *parser, h *Header, v string, col int) {
	h.Reference = v
	if !referenceName.MatchString(v) {
		p.fail(col, "write a product, or a product and its lowest version: valkey-9", "bad reference %q", v)
	}
}

// RedisBug names an entry of fixtures/bugs.yaml.
type RedisBug struct {
	Name    string
	Effect  string // "crash", "hang" or "corrupt"
	Version string // of Redis
}

// String is the value of the header key. It is empty for the zero value.
func (b RedisBug) String() string {
	return strings.TrimSpace(b.Name + " " + b.Effect + " " + b.Version)
}

func setRedisBug(p *parser, h *Header, v string, col int) {
	f := strings.Fields(v)
	if len(f) != 3 || !slices.Contains([]string{"crash", "hang", "corrupt"}, f[1]) {
		p.fail(col, "write NAME crash|hang|corrupt VERSION", "bad redis-bug %q", v)
		return
	}
	h.RedisBug = RedisBug{Name: f[0], Effect: f[1], Version: f[2]}
}

func setDeadline(p *parser, h *Header, v string, col int) {
	d, err := time.ParseDuration(v)
	if err != nil || d <= 0 {
		p.fail(col, "a duration like 30s or 1m30s", "bad deadline %q", v)
		return
	}
	h.Deadline = d
}

// formatDuration writes a duration without the zero units that String adds: 1m, not 1m0s.
func formatDuration(d time.Duration) string {
	s := d.String()
	if strings.HasSuffix(s, "m0s") {
		s = strings.TrimSuffix(s, "0s")
	}
	if strings.HasSuffix(s, "h0m") {
		s = strings.TrimSuffix(s, "0m")
	}
	return s
}
