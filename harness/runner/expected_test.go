//go:build slow

package runner

import (
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/oracle/faketest"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// helloOfOneBuild is an expected block with the product, version and modules of the server that it was recorded from.
const helloOfOneBuild = `----
*8
  "server"
  "redis"
  "version"
  "8.6.3"
  "role"
  "master"
  "modules"
  *1
    *4
      "name"
      "vectorset"
      "ver"
      :1
`

func helloReply(version, role, modules string) string {
	return "*8" + strings.TrimPrefix(string(resp.AppendCommandStrings(nil, "server", "mine", "version", version, "role", role, "modules")), "*7") + modules
}

func TestExpectedBlocksFitOtherBuilds(t *testing.T) {
	for _, tc := range []struct {
		name, step, reply string
		want              verdict.Verdict
	}{
		{"another build", "a hello\n", helloReply("0.1.0-dev", "master", "*0\r\n"), verdict.Pass},
		{"wait", "wait a within=5s\nHELLO\n", helloReply("0.1.0", "master", "*0\r\n"), verdict.Pass},
		{"hold", "hold a for=10ms\nHELLO\n", helloReply("0.1.0", "master", "*0\r\n"), verdict.Pass},
		{"agree", "agree within=5s\nHELLO\n", helloReply("0.1.0", "master", "*0\r\n"), verdict.Pass},
		{"malformed version", "a HELLO\n", helloReply("new", "master", "*0\r\n"), verdict.Fail},
		{"malformed module list", "a HELLO\n", helloReply("0.1.0", "master", "$-1\r\n"), verdict.Fail},
		{"another role", "a HELLO\n", helloReply("0.1.0", "replica", "*0\r\n"), verdict.Fail},
	} {
		t.Run(tc.name, func(t *testing.T) {
			wantResult(t, runAlone(t, faketest.New(map[string]string{"HELLO": tc.reply}), nodeA+tc.step+helloOfOneBuild), tc.want, "")
		})
	}
}

// Answer sets hold a digest of each case, so recording must not change an equivalent block.
func TestRecordKeepsEquivalentBlock(t *testing.T) {
	src := header + "node a\n----\nok\n\na HELLO\n" + helloOfOneBuild
	for role, want := range map[string]string{"master": helloOfOneBuild, "replica": "  \"replica\"\n  \"modules\"\n  *<modules>\n"} {
		server := faketest.New(map[string]string{"HELLO": helloReply("8.6.9", role, "*0\r\n")})
		out, _, err := Record(t.Context(), "test/case.case", []byte(src), server, 1)
		if err != nil || !strings.HasSuffix(string(out), want) {
			t.Errorf("%s: %v\n%s", role, err, out)
		}
	}
}
