package cause

import (
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/answer/payload"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// payload compares two DUMP payloads, and reports whether that is what the strings are.
func (s *splitter) payload(want, got string, path []int) bool {
	w, g, ok := payloads(want, got)
	if !ok || w.Body == "" || g.Body == "" { // released keys name an empty one as a string; see [versionOfEmpty]
		return false
	}
	if w.Body != g.Body {
		want, got := resp.Quote([]byte(w.Body)), resp.Quote([]byte(g.Body))
		s.add(path, piece{class: "payload" + causekey.Another, want: want, got: got, value: fingerprint(w.Body, g.Body)})
	}
	if w.Version != g.Version {
		s.add(nil, version(w, g))
	}
	if !g.Intact {
		s.add(path, piece{subject: causekey.AnyPayload, class: "checksum", want: "a valid one", got: "a wrong checksum", value: got})
	}
	return true
}

// payloads parses two strings. ok is false unless they are different payloads.
func payloads(want, got string) (w, g payload.Payload, ok bool) {
	if w, _ = payload.Parse(want); !w.Intact {
		return w, g, false
	}
	g, ok = payload.Parse(got)
	return w, g, ok && (g.Intact || g.Body == w.Body) && w != g
}

func version(w, g payload.Payload) piece {
	text := fmt.Sprint(causekey.RDBVersion, " ", g.Version)
	want := fmt.Sprint(w.Version)
	return piece{subject: causekey.AnyPayload, class: causekey.Instead(text, want), want: want, got: text, value: text}
}

// versionOfEmpty joins a piece with the other differences in the RDB version if it is about the payloads of two empty function lists.
func versionOfEmpty(p *piece) {
	if w, g, ok := payloads(p.want, p.got); ok && g.Intact && w.Body == g.Body {
		v := version(w, g)
		p.want, p.got, p.joined = v.want, v.got, causekey.Key{Kind: causekey.Divergence, Subject: v.subject, Got: v.class}
	}
}

// refusedVersion is how Redis refuses a payload of a later RDB version.
const refusedVersion = "DUMP payload version or checksum are wrong"

// versionRefused returns the cause of a piece in which one side refuses the RDB version of an intact payload. It is zero for any other.
func versionRefused(command, request string, p piece) (key causekey.Key) {
	intact := command == "MIGRATE" || slices.ContainsFunc(words(request), func(word string) bool {
		sent, _ := payload.Parse(word)
		return sent.Intact
	})
	byReference, byTarget := strings.Contains(p.want, refusedVersion), strings.Contains(p.got, refusedVersion)
	if !intact || byReference == byTarget {
		return key
	}
	key = causekey.Key{Kind: causekey.Divergence, Subject: causekey.AnyPayload, Got: causekey.RDBVersion + " accepted"}
	if byTarget {
		key.Got = causekey.RDBVersion + " refused"
	}
	return key
}
