package matrix

import (
	"bytes"
	"fmt"
	"hash/crc32"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/wire/resp"
)

var (
	// ownKeys matches the part of a key's name that distinguishes cells. It depends on the other rows of the sheet.
	ownKeys = lazyre.New(`\}\d+[A-Z]\d+\.`)
	// randomID matches the id of a history, a job or a shard. Those of nodes are folded before.
	randomID = lazyre.New(`\b[0-9a-f]{40}\b`)
	// measurement matches a number with its unit, and what a build calls itself.
	measurement = lazyre.New(`(^|[^\w<*%~>])-?\d[\w.]*|(_(?:version|stage):).*`)
)

const anyKey = "}k."

// liveText returns the lines of a reply in a [Live] row.
func liveText(s Server, call []string, t Traits, reply resp.Value) []string {
	if reply = shortened(reply); t.Has(Unordered) {
		sortLists(reply, true)
	}
	lines := slices.Clone(s.Text(call, reply))
	for i, line := range lines {
		if strings.Contains(line, "}") {
			line = ownKeys.ReplaceAllString(line, anyKey)
		}
		if len(line) > len(noValue) && !strings.Contains(line, noValue) && !hasDigests(call) {
			line = randomID.ReplaceAllString(line, "<id>")
		}
		if isNow(line) {
			line = line[:strings.IndexByte(line, ':')] + ":<now>"
		}
		if t.Has(Measures) && !reply.IsError() {
			line = measurement.ReplaceAllString(line, "$1$2<n>")
		}
		lines[i] = line
	}
	return lines
}

// hasDigests reports whether 40 digits in the reply to a call are a digest of data, and no random id.
func hasDigests(call []string) bool { return call[0] == "SCRIPT" || call[0] == "DEBUG" }

// isNow reports whether a line is an integer that is a time of the last hour, in seconds or milliseconds. Two instances often agree on it.
func isNow(line string) bool {
	digits, isInteger := strings.CutPrefix(strings.TrimLeft(line, " "), ":")
	if !isInteger || len(digits) != 10 && len(digits) != 13 {
		return false
	}
	seconds, err := strconv.ParseInt(digits[:10], 10, 64)
	return err == nil && time.Since(time.Unix(seconds, 0)).Abs() < time.Hour
}

// shortened replaces each string that may hold a [Big] value by its length and checksum.
func shortened(v resp.Value) resp.Value {
	if len(v.Str) >= bigSize {
		v.Str = fmt.Appendf(nil, "%s... (%d bytes, checksum %08x)", v.Str[:20], len(v.Str), crc32.ChecksumIEEE(v.Str))
	}
	for i := range v.Elems {
		v.Elems[i] = shortened(v.Elems[i])
	}
	return v
}

// sortLists sorts the lists of records and of named records in a reply, and at the top also a list of strings.
func sortLists(v resp.Value, top bool) {
	var records [2]int // at even and at odd indexes
	for i, e := range v.Elems {
		if e.Kind.IsAggregate() {
			sortLists(e, false)
			records[i%2]++
		}
	}
	width := 1
	switch n := len(v.Elems); {
	case v.Kind == resp.Map || records[0] == 0 && records[1]*2 == n:
		width = 2
	case records[0]+records[1] != n && (!top || records != [2]int{}):
		return
	}
	entries := slices.Collect(slices.Chunk(slices.Clone(v.Elems), width))
	slices.SortStableFunc(entries, func(a, b []resp.Value) int { return compareValues(a[0], b[0]) })
	copy(v.Elems, slices.Concat(entries...))
}

func compareValues(a, b resp.Value) int {
	if order := bytes.Compare(a.Str, b.Str); order != 0 {
		return order
	}
	return slices.CompareFunc(a.Elems, b.Elems, compareValues)
}

// stringsOf returns the strings of a reply, in their order.
func stringsOf(v resp.Value) (out []string) {
	if v.Str != nil {
		out = append(out, string(v.Str))
	}
	for _, e := range v.Elems {
		out = append(out, stringsOf(e)...)
	}
	return out
}
