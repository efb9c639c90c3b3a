package vocabulary

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/calls"
	"github.com/slotdiff/slotdiff/harness/client"
	"github.com/slotdiff/slotdiff/internal/base/lazyre"
	"github.com/slotdiff/slotdiff/internal/base/slowdown"
	"github.com/slotdiff/slotdiff/internal/harness/matrix"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// This file finds out what no table lists, from a server that is discarded afterwards.

// session sends commands on a new connection. A reply that does not come is zero, and so are all after it.
type session func(commands ...[]string) []resp.Value

// maxSilences is how often a server may leave a session without a reply. It is then asked no more.
const maxSilences = 3

func sessionOf(ctx context.Context, n oracle.Node) session {
	silences := 0
	return func(commands ...[]string) []resp.Value {
		replies := make([]resp.Value, len(commands))
		if silences == maxSilences {
			return replies
		}
		conn, err := client.Dial(ctx, n.Addr(), slowdown.Limit(ctx, 5*time.Second))
		if err == nil {
			defer conn.Close()
		}
		for i := 0; err == nil && i < len(commands); i++ {
			replies[i], err = conn.Do(commands[i]...)
		}
		if client.IsTimeout(err) {
			silences++
		}
		return replies
	}
}

var bullet = lazyre.New(`^\s+\* ([A-Z][A-Z-]+)$`)

// hintsOf returns the words that HELP lists below each subcommand.
func hintsOf(do session, catalog calls.Catalog) map[string][]string {
	hints := map[string][]string{}
	for _, command := range catalog.Names() {
		container, isHelp := strings.CutSuffix(catalog.Info(command).Name, "|help")
		if !isHelp {
			continue
		}
		name := ""
		for _, line := range texts(do([]string{container, "HELP"})[0]) {
			if m := bullet.FindStringSubmatch(line); m != nil {
				hints[name] = append(hints[name], m[1])
			} else if first, _, _ := strings.Cut(line, " "); first != "" {
				name = container + "|" + strings.ToLower(first)
			}
		}
	}
	return hints
}

var (
	// plainCall matches the calls that the name of a column can hold.
	plainCall = lazyre.New(`^[\w .-]+$`)
	// traffic matches the fields of CLIENT INFO that any command changes.
	traffic = lazyre.New(`^(age|idle|cmd|events|rb[sp]|o[bl]l|(tot|qbuf|argv|avg|read|io)[\w-]*|[\w-]*mem)=`)
)

// modesOf returns a call for each state into which one command can bring a connection, as CLIENT INFO shows it.
func modesOf(do session, t tables) (modes []string) {
	info, seen := []string{"CLIENT", "INFO"}, map[string]bool{"": true}
	for _, name := range t.catalog.Names() {
		c := t.catalog.Info(name)
		if len(c.KeySpecs) > 0 {
			continue
		}
		kind, r, _ := t.catalog.PairRows(name, t.hints[c.Name])
		if kind != calls.KindKeyless || !r.Has(matrix.Alone) || r.Name == "RESET" || r.Name == "HELLO" {
			continue
		}
		for _, call := range r.Calls[:r.Options] {
			if strings.HasSuffix(r.Name, "SUBSCRIBE") {
				call = call[:min(2, len(call))] // each channel has a reply
			}
			if !plainCall.MatchString(strings.Join(call, " ")) {
				continue
			}
			replies := do([]string{"HELLO", "3"}, info, call, info)
			before := strings.Fields(string(replies[1].Str))
			changed := slices.DeleteFunc(strings.Fields(string(replies[3].Str)), func(field string) bool {
				return !strings.Contains(field, "=") || slices.Contains(before, field) || traffic.MatchString(field)
			})
			if state := strings.Join(changed, " "); !seen[state] {
				seen[state], modes = true, append(modes, strings.Join(call, " "))
			}
		}
	}
	return modes
}
