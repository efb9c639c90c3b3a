// Command capturecommands records the command table of a running Redis into
// fixtures/commands: COMMAND INFO, COMMAND DOCS, every HELP text, the names of the directives, and the
// answers of COMMAND GETKEYSANDFLAGS to a generated list of commands.
//
// Usage: go run ./tools/capturecommands -addr 127.0.0.1:6379 -out fixtures/commands
//
// The server must run in cluster mode with enable-debug-command yes, or the
// HELP text of DEBUG is missing and the tool fails.
package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/redis/go-redis/v9"

	"github.com/slotdiff/slotdiff/fixtures/commands"
)

func main() {
	addr := flag.String("addr", "127.0.0.1:6379", "address of the Redis to record")
	out := flag.String("out", "fixtures/commands", "directory to write")
	flag.Parse()
	if err := run(context.Background(), *addr, *out); err != nil {
		fmt.Fprintln(os.Stderr, "capturecommands:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, addr, out string) error {
	c := redis.NewClient(&redis.Options{Addr: addr, Protocol: 3, DisableIdentity: true})
	defer c.Close()
	info := c.InfoMap(ctx, "server")
	version := info.Item("Server", "redis_version")
	if version == "" {
		return cmp.Or(info.Err(), fmt.Errorf("INFO of %s names no redis_version", addr))
	}
	infos, err := captureInfos(ctx, c)
	if err != nil {
		return err
	}
	docs, err := c.Do(ctx, "COMMAND", "DOCS").Result()
	if err != nil {
		return err
	}
	help, err := captureHelp(ctx, c, infos)
	if err != nil {
		return err
	}
	keys, err := captureGetKeys(ctx, c, infos)
	if err != nil {
		return err
	}
	directives, err := c.ConfigGet(ctx, "*").Result()
	if err != nil {
		return err
	}
	for name, b := range map[string][]byte{
		"VERSION":        []byte(version + "\n"),
		"table.jsonl":    jsonLines(infos),
		"docs.jsonl":     jsonLines(flattenDocs(decode[map[string]doc](docs))),
		"help.txt":       help,
		"getkeys.txt":    keys,
		"directives.txt": []byte(strings.Join(slices.Sorted(maps.Keys(directives)), "\n") + "\n"),
	} {
		if err := os.WriteFile(filepath.Join(out, name), b, 0o644); err != nil {
			return err
		}
	}
	return nil
}

// jsonLines writes one line for each value, without escaping <, > and &.
func jsonLines[T any](values []T) []byte {
	var b bytes.Buffer
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false)
	for _, v := range values {
		if err := enc.Encode(v); err != nil {
			panic(err) // our own types always encode
		}
	}
	return b.Bytes()
}

// decode fills a struct from a RESP3 map, whose keys are the struct's JSON names. Like the type assertions here, it panics if Redis's reply
// has another shape.
func decode[T any](reply any) (v T) {
	text, err := json.Marshal(withStringKeys(reply))
	if err == nil {
		err = json.Unmarshal(text, &v)
	}
	if err != nil {
		panic(err)
	}
	return v
}

func withStringKeys(reply any) any {
	switch reply := reply.(type) {
	case map[any]any:
		m := map[string]any{}
		for key, v := range reply {
			m[key.(string)] = withStringKeys(v)
		}
		return m
	case []any:
		for i, v := range reply {
			reply[i] = withStringKeys(v)
		}
	}
	return reply
}

func captureInfos(ctx context.Context, c *redis.Client) ([]commands.Info, error) {
	reply, err := c.Do(ctx, "COMMAND").Slice()
	if err != nil {
		return nil, err
	}
	var infos []commands.Info
	for _, e := range reply {
		infos = appendInfo(infos, e.([]any))
	}
	slices.SortFunc(infos, func(a, b commands.Info) int { return strings.Compare(a.Name, b.Name) })
	return infos, nil
}

// appendInfo flattens one element of COMMAND and its subcommands.
func appendInfo(infos []commands.Info, e []any) []commands.Info {
	in := commands.Info{
		Name:       e[0].(string),
		Arity:      int(e[1].(int64)),
		Flags:      decode[[]string](e[2]),
		FirstKey:   int(e[3].(int64)),
		LastKey:    int(e[4].(int64)),
		KeyStep:    int(e[5].(int64)),
		Categories: decode[[]string](e[6]),
		Tips:       decode[[]string](e[7]),
	}
	for _, s := range e[8].([]any) {
		in.KeySpecs = append(in.KeySpecs, keySpec(s.(map[any]any)))
	}
	subs := e[9].([]any)
	in.Container = len(subs) > 0
	infos = append(infos, in)
	for _, s := range subs {
		infos = appendInfo(infos, s.([]any))
	}
	return infos
}

// keySpec flattens a key spec. The fields of its two searches have different names.
func keySpec(m map[any]any) commands.KeySpec {
	begin, find := m["begin_search"].(map[any]any), m["find_keys"].(map[any]any)
	m["begin"], m["find"] = begin["type"], find["type"]
	maps.Copy(m, begin["spec"].(map[any]any))
	maps.Copy(m, find["spec"].(map[any]any))
	return decode[commands.KeySpec](m)
}

// doc is an entry of COMMAND DOCS, which lists them by name.
type doc struct {
	commands.Doc
	Subcommands map[string]doc
}

// flattenDocs returns the commands and subcommands, sorted by name.
func flattenDocs(docs map[string]doc) (list []commands.Doc) {
	for name, d := range docs {
		d.Name = name
		list = append(append(list, d.Doc), flattenDocs(d.Subcommands)...)
	}
	slices.SortFunc(list, func(a, b commands.Doc) int { return strings.Compare(a.Name, b.Name) })
	return list
}

// captureHelp records X HELP of every container: a line "# X", then its lines.
func captureHelp(ctx context.Context, c *redis.Client, infos []commands.Info) ([]byte, error) {
	names := []string{"debug"} // the only command with HELP that is not a container
	for _, in := range infos {
		if in.Container {
			names = append(names, in.Name)
		}
	}
	slices.Sort(names)
	var b bytes.Buffer
	for _, n := range names {
		lines, err := c.Do(ctx, n, "HELP").StringSlice()
		if err != nil {
			return nil, fmt.Errorf("%s HELP: %w", n, err)
		}
		fmt.Fprintf(&b, "# %s\n", strings.ToUpper(n))
		for _, l := range lines {
			b.WriteString(l + "\n")
		}
	}
	return b.Bytes(), nil
}
