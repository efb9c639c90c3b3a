package bugs

import (
	"bytes"
	"strings"
	"testing"
)

func TestUnreplicated(t *testing.T) {
	for command, want := range map[string]string{
		"XREADGROUP GROUP g c STREAMS k l > >":  "empty-consumer",
		"XREADGROUP GROUP g c STREAMS k l > 0":  "empty-consumer redelivery",
		"XREAD STREAMS k 0":                     "",
		"XADD k DELREF MINID ~ 5 6 f v":         "acked-trim",
		"XTRIM k MINID 5 ACKED":                 "",
		"XTRIM k MINID ~ 5":                     "",
		"XDELEX k DELREF IDS 1 5":               "delref",
		"XDELEX k ACKED IDS 1 5":                "",
		"bitfield k overflow fail set u8 0 999": "failed-bitfield",
		"BITFIELD k SET u8 0 999":               "",
	} {
		argv := bytes.Fields([]byte(command))
		if got := strings.ReplaceAll(strings.Join(redis.Unreplicated(argv), " "), "-is-not-replicated", ""); got != want {
			t.Errorf("%s: got %q, want %q", command, got, want)
		}
		if redis.Naming().Unreplicated(argv) != nil || redis.Command(argv) != "" {
			t.Errorf("%s is held back between two builds, or where no replica is read", command)
		}
	}
}
