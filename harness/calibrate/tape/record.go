package tape

import (
	"encoding/gob"
	"fmt"
	"os"
	"reflect"

	"github.com/slotdiff/slotdiff/node/cluster"
)

// Recorder writes down one core. It is the core's source of chance, which is how the core finds it.
type Recorder struct {
	chance cluster.Random
	judge  cluster.Judge
	enc    *gob.Encoder
	last   string // kind of the last op
}

// Start has the core that is made with cfg written to a new file in dir.
func Start(dir string, cfg *cluster.Config) {
	f, err := os.CreateTemp(dir, "*.tape")
	if err != nil {
		panic(err)
	}
	r := &Recorder{chance: cfg.Rand, judge: cfg.Judge, enc: gob.NewEncoder(f)}
	r.put("new", &op{New: &start{Now: cfg.Now, Saved: cfg.Saved, Settings: cfg.Settings, Judged: cfg.Judge != nil}})
	cfg.Rand = r
	if cfg.Judge != nil {
		cfg.Judge = r
	}
}

func (r *Recorder) put(kind string, o *op) {
	r.last = kind
	if err := r.enc.Encode(o); err != nil {
		panic(err)
	}
}

// Uint64 implements cluster.Random.
func (r *Recorder) Uint64() uint64 {
	x := r.chance.Uint64()
	r.put("draw", &op{Draw: &x})
	return x
}

// Decide implements cluster.Judge.
func (r *Recorder) Decide(s *cluster.Suspect) cluster.Response {
	v := r.judge.Decide(s)
	r.put("verdict", &op{Verdict: &v})
	return v
}

// Note writes down a call by its arguments. "turn", "nodes", "info" and "view" stand for calls without any.
func (r *Recorder) Note(call any, now cluster.Time) {
	switch call := call.(type) {
	case cluster.Recv:
		r.put("step", &op{Recv: &call, At: now})
	case cluster.Event:
		r.put("step", &op{Event: text(call), At: now})
	case cluster.Request:
		r.put("do", &op{Do: text(cluster.Admin{Request: call}), At: now})
	case *cluster.Query:
		r.put("route", &op{Route: r.ask(call)})
	case *cluster.BlockedQuery:
		r.put("blocked", &op{Blocked: call})
	case bool:
		r.put("remember", &op{Remember: &call})
	case string:
		switch call {
		case r.last: // a repeat shows nothing new
		case "turn":
			r.put(call, &op{Turn: true})
		default:
			r.put(call, &op{Look: call})
		}
	default:
		panic(fmt.Sprintf("tape: no call: %v", reflect.TypeOf(call)))
	}
}

// ask asks at once which keys are there: that changes nothing.
func (r *Recorder) ask(q *cluster.Query) *query {
	out := &query{Query: *q}
	out.Present = nil
	if q.Present != nil {
		out.There = map[string]bool{}
		for _, k := range q.Keys {
			out.There[string(k)] = q.Present(k)
		}
	}
	return out
}

func text(ev cluster.Event) string {
	return string(cluster.AppendTrace(nil, 0, []cluster.Step{{Event: ev}}))
}
