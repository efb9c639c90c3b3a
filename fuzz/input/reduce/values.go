package reduce

import (
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/slot"
)

// rounds is how often values are simplified. Each round roughly halves them.
const rounds = 3

// values simplifies numbers and strings, replacing all occurrences of a value at once.
func (r *reducer) values() {
	for range rounds {
		before := r.best
		values := slices.DeleteFunc(vocabulary(before), func(v string) bool { return simpler(v) == v })
		r.replace(values, func(_ int, v string) string { return simpler(v) })
		if r.best == before || r.ctx.Err() != nil {
			return
		}
	}
}

// vocabulary lists the distinct literal arguments of commands and values of packet fields, except slot sets and timeouts.
func vocabulary(c *scenario.Case) []string {
	var out []string
	visit(c, func(v string) (string, bool) {
		if !slices.Contains(out, v) {
			out = append(out, v)
		}
		return v, false
	})
	return out
}

// replace replaces as many of the values as the failure allows, each everywhere and with the result of with.
func (r *reducer) replace(values []string, with func(i int, v string) string) {
	base := r.best
	r.minimize(len(values), never, func(keep []bool) *scenario.Case {
		to := map[string]string{}
		for i, v := range values {
			if !keep[i] {
				to[v] = with(i, v)
			}
		}
		out := base.Clone()
		visit(out, func(v string) (string, bool) {
			s, ok := to[v]
			return s, ok
		})
		return out
	})
}

// visit calls f for every value. f may replace it.
func visit(c *scenario.Case, f func(string) (string, bool)) {
	for _, r := range verb.Read(c) {
		st := r.Step
		if r.Verb == nil || r.Verb.Where == verb.OnLine && r.Verb.Name != "puppet" {
			continue
		}
		fields := r.Verb.Where != verb.OnNode
		for i := r.Fixed(); i < len(st.Words); i++ {
			visitWord(&st.Words[i], fields, f)
		}
		if fields {
			continue // lines of packets: see lines
		}
		for i, l := range st.Input {
			words, _, err := scenario.ParseWords(l)
			if err != nil || len(words) == 0 {
				continue
			}
			for j := 1; j < len(words); j++ {
				visitWord(&words[j], false, f)
			}
			st.Input[i] = joinWords(words)
		}
	}
}

func joinWords(words []scenario.Word) string {
	var out []string
	for _, w := range words {
		out = append(out, w.String())
	}
	return strings.Join(out, " ")
}

func visitWord(w *scenario.Word, field bool, f func(string) (string, bool)) {
	prefix, value := "", *w
	if field {
		key, v, ok := w.KeyValue()
		if !ok || slices.Contains([]string{"slots", "within", "link", "role", "auto"}, key) {
			return
		}
		prefix, value = key+"=", v
	}
	if v, ok := value.Literal(); ok {
		if s, changed := f(v); changed {
			*w = scenario.Lit(prefix + s)
		}
	}
}

// simpler returns the next simpler value, or v if there is none.
func simpler(v string) string {
	if n, err := strconv.ParseUint(v, 10, 64); err == nil && v == strconv.FormatUint(n, 10) {
		switch {
		case n <= 1:
			return v
		case n <= 16:
			return strconv.FormatUint(n-1, 10)
		case n > 1<<32:
			return strconv.FormatUint(n>>32, 10)
		}
		return strconv.FormatUint(n/2, 10)
	}
	if len(v) > 8 {
		return v[:len(v)/4*2] // an even length, for hexadecimal digits
	}
	return v
}

// slots shortens the slot sets of packets and puppets.
func (r *reducer) slots() {
	for i := range r.best.StepList() {
		for j := range r.best.StepList()[i].Words {
			r.slotWord(place{i, j})
		}
	}
}

func (r *reducer) slotWord(p place) {
	for r.ctx.Err() == nil {
		all := r.best.StepList()
		if p.step >= len(all) || p.at >= len(all[p.step].Words) {
			return
		}
		key, value, ok := all[p.step].Words[p.at].KeyValue()
		text, lit := value.Literal()
		if !ok || !lit || key != "slots" {
			return
		}
		var candidates []candidate
		for _, s := range smallerSets(text) {
			candidates = append(candidates, candidate{build: func() *scenario.Case {
				out := r.best.Clone()
				out.StepList()[p.step].Words[p.at] = scenario.Lit("slots=" + s)
				return out
			}})
		}
		if !r.accept(candidates...) {
			return
		}
	}
}

// smallerSets lists subsets of a slot set such as "5,100-200", smallest first.
func smallerSets(text string) []string {
	ranges := strings.Split(text, ",")
	if len(ranges) > 1 {
		half := len(ranges) / 2
		return []string{strings.Join(ranges[:half], ","), strings.Join(ranges[half:], ",")}
	}
	lo, hi, ok := strings.Cut(text, "-")
	a, err1 := strconv.Atoi(lo)
	b, err2 := strconv.Atoi(hi)
	malformed := !ok || err1 != nil || err2 != nil
	if malformed || a >= b {
		return nil
	}
	mid := (a + b) / 2
	return []string{lo, hi, lo + "-" + strconv.Itoa(mid), strconv.Itoa(mid+1) + "-" + hi}
}

// rename gives keys and values short names: k1, k2 ..., or where the slot matters the shortest name of the same slot.
func (r *reducer) rename() {
	var long []string
	for _, v := range vocabulary(r.best) {
		if _, err := strconv.ParseFloat(v, 64); err != nil && len(v) > 2 && !isOption(v) {
			long = append(long, v)
		}
	}
	r.replace(long, func(i int, _ string) string { return "k" + strconv.Itoa(i+1) })
	r.replace(long, func(_ int, v string) string { return sameSlot(v) })
}

// isOption reports whether a word looks like a keyword of a command.
func isOption(v string) bool { return strings.ToUpper(v) == v && strings.ToLower(v) != v }

// sameSlot returns a shorter key in the same slot, or key.
func sameSlot(key string) string {
	want := slot.Of([]byte(key))
	const letters = "abcdefghijklmnopqrstuvwxyz"
	name := make([]byte, 3)
	for i := range len(letters) * len(letters) * len(letters) {
		name[0], name[1], name[2] = letters[i/676], letters[i/26%26], letters[i%26]
		if slot.Of(name) == want && len(name) < len(key) {
			return string(name)
		}
	}
	return key
}
