package counts

import (
	"cmp"
	"slices"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

// Builds has the [Idle] readings of the reference and the target. What a case adds is counted from there.
type Builds [2]Reading

// Gap is a number of a node as two builds show it.
type Gap struct {
	Node, Name string
	Want, Got  int64
}

func (g Gap) size() float64 {
	return max(float64(g.Got)-float64(g.Want), float64(g.Want)-float64(g.Got))
}

// larger is 0 if the reference has the larger number, and 1 if the target has.
func (g Gap) larger() int { return max(0, cmp.Compare(g.Got, g.Want)) }

// leastMeasure is the smallest measurement that a faster build does not round to zero.
const leastMeasure = 10

// outcome compares a number of the two builds.
func (b Builds) outcome(g Gap) outcome.Outcome {
	idleWant, inReference := b[0][g.Name]
	idleGot, inTarget := b[1][g.Name]
	added := Gap{Want: g.Want - idleWant, Got: g.Got - idleGot}
	size, most := min(g.size(), added.size()), max(g.Want, g.Got) // a case may reset or set a number, and then the start does not matter
	switch k := kindOf(g.Name); {
	case g.Want == g.Got || size == 0 && k != measure:
		return outcome.Equal
	case inReference != inTarget: // the replies show a field that is new or gone
		return outcome.Unavailable
	case ofChildren(g.Name) && inheritsChildren(b[g.larger()]):
		return outcome.Masked
	case k == measure && (min(g.Want, g.Got) != 0 || most < leastMeasure), k == volume && 8*size <= float64(most):
		return outcome.Masked
	}
	return outcome.Different
}

// childTimes are the processor times of the children that a process has waited for. They survive exec, so a server inherits the times of a wrapper
// script or of an image's entry point.
var childTimes = []string{"used_cpu_user_children", "used_cpu_sys_children"}

func ofChildren(name string) bool { return slices.Contains(childTimes, name) }

// inheritsChildren reports whether a node had such a time before it did anything. The kernel divides a short time between the two by chance.
func inheritsChildren(idle Reading) bool {
	return slices.ContainsFunc(childTimes, func(name string) bool { return idle[name] != 0 })
}

// Differs compares a number of two nodes that have had the same input since their start.
func Differs(g Gap) bool { return kindOf(g.Name) != label && Builds{}.outcome(g) == outcome.Different }

// readings returns those of a node on both sides. ok is false if one is missing.
func readings(res *verdict.Result, node string) (want, got Reading, ok bool) {
	want, got = nodesOf(res, verdict.Oracle)[node], nodesOf(res, verdict.Target)[node]
	return want, got, want != nil && got != nil
}

func nodesOf(res *verdict.Result, side verdict.Source) map[string]Reading {
	if s := res.Sides[side]; s != nil {
		return s.Counts
	}
	return nil
}

// Again returns a number as another run shows it, and whether the builds differ in it. read is false if the run did not get to it.
func (b Builds) Again(g Gap, res *verdict.Result) (_ Gap, differs, read bool) {
	want, got, read := readings(res, g.Node)
	g.Want, g.Got = want[g.Name], got[g.Name]
	return g, read && b.outcome(g) == outcome.Different, read
}

// moved lists the numbers of a run that are not zero on both sides, in order. unread counts the nodes without a reading.
func moved(res *verdict.Result) (out []Gap, unread int) {
	if len(res.Sides) == 2 && nodesOf(res, verdict.Oracle) == nil { // the case has ended early
		return nil, 1
	}
	for node := range nodesOf(res, verdict.Oracle) {
		want, got, ok := readings(res, node)
		if !ok {
			unread++
			continue
		}
		for name, n := range want {
			if n != 0 {
				out = append(out, Gap{node, name, n, got[name]})
			}
		}
		for name, n := range got {
			if n != 0 && want[name] == 0 {
				out = append(out, Gap{node, name, 0, n})
			}
		}
	}
	slices.SortFunc(out, func(a, b Gap) int { return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Node, b.Node)) })
	return out, unread
}
