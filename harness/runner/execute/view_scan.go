package execute

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/slotdiff/slotdiff/wire/resp"
)

// maxScanPages ends a scan whose cursor never returns to 0. A server may visit each slot in a page of its own.
const maxScanPages = 50_000

// scanView walks the keys as clients do. Cursors, the order of the keys and repeats differ from server to server, so the view shows only the set of
// keys.
func scanView(ctx context.Context, n *node, options ...string) (Output, error) {
	c, err := n.conn(ctx, "")
	if err != nil {
		return Output{}, err
	}
	out, keys, cursor := Output{Kind: "SCAN"}, map[string]bool{}, "0"
	for range maxScanPages {
		page, err := c.Do(append([]string{"SCAN", cursor, "COUNT", "2"}, options...)...)
		if err != nil {
			return n.noReply(ctx, out, err)
		}
		if len(page.Elems) != 2 {
			out.Lines, out.ErrorReply = valueLines(page, nil), page.IsError()
			return out, nil
		}
		for _, key := range page.Elems[1].Elems {
			keys[resp.Quote(key.Str)] = true
		}
		if cursor = string(page.Elems[0].Str); cursor == "0" {
			out.Lines = append([]string{fmt.Sprintf("%d keys", len(keys))}, slices.Sorted(maps.Keys(keys))...)
			return out, nil
		}
	}
	out.Lines = []string{fmt.Sprintf("the cursor is not 0 after %d pages", maxScanPages)}
	return out, nil
}
