package contracttest

import (
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/app/lever/inprocess"
	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/command"
)

// world is the bundled node of a trial.
type world struct {
	*inprocess.Node
	x *trial
}

// open starts a node in a random cluster.
func (x *trial) open(p *inprocess.Plan) *world {
	x.fuzz.Fuzz(p)
	return x.start(p.Conf(), p.Directives())
}

func (x *trial) start(conf, directives string) *world {
	x.given("%s\n%s", strings.TrimSpace(directives), conf)
	n, err := inprocess.New(inprocess.Options{Conf: conf, Directives: directives, Rand: x, Judge: x.mode.policy(nil)})
	x.no(err)
	return &world{n, x}
}

// do runs a command, and notes it with its reply.
func (w *world) do(c *command.Client, words ...string) string {
	reply := w.Do(c, words...)
	w.x.given("%q", words)
	w.x.got("%q", reply)
	return reply
}

// request is an administrative command that the core may refuse.
func (w *world) request(r cluster.Request) cluster.Answer {
	w.x.given("%T %+v", r, r)
	a := w.Request(r)
	w.x.got("%+v", a)
	return a
}

// key is one of a few keys of a group of the palette.
func (x *trial) key(group int) string { return inprocess.Key(group, x.IntN(3)) }

func itoa(i int) string { return strconv.Itoa(i) }
