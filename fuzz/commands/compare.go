package commands

import (
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
	"github.com/slotdiff/slotdiff/harness/answer/mask"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// sameReplies reports whether two replies whose bytes differ are equal under the masks. For EXEC, queue holds the commands that it ran.
func sameReplies(c *cmdgen.Command, oracle, target []byte, fold [2]folder, queue []*cmdgen.Command) bool {
	o, _, errO := resp.Parse(oracle)
	t, _, errT := resp.Parse(target)
	return errO == nil && errT == nil && sameValues(c, o, t, fold, queue)
}

func sameValues(c *cmdgen.Command, o, t resp.Value, fold [2]folder, queue []*cmdgen.Command) bool {
	if c == nil {
		return o.Equal(t)
	}
	bothArrays := o.Kind == resp.Array && t.Kind == resp.Array
	oneReplyEach := len(o.Elems) == len(t.Elems) && len(queue) == len(o.Elems)
	if c.Name == "exec" && bothArrays && oneReplyEach {
		for i := range queue {
			if !o.Elems[i].Equal(t.Elems[i]) && !sameValues(queue[i], o.Elems[i], t.Elems[i], fold, nil) {
				return false
			}
		}
		return true
	}
	kind := c.MaskName()
	return mask.SameInFuzzing(kind, canonical(kind, o, fold[oracleSide]), canonical(kind, t, fold[targetSide]))
}

// canonical returns a reply as lines of text, with ids and ports replaced by names, and with masks applied.
func canonical(kind string, v resp.Value, fold folder) []string {
	text := resp.Text(v)
	if fold != nil {
		text = fold.replace(text)
	}
	lines, _ := mask.Apply(mask.Context{Kind: kind}, strings.Split(strings.TrimSuffix(text, "\n"), "\n"))
	return mask.ApplyFuzzing(kind, lines)
}
