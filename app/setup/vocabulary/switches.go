package vocabulary

import (
	"fmt"
	"hash/crc32"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/step/matrix"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// choice is a directive that takes one of a few values, such as yes or no. standard is its value on a new node, and others are the rest.
type choice struct {
	standard string
	others   []string
	// atStart is set if the directive must be given when the node starts, because CONFIG SET cannot change it.
	atStart bool
}

var (
	word      = lazyre.New(`^[a-z][a-z-]*$`)
	positions = lazyre.New(`one of the following: ([a-z, -]+)$`)
	// ofProcess matches the directives that the harness relies on to start a node and to read its log, so they must keep their values.
	ofProcess = lazyre.New(`^(cluster.enabled|daemonize|supervised)$|^(crash|log|syslog|enable)[-_]`)
)

const ioThreads = "io-threads"

// choicesOf returns a server's directives that take yes or no, or one of a list of words. listed is the reply to CONFIG GET *. To learn the list,
// choicesOf sets the invalid value "?", and reads the error: "must be one of the following: always, everysec, no".
//
// Directives that package matrix considers unsafe to set are left out, except appendonly and io-threads. Those two affect nothing outside the node's own
// directory and process.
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

// mixtures is the number of sheets that each set many directives at once to values other than their defaults. They cover the directives that have the same
// values in both builds. If a directive has more such values than there are mixtures, each further value gets a sheet of its own.
const mixtures = 8

// directiveVariants returns the [mixtures] first, and then the sheets that set a single directive. If the builds differ in a directive's default or in its
// values, each value other than the default gets such a sheet. A hash of a directive's name decides which mixtures set the directive, so a new directive
// does not move the others.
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
			out = append(out, v)
		}
		family := name
		if strings.HasPrefix(name, ioThreads) { // settings such as io-threads-do-reads have no effect without io-threads
			family = ioThreads
		}
		hash := int(crc32.ChecksumIEEE([]byte(family)) >> 1)
		for i := range mixtures {
			// Each value is set in at least one mixture, and the directive is also set in about half of the remaining mixtures. The io-threads directives
			// get no such extra mixtures, because I/O threads busy-wait.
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

// harmless returns the sorted names of the directives, of either build, that are safe to set. It leaves out those that [matrix.Directive] holds back, for
// example because they name an address or a file, or depend on the machine.
func harmless(both [2]tables) []string {
	names := set{}
	maps.Copy(names, both[0].directives.names)
	maps.Copy(names, both[1].directives.names)
	return slices.DeleteFunc(slices.Sorted(maps.Keys(names)), func(name string) bool {
		return !plainName.MatchString(name) || matrix.Directive(name).Held != ""
	})
}

var numberOrSwitch = lazyre.New(`^(-?\d+|yes|no)$`)

// textRows returns a row of awkward strings for each harmless directive that may take a string: its value is not a number, yes or no in either build.
func textRows(both [2]tables) (rows []*matrix.Row) {
	a, b := members(both[0].directives.reply), members(both[1].directives.reply)
	for _, name := range harmless(both) {
		if !numberOrSwitch.Match(a[name].Str) && !numberOrSwitch.Match(b[name].Str) {
			rows = append(rows, matrix.TextDirective(name))
		}
	}
	return rows
}

// migration has the commands of a server's atomic slot migration, which differ between Redis and Valkey.
type migration struct {
	// withPuppet is the command with which node a starts a migration to or from the puppet p. toB is the step that migrates slot 3168 from node a to node
	// b.
	withPuppet, toB string
}

var migrations = map[string]*migration{
	"cluster|migrateslots": {"CLUSTER MIGRATESLOTS SLOTSRANGE 3168 3168 NODE $p.id", "a CLUSTER MIGRATESLOTS SLOTSRANGE 3168 3168 NODE $b.id"},
	"cluster|migration":    {"CLUSTER MIGRATION IMPORT 11298 11298", "b CLUSTER MIGRATION IMPORT 3168 3168"},
}

// migrationOf returns the kind of atomic slot migration that both builds support, or nil.
func migrationOf(both [2]tables) *migration {
	for _, name := range slices.Sorted(maps.Keys(migrations)) {
		if both[0].catalog.Info(name) != nil && both[1].catalog.Info(name) != nil {
			return migrations[name]
		}
	}
	return nil
}

// steps returns the steps that migrate slot 3168 from node a to node b. If m is nil, that is a single handover step. Otherwise the migration's snapshot is
// slowed down, so that writes to the slot arrive while it runs. The replies to those writes depend on when the migration ends, so they are not read. All
// writes set one key to the same value, so the data does not depend on how many succeed.
func (m *migration) steps() string {
	if m == nil {
		return "a handover b slot=3168\n----\n"
	}
	writes := "hold a for=100ms\nPING\n----\n+PONG\n\na/writer send SET {f}moved 1\n" + strings.Repeat("SET {f}moved 1\n", 20) + "----\nok\n\n"
	return "a CONFIG SET rdb-key-save-delay 3000\n----\n\n" + m.toB + "\n----\n\n" + strings.Repeat(writes, 4) + "a CONFIG SET rdb-key-save-delay 0\n----\n"
}

// switchEach returns steps that set each cluster* directive that is a [choice] to each of its values in turn. Right after each change, they read the
// cluster's state, the slot map and a key.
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

// boundVariants returns two sheets. One tries to set every numeric cluster* directive of node r to 0, and the other to 2147483647. A directive that
// refuses the value keeps its old one.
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
