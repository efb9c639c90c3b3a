package verb

import (
	"fmt"
	"time"

	"github.com/slotdiff/slotdiff/harness/peer/relay"
	"github.com/slotdiff/slotdiff/harness/scenario"
)

// AnnounceBusPort is the redis.conf directive that makes a node's peers connect to its relay, the proxy that cuts or
// delays its bus links.
const AnnounceBusPort = "cluster-announce-bus-port"

// Relayed returns the nodes that need a relay (a proxy) in front of their bus port: those whose links a case cuts,
// heals or delays in any step.
func Relayed(steps []*Reading) map[string]bool {
	out := map[string]bool{}
	for _, st := range steps {
		if p, ok := st.Op.(*Partition); ok {
			for _, name := range p.names() {
				out[name] = true
			}
		}
	}
	return out
}

// These are the keywords of the steps that parse to a [Partition].
const (
	Cut   = "cut"
	Heal  = "heal"
	Delay = "delay"
)

// Partition is a parsed "cut", "heal" or "delay" step, which changes how bus packets travel between the node From and
// the nodes To.
type Partition struct {
	From string
	To   []string
	// Both is false for way=out, which affects only what From sends.
	Both bool
	How  relay.How
	By   time.Duration // the delay; 0 if by= is absent
}

func (*Partition) isOp() {}

// partition parses the arguments of cut, heal and delay.
func (r *reader) partition() *Partition {
	p := &Partition{Both: true, How: relay.Silence}
	var names []string
	for _, w := range r.words {
		text, literal := w.Literal()
		switch key, value, isOption := w.KeyValue(); {
		case !literal:
			r.fail("%s is not the name of a node", w)
		case !isOption:
			names = append(names, text)
		case key == "by": // a step may repeat by=; the last one counts
			r.opts = map[string]scenario.Word{key: value}
			p.By = r.duration(key)
		case text == "way=out":
			p.Both = false
		case text == "how=reset":
			p.How = relay.Reset
		case text != "way=both" && text != "how=silent":
			r.fail("option %s is not one of way=both way=out how=silent how=reset by=D", text)
		}
	}
	if len(names) < 2 {
		r.fail("want at least two nodes")
		return p
	}
	p.From, p.To = names[0], names[1:]
	return p
}

// Each calls do for each direction that the step affects: from p.From to each node of p.To, and also back if p.Both is
// set.
func (p *Partition) Each(do func(from, to string) error) error {
	for _, to := range p.To {
		err := do(p.From, to)
		if err == nil && p.Both {
			err = do(to, p.From)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (p *Partition) names() []string { return append([]string{p.From}, p.To...) }

func (p *Partition) check(r *dryRun, _ string) error {
	for _, name := range p.names() {
		if r.puppets[name] != nil {
			return fmt.Errorf("%s is a puppet, but cut, heal and delay work only between nodes; use close or set auto=off instead",
				name)
		}
	}
	return nil
}

var verbCut = &Verb{
	Name: Cut, Where: OnLine,
	Usage: "cut NODE NODE ... [way=both|out] [how=silent|reset]",
	Doc: "Cuts the first node's bus off from each of the others. Nothing arrives and connections stay open, as on a broken network; " +
		"once healed, TCP delivers what was sent in between. With `how=reset` the links are reset, and so is every new one at its " +
		"first packet. With `way=out` only packets from the first node are cut. Client connections and replication are never cut. A " +
		"node that any step of the case cuts, delays or heals has a relay in front of its bus port from the start; `$a.cport` is the " +
		"relay's port, which the node announces.",
	read: func(r *reader) Op { return r.partition() }, fixed: -1,
}

var verbHeal = &Verb{
	Name: Heal, Where: OnLine,
	Usage: "heal NODE NODE ... [way=both|out]",
	Doc:   "Ends every cut and delay between the first node and each of the others. Delayed packets arrive at once.",
	read:  func(r *reader) Op { return r.partition() }, fixed: -1,
}

var verbDelay = &Verb{
	Name: Delay, Where: OnLine,
	Usage: "delay NODE NODE ... by=D [way=both|out]",
	Doc:   "Delays every bus packet between the first node and each of the others by D and keeps their order.",
	read: func(r *reader) Op {
		p := r.partition()
		if p.By == 0 {
			r.fail("by= is missing, e.g. by=500ms")
		}
		return p
	},
	fixed: -1,
}
