package vocabulary

import (
	"fmt"
	"hash/crc32"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/internal/base/lazyre"
	"github.com/slotdiff/slotdiff/internal/harness/feature"
	"github.com/slotdiff/slotdiff/internal/harness/matrix"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// choice is a directive that has a few positions.
type choice struct {
	standard string
	others   []string
	// atStart is set if CONFIG SET cannot change it.
	atStart bool
}

var (
	word      = lazyre.New(`^[a-z][a-z-]*$`)
	positions = lazyre.New(`one of the following: ([a-z, -]+)$`)
	// ofProcess matches the directives by which the harness starts a node and reads its log.
	ofProcess = lazyre.New(`^(cluster.enabled|daemonize|supervised)$|^(crash|log|syslog|enable)[-_]`)
)

const ioThreads = "io-threads"

// choicesOf returns the switches and choices of a server. It names their positions when it refuses another. Of the directives that the
// matrix holds back, the append-only file and the threads stay in the node's directory and process, and are tried too.
func choicesOf(do session, listed resp.Value) map[string]choice {
	out, values := map[string]choice{}, members(listed)
	for name := range values {
		value, threads := string(values[name].Str), name == ioThreads
		_, alias := values[strings.Replace(name, "slave", "replica", 1)]
		if !plainName.MatchString(name) || ofProcess.MatchString(name) || alias && strings.Contains(name, "slave") ||
			!threads && (!word.MatchString(value) || matrix.Directive(name).Held != "" && name != "appendonly") {
			continue
		}
		refusal := string(do([]string{"CONFIG", "SET", name, "?"}, []string{"CONFIG", "SET", name, value})[0].Str)
		c := choice{standard: value, atStart: threads || strings.Contains(refusal, "immutable")}
		switch m := positions.FindStringSubmatch(refusal); {
		case threads:
			c.others = []string{"2"}
		case m != nil:
			c.others = strings.Split(m[1], ", ")
		case value == "yes" || value == "no":
			c.others = []string{"yes", "no"}
		}
		if c.others = slices.DeleteFunc(c.others, func(o string) bool { return o == value }); len(c.others) > 0 {
			out[name] = c
		}
	}
	return out
}

// mixtures is how many sheets share the choices that both builds have alike. Each further position gets a sheet of its own.
const mixtures = 8

// directiveVariants returns the mixtures, and a sheet for each position of a choice in which the builds differ. A name alone decides in
// which mixtures it is, so a new directive changes no other.
func directiveVariants(both [2]tables, lacks feature.Set) (out []variant) {
	for i := range mixtures {
		out = append(out, named("mix "+strconv.Itoa(i+1)))
	}
	all := map[string]choice{}
	maps.Copy(all, both[0].choices)
	maps.Copy(all, both[1].choices)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		a, b := both[0].choices[name], both[1].choices[name]
		atStart := a.atStart || b.atStart
		if atStart && lacks.Has(feature.RedisConf) {
			continue
		}
		if a.standard != b.standard || !slices.Equal(a.others, b.others) {
			for _, value := range slices.Compact(slices.Sorted(slices.Values(slices.Concat(a.others, b.others)))) {
				out = append(out, named(name+" "+value))
				out[len(out)-1].set(name, value, atStart)
			}
			continue
		}
		for _, value := range a.others[min(mixtures, len(a.others)):] {
			v := named(name + " " + value)
			v.set(name, value, atStart)
			v.since = effectsFormat
			out = append(out, v)
		}
		family := name
		if strings.HasPrefix(name, ioThreads) { // the switches of the threads do nothing without them
			family = ioThreads
		}
		hash := int(crc32.ChecksumIEEE([]byte(family)) >> 1)
		for i := range mixtures {
			// Each position has one mixture for sure, and a choice about half of the others. Threads spin, so they get no more.
			if at := (hash + i) % mixtures; at < len(a.others) || hash>>(8+i)&1 == 1 && family != ioThreads {
				out[i].set(name, a.others[at%len(a.others)], atStart)
			}
		}
	}
	return out
}

func (v variant) set(name, value string, atStart bool) {
	if atStart {
		v.texts["at start"] += " " + name + "=" + value
		return
	}
	for _, node := range []string{"a", "b", "r"} {
		v.texts["set"] += fmt.Sprintf("%s CONFIG SET %s %s\n----\n\n", node, name, value)
	}
}

// harmless returns the directives of both builds that name no address, file or trait of the machine.
func harmless(both [2]tables) []string {
	names := set{}
	maps.Copy(names, both[0].directives.names)
	maps.Copy(names, both[1].directives.names)
	return slices.DeleteFunc(slices.Sorted(maps.Keys(names)), func(name string) bool {
		return !plainName.MatchString(name) || matrix.Directive(name).Held != ""
	})
}

var numberOrSwitch = lazyre.New(`^(-?\d+|yes|no)$`)

// textRows returns a row for each directive that may take a text.
func textRows(both [2]tables) (rows []*matrix.Row) {
	a, b := members(both[0].directives.reply), members(both[1].directives.reply)
	for _, name := range harmless(both) {
		if !numberOrSwitch.Match(a[name].Str) && !numberOrSwitch.Match(b[name].Str) {
			rows = append(rows, matrix.TextDirective(name))
		}
	}
	return rows
}

// migration is a server's own way to migrate a slot.
type migration struct {
	// withPuppet makes node a begin one with p, and toB is the step that moves slot 3168 from a to b.
	withPuppet, toB string
}

var migrations = map[string]*migration{
	"cluster|migrateslots": {"CLUSTER MIGRATESLOTS SLOTSRANGE 3168 3168 NODE $p.id", "a CLUSTER MIGRATESLOTS SLOTSRANGE 3168 3168 NODE $b.id"},
	"cluster|migration":    {"CLUSTER MIGRATION IMPORT 11298 11298", "b CLUSTER MIGRATION IMPORT 3168 3168"},
}

// migrationOf returns the way that both builds have, or nil.
func migrationOf(both [2]tables) *migration {
	for _, name := range slices.Sorted(maps.Keys(migrations)) {
		if both[0].catalog.Info(name) != nil && both[1].catalog.Info(name) != nil {
			return migrations[name]
		}
	}
	return nil
}

// steps migrate slot 3168 from a to b. The snapshot is slow, and meets writes whose replies depend on when it ends. They change no value,
// and are not read.
func (m *migration) steps() string {
	if m == nil {
		return "a handover b slot=3168\n----\n"
	}
	writes := "hold a for=100ms\nPING\n----\n+PONG\n\na/writer send SET {f}moved 1\n" + strings.Repeat("SET {f}moved 1\n", 20) + "----\nok\n\n"
	return "a CONFIG SET rdb-key-save-delay 3000\n----\n\n" + m.toB + "\n----\n\n" + strings.Repeat(writes, 4) + "a CONFIG SET rdb-key-save-delay 0\n----\n"
}

// switchEach returns steps that give each choice of the cluster each position, and look at the node at once.
func switchEach(both [2]tables) (steps string) {
	const look = "a CLUSTER INFO | cluster_state\n----\n\na CLUSTER SLOTS\n----\n\na GET {a}foreign\n----\n\n"
	for _, name := range slices.Sorted(maps.Keys(both[0].choices)) {
		a, b := both[0].choices[name], both[1].choices[name]
		if !strings.HasPrefix(name, "cluster") || a.atStart || b.atStart || a.standard != b.standard {
			continue
		}
		for _, value := range slices.Compact(slices.Sorted(slices.Values(slices.Concat(a.others, b.others, []string{a.standard})))) {
			steps += fmt.Sprintf("a CONFIG SET %s %s\n----\n\n", name, value) + look
		}
	}
	return steps
}

var number = lazyre.New(`^-?\d+$`)

// boundVariants returns a sheet for each bound, in which node r has it for every number of the cluster that accepts it.
func boundVariants(both [2]tables) (out []variant) {
	a, b := members(both[0].directives.reply), members(both[1].directives.reply)
	for _, bound := range []string{"0", "2147483647"} {
		v := named(bound)
		for _, name := range harmless(both) {
			if strings.HasPrefix(name, "cluster") && number.Match(a[name].Str) && number.Match(b[name].Str) {
				v.texts["set"] += fmt.Sprintf("r CONFIG SET %s %s\n----\n\n", name, bound)
			}
		}
		out = append(out, v)
	}
	return out
}
