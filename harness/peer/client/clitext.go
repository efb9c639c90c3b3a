package client

import (
	"strconv"

	"github.com/slotdiff/slotdiff/wire/resp"
)

// CLILines prints a reply without the indentation.
func CLILines(v resp.Value) (lines []string) {
	switch {
	case v.IsError():
		return []string{"(error) " + string(v.Str)}
	case v.IsNull():
		return []string{"(nil)"}
	case v.Kind == resp.Integer:
		return []string{"(integer) " + strconv.FormatInt(v.Int, 10)}
	case v.Kind == resp.Double:
		return []string{"(double) " + string(v.Str)}
	case v.Kind == resp.Boolean:
		return []string{"(" + strconv.FormatBool(v.Int != 0) + ")"}
	case v.Kind == resp.SimpleString:
		return []string{string(v.Str)}
	case !v.Kind.IsAggregate():
		return []string{resp.Quote(v.Str)}
	case len(v.Elems) == 0:
		return []string{"(empty array)"}
	}
	for i, elem := range v.Elems {
		member := CLILines(elem)
		member[0] = strconv.Itoa(i+1) + ") " + member[0]
		lines = append(lines, member...)
	}
	return lines
}
