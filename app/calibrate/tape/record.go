package tape

import (
	"encoding/gob"
	"fmt"
	"os"
	"reflect"

	"github.com/slotdiff/slotdiff/node/cluster"
)

// Recorder records one core. It is installed as the core's random source, which is how the patched code finds it.
type Recorder struct {
	random cluster.Random
	judge  cluster.Judge
	enc    *gob.Encoder
	last   string // kind of the last op
}

// Start records the core that is created with cfg in a new file in dir.
func Start(dir string, cfg *cluster.Config) {
	f, err := os.CreateTemp(dir, "*.tape")
	if err != nil {
		panic(err)
	}
	r := &Recorder{random: cfg.Rand, judge: cfg.Judge, enc: gob.NewEncoder(f)}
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
	x := r.random.Uint64()
	r.put("draw", &op{Draw: &x})
	return x
}

// Decide implements cluster.Judge.
func (r *Recorder) Decide(s *cluster.Suspect) cluster.Response {
	v := r.judge.Decide(s)
	r.put("verdict", &op{Verdict: &v})
	return v
}

// Note records a call by its arguments. "turn", "nodes", "info" and "view" stand for calls without any.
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
		panic(fmt.Sprintf("tape: unknown call: %v", reflect.TypeOf(call)))
	}
}

// ask looks up all keys at once, which has no side effects.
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
