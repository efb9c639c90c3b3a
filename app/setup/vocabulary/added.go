package vocabulary

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/harness/cause/addition"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// withFields are the requests whose replies name the same fields on every new node of a build.
var withFields = []string{"INFO", "CLUSTER INFO", "CLUSTER SHARDS", "CLIENT INFO", "HELLO", "MEMORY STATS", "ACL GETUSER default"}

// Added starts a node of each build, and returns the commands, directives and reply fields that only the target has. If either build does not answer a
// request, such as CONFIG GET *, that request contributes no names: otherwise all of the target's would look new.
func Added(ctx context.Context, reference, target oracle.Driver) (added addition.Names) {
	requests := append([]string{"COMMAND", "CONFIG GET *"}, withFields...)
	old, now := repliesTo(ctx, reference, requests), repliesTo(ctx, target, requests)
	gained := func(request string, collect func(set, resp.Value)) []string {
		theirs, ours := set{}, set{}
		collect(theirs, old[request])
		collect(ours, now[request])
		return slices.DeleteFunc(slices.Sorted(maps.Keys(ours)), func(name string) bool { return theirs[name] || len(theirs) == 0 })
	}
	added.Commands = gained(requests[0], func(names set, v resp.Value) { addCommands(names, v.Elems) })
	added.Directives = gained(requests[1], func(names set, v resp.Value) { addKeys(names, v.Elems) })
	for _, request := range withFields {
		added.Fields = append(added.Fields, gained(request, addFields)...)
	}
	return added
}

// repliesTo starts a node, sends each request on a new connection, and returns the replies by request, without the error replies. It stops at the first
// request that gets no reply.
func repliesTo(ctx context.Context, d oracle.Driver, requests []string) map[string]resp.Value {
	ctx = register.Probing(ctx, "the probe of fields", func(ctx context.Context, d oracle.Driver) { repliesTo(ctx, d, requests) })
	n, err := feature.Start(ctx, d, oracle.NodeSpec{Name: "probe", Shared: true})
	if err != nil {
		return nil // the cases will report that the server does not start
	}
	defer func() { _ = n.Stop() }() // the driver's Close reports a node that is left over
	replies := map[string]resp.Value{}
	for _, request := range requests {
		conn, err := client.Dial(ctx, n.Addr(), 5*time.Second)
		if err != nil {
			break
		}
		reply, err := conn.Do(strings.Fields(request)...)
		conn.Close()
		if err != nil {
			break
		} else if !reply.IsError() {
			replies[request] = reply
		}
	}
	return replies
}

var fieldInText = lazyre.New(`(?:^|\s)([\w.-]+)[:=]`)

// addFields adds the field names of a reply to names. A reply has them in text, as name:value (INFO) or name=value (CLIENT INFO), or in arrays of
// alternating names and values, nested to any depth (MEMORY STATS).
func addFields(names set, v resp.Value) {
	for _, m := range fieldInText.FindAllStringSubmatch(string(v.Str), -1) {
		names[m[1]] = true
	}
	for i, e := range v.Elems {
		if e.Elems != nil {
			addFields(names, e)
		} else if i%2 == 0 {
			names[string(e.Str)] = true
		}
	}
}
