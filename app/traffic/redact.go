package traffic

import (
	"bytes"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/wire/resp"
)

const redacted = "(redacted)"

// passwordDirective matches the directives whose value is a password. It goes by the end of the name, so that other servers' directives match too.
var passwordDirective = lazyre.New(`(?i)^[\w.-]*(pass|passwd|password|auth|secret)$`)

// IsPasswordDirective reports whether the value of a directive is a password.
func IsPasswordDirective(name string) bool { return passwordDirective.MatchString(name) }

// PasswordsIn returns the indexes of the arguments of a command that are passwords or their hashes.
func PasswordsIn(args []string) (at []int) {
	is := func(i int, word string) bool { return i >= 0 && strings.EqualFold(args[i], word) }
	const firstMigrateOption = 6
	isOption := func(i int, word string) bool { return i >= firstMigrateOption && is(i, word) }
	for i := 1; i < len(args); i++ {
		switch {
		case is(0, "AUTH") && i == len(args)-1,
			is(0, "HELLO") && is(i-2, "AUTH"),
			is(0, "MIGRATE") && (isOption(i-1, "AUTH") || isOption(i-2, "AUTH2")),
			is(0, "CONFIG") && is(1, "SET") && i%2 == 1 && IsPasswordDirective(args[i-1]),
			is(0, "SENTINEL") && IsPasswordDirective(args[i-1]),
			is(0, "ACL") && is(1, "SETUSER") && i > 2 && strings.IndexAny(args[i], "><#!") == 0:
			at = append(at, i)
		case is(0, "MIGRATE") && isOption(i, "KEYS") && !isOption(i-1, "AUTH2"):
			return at
		}
	}
	return at
}

func redactCommand(args []string) []string {
	args = slices.Clone(args)
	for _, i := range PasswordsIn(args) {
		args[i] = redacted
	}
	return args
}

// revealing matches the commands whose complete reply is hidden.
var revealing = lazyre.New(`(?i)^(ACL (LIST|GETUSER|GENPASS)|DEBUG INTERNAL_SECRET)$`)

// redactReply hides passwords in a reply.
func redactReply(e *Event) resp.Value {
	hidden := resp.Value{Kind: resp.Bulk, Str: []byte(redacted)}
	if e.Request != nil && !e.Reply.IsError() && revealing.MatchString(strings.Join(e.Request.Command[:min(2, len(e.Request.Command))], " ")) {
		return hidden
	}
	v := *e.Reply
	v.Elems = slices.Clone(v.Elems)
	for i := 1; i < len(v.Elems); i += 2 {
		if passwordDirective.Match(v.Elems[i-1].Str) && len(v.Elems[i].Str) > 0 {
			v.Elems[i] = hidden
		}
	}
	if v.IsError() && e.Request != nil { // an error may quote the arguments
		for _, i := range PasswordsIn(e.Request.Command) {
			v.Str = bytes.ReplaceAll(v.Str, []byte("'"+e.Request.Command[i]+"'"), []byte(redacted))
		}
	}
	return v
}

// Lines of a packet's text that hold the internal secret, or bytes that may contain it.
var (
	secretLine = lazyre.New(`(?m)^  ext secret .*$`)
	rawLines   = lazyre.New(`(?m)(^  raw [0-9a-f]+\n)+`)
	rawPayload = lazyre.New(`(?m)^(  ext \S+ payload=)[0-9a-f]+`)
)

func redactPacket(text string) string {
	text = secretLine.ReplaceAllString(text, "  ext secret "+redacted)
	text = rawLines.ReplaceAllString(text, "  raw "+redacted+"\n")
	return rawPayload.ReplaceAllString(text, "${1}"+redacted)
}
