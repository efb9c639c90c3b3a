package main

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/bugs"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/references"
)

// findings writes the table of bugs.
func findings(b *bytes.Buffer) error {
	var packets, ofRedis, ofOthers []*bugs.Bug
	for _, bug := range bugs.All() {
		switch {
		case !bug.Affects(oracle.RecordedRelease()):
			ofOthers = append(ofOthers, bug)
		case bug.Packet != "":
			packets = append(packets, bug)
		default:
			ofRedis = append(ofRedis, bug)
		}
	}
	fmt.Fprintf(b, `# Bugs of the reference servers

These are the rows of [%[1]s](../../%[1]s). [baseline.md](../reference/baseline.md#bugs-of-the-reference) says what runs do about them, and
[SECURITY.md](../../SECURITY.md) how to report a new one.

`+"`slotdiff run --profile fixes`"+` shows which of those with a case in `+"`fixes/`"+` your server has inherited. The *upstream* column
names the threads that we know of, which may be those of another product with the same bug. A dash means that we know of none. A release that
is named in neither *in* nor *fixed in* has not been tried.

In the inputs, $a is the receiver, $p a master that it knows, $q a replica of $p and $u an unknown node.
`, bugs.File)
	bugTable(b, "Redis "+references.DefaultVersion, ofRedis)
	fmt.Fprintf(b, "\n%d more bugs of Redis %s are triggered by a single packet: see [unsafe-packets.md](unsafe-packets.md).\n",
		len(packets), references.DefaultVersion)
	bugTable(b, "Other releases", ofOthers)
	return nil
}

func bugTable(b *bytes.Buffer, title string, list []*bugs.Bug) {
	fmt.Fprintf(b, "\n## %s\n\n| bug | input | what happens | in | fixed in | upstream |\n|---|---|---|---|---|---|\n", title)
	for _, effect := range bugs.Effects() {
		for _, bug := range list {
			if bug.Effect != effect {
				continue
			}
			input, what := bug.Input, "**"+string(effect)+":** "+bug.What+"."
			if packet, condition, ok := strings.Cut(input, " (from "); ok && !strings.Contains(packet, "`") {
				input = "`" + packet + "` (from " + condition
			}
			if bug.Node != "" {
				what += " The bundled node " + bug.Node + "."
			}
			fmt.Fprintf(b, "| %s | %s | %s | %s | %s | %s |\n", bugLink(bug), cell(input), cell(what), releases(bug.In), releases(bug.Fixed), upstream(bug))
		}
	}
}

// bugLink links the name of a bug to a case that shows it, if there is one.
func bugLink(bug *bugs.Bug) string {
	file := bug.CaseFile()
	if shown := slices.Sorted(maps.Keys(bug.Shows)); file == "" && shown != nil {
		file = "cases/" + shown[0] + ".case"
	}
	if file == "" {
		return bug.Name
	}
	return fmt.Sprintf("[%s](../../%s)", bug.Name, file)
}

func releases(list []bugs.Release) string {
	var titles []string
	for _, r := range list {
		titles = append(titles, r.Title())
	}
	return cmp.Or(strings.Join(titles, ", "), "-")
}

func upstream(bug *bugs.Bug) string { return cmp.Or(strings.Join(bug.Upstream, ", "), "-") }
