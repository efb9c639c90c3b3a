package evidence

import "slices"

// This file places the hits that an experiment has shown to be effects of an earlier step; see [verdict.Cause].

// origins maps the index of each such hit to that of the first hit of that step.
func origins(hits Hits) map[int]int {
	type step struct {
		in   *CaseEntry
		line int
	}
	first, out := map[step]int{}, map[int]int{}
	for i, h := range slices.Backward(hits) {
		if h.Origin == 0 {
			first[step{h.In, h.Line}] = i
		}
	}
	for i, h := range hits {
		if at, found := first[step{h.In, h.Origin}]; found && h.Origin != 0 {
			out[i] = at
		}
	}
	for i, h := range hits {
		if h.EffectOf == "" {
			continue
		}
		if at := slices.IndexFunc(hits, func(o Hit) bool { return o.Cause == h.EffectOf }); at >= 0 {
			out[i] = at
			if root, follows := out[at]; follows {
				out[i] = root
			}
		}
	}
	return out
}

// followOrigins moves the effects to the end. Each joins an entry that has one of its marks, or else that of its origin. Only an effect
// on the cluster's state joins the two: the answer to a data command may well have changed by itself too.
func followOrigins(hits Hits, marks [][]string) (ordered Hits, out [][]string) {
	origin, taken := origins(hits), map[string]bool{}
	for i, h := range hits {
		if _, follows := origin[i]; !follows {
			ordered, out = append(ordered, h), append(out, marks[i])
			for _, mark := range marks[i] {
				taken[mark] = true
			}
		}
	}
	for i, h := range hits {
		from, follows := origin[i]
		if !follows {
			continue
		}
		own := []string{marks[from][0]}
		switch at := slices.IndexFunc(marks[i], func(m string) bool { return taken[m] }); {
		case at < 0:
			h.Later = true
		case h.key().OfState():
			own = append(own, marks[i][at])
		default:
			own[0] = marks[i][at]
		}
		ordered, out = append(ordered, h), append(out, own)
	}
	return ordered, out
}
