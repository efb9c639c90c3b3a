package importer

import (
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/app/importer/session"
	"github.com/slotdiff/slotdiff/app/recording/reported"
	"github.com/slotdiff/slotdiff/app/traffic"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// madeUp has a made-up password for each real one, by the real one's SHA-256 in hex. ACL rules and replies name a password by that hash, so the
// case agrees with itself wherever the input did.
type madeUp map[string]string

func hashOf(password string) string {
	sum := sha256.Sum256([]byte(password))
	return hex.EncodeToString(sum[:])
}

func (m madeUp) ofHash(hash string) string {
	if m[hash] == "" {
		m[hash] = "password" + strconv.Itoa(len(m)+1)
	}
	return m[hash]
}

// password returns what stands for a password. The empty one means that there is none, and stays.
func (m madeUp) password(secret string) string {
	if secret == "" {
		return ""
	}
	return m.ofHash(hashOf(secret))
}

var sha256Hex = lazyre.New(`\b[0-9a-f]{64}\b`)

// rule returns what stands for an ACL rule that adds or removes a password or its hash. A malformed hash stays malformed.
func (m madeUp) rule(rule string) string {
	sign, rest := rule[:1], rule[1:]
	if strings.Contains("#!", sign) && sha256Hex.FindString(rest) == rest {
		return sign + hashOf(m.ofHash(rest))
	}
	return sign + m.password(rest)
}

// replacePasswords puts made-up passwords in the place of those in the input's commands and replies, because a case is meant to be shared.
func (b *builder) replacePasswords() {
	m := madeUp{}
	for _, a := range b.Actions {
		before := *a
		m.inCommand(a)
		if len(a.Reply) > 0 && len(a.Keys()) == 0 {
			m.inReply(a)
		}
		if a.Is("AUTH", "HELLO", "MIGRATE") && !b.setsPassword { // the case does without that password, and has a note on that
			continue
		}
		if !slices.Equal(before.Args, a.Args) || !slices.Equal(before.Reply, a.Reply) {
			b.Note(a.Where, "a password was replaced by a made-up one, or left out")
		}
	}
}

// inCommand replaces the passwords among the arguments, also where an error quotes them. Repeated actions share their slices, so it makes new ones.
func (m madeUp) inCommand(a *session.Action) {
	for _, i := range traffic.PasswordsIn(a.Args) {
		secret := a.Args[i]
		a.Args = slices.Clone(a.Args)
		if a.Is("ACL SETUSER") {
			a.Args[i] = m.rule(secret)
		} else {
			a.Args[i] = m.password(secret)
		}
		a.Reply = replaced(a.Reply, "'"+secret+"'", "'"+a.Args[i]+"'")
	}
}

// inReply replaces the passwords and their hashes in the reply to a command without keys. If it cannot tell where they are, the reply is left out.
func (m madeUp) inReply(a *session.Action) {
	if a.Failure() != "" {
		return
	}
	if a.Is("ACL GENPASS", "DEBUG INTERNAL_SECRET") {
		a.Reply = nil
		return
	}
	if a.Is("ACL LIST", "ACL GETUSER", "EXEC") {
		for _, hash := range sha256Hex.FindAllString(strings.Join(a.Reply, "\n"), -1) {
			a.Reply = replaced(a.Reply, hash, hashOf(m.ofHash(hash)))
		}
	}
	if !a.Is("CONFIG GET", "EXEC") {
		return
	}
	values := reported.Scalars(a.Tokens())
	named := false
	for i := 1; i < len(values); i++ {
		if !traffic.IsPasswordDirective(values[i-1].Text) {
			continue
		}
		named = true
		secret := values[i].Text
		before := a.Reply
		a.Reply = replaced(a.Reply, resp.Quote([]byte(secret)), resp.Quote([]byte(m.password(secret))))
		if secret != "" && slices.Equal(before, a.Reply) && secret != m.password(secret) { // it is spelled in another way
			a.Reply = nil
		}
	}
	if !named && a.Is("CONFIG GET") && mayShowPassword(a) { // such as the output of tail
		a.Reply = nil
	}
}

// mayShowPassword reports whether a CONFIG GET asks for a password, or has a reply that mentions one.
func mayShowPassword(a *session.Action) bool {
	asks := func(pattern string) bool {
		return traffic.IsPasswordDirective(strings.Trim(pattern, "*")) || (len(a.Reply) == 1 && strings.Contains(pattern, "*"))
	}
	mentions := func(line string) bool { return session.WithoutSecrets(line) != line }
	return slices.ContainsFunc(a.Args[2:], asks) || slices.ContainsFunc(a.Reply, mentions)
}

func replaced(lines []string, old, with string) (out []string) {
	for _, line := range lines {
		out = append(out, strings.ReplaceAll(line, old, with))
	}
	return out
}
