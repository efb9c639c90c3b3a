package vocabulary

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/harness/step/matrix"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// This file finds out by trial what COMMAND and CONFIG GET do not list. The trials run on a node that is discarded afterwards.

// session sends commands on a new connection, and returns one reply for each. If a command gets no reply, its reply and all later ones are the zero Value.
type session func(commands ...[]string) []resp.Value

// maxSilences is how many sessions may time out on one server. After that, a session sends nothing and returns zero replies at once.
const maxSilences = 3

func sessionOf(ctx context.Context, n oracle.Node) session {
	silences := 0
	return func(commands ...[]string) []resp.Value {
		replies := make([]resp.Value, len(commands))
		if silences == maxSilences {
			return replies
		}
		conn, err := client.Dial(ctx, n.Addr(), 5*time.Second)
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

// hintsOf returns the keywords that a HELP reply lists as bullets below each subcommand: the lines with only a star and one word in capitals. The keys
// are the names of the subcommands, such as "client|kill".
func hintsOf(do session, catalog *cmdgen.Catalog) map[string][]string {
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
	// plainCall matches the calls that have no special characters, so that they can be part of the name of a sheet's column.
	plainCall = lazyre.New(`^[\w .-]+$`)
	// traffic matches the fields of CLIENT INFO that any command changes.
	traffic = lazyre.New(`^(age|idle|cmd|events|rb[sp]|o[bl]l|(tot|qbuf|argv|avg|read|io)[\w-]*|[\w-]*mem)=`)
)

// modesOf returns one call for each mode of a connection, such as "CLIENT NO-EVICT ON". A mode is a state that a single command without keys sets, and
// that CLIENT INFO shows. If several calls change CLIENT INFO in the same way, only the first is returned.
func modesOf(do session, t tables) (modes []string) {
	info, seen := []string{"CLIENT", "INFO"}, map[string]bool{"": true}
	for _, name := range t.catalog.Names() {
		c := t.catalog.Info(name)
		if len(c.KeySpecs) > 0 {
			continue
		}
		kind, r, _ := t.catalog.ByName[name].PairRows(t.hints[c.Name])
		if kind != cmdgen.KindKeyless || !r.Has(matrix.Alone) || r.Name == "RESET" || r.Name == "HELLO" {
			continue
		}
		for _, call := range r.Calls[:r.Options] {
			if strings.HasSuffix(r.Name, "SUBSCRIBE") {
				call = call[:min(2, len(call))] // keep one channel, because the server sends a reply for each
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
