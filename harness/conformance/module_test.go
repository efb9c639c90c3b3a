//go:build slow

package conformance_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/tests/casetest"
)

// wrong is a case whose recorded answer no server gives.
const wrong = "# Says how a failure looks.\n\n" + casetest.RedirectHeader + `
node a
----
ok

a PING
----
+GNOP
`

const wrongTest = `package server_test

import (
	"testing"

	"github.com/slotdiff/slotdiff/harness/conformance"
)

func TestWrong(t *testing.T) {
	conformance.Run(t, conformance.Options{Target: "cmd:./my-server", Cases: []string{"wrong.case"}, Baseline: "known.txt"})
}
`

// The programs of docs/reference/library.md work in another module, against its own server.
func TestOtherModule(t *testing.T) {
	longtest.RotateWith(t, "module_test.go", "../../docs/reference/library.md")
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	write := func(name, text string) {
		t.Helper()
		setuptest.Write(t, filepath.Join(dir, name), text)
	}
	read := func(name string) string {
		t.Helper()
		return string(setuptest.Read(t, filepath.Join(root, name)))
	}
	command := func(args ...string) (string, error) {
		cmd := exec.CommandContext(t.Context(), "go", args...)
		cmd.Dir = dir
		cmd.Env = append(os.Environ(), "GOFLAGS="+os.Getenv("GOFLAGS")+" -mod=mod", "GOPROXY=off", "GOWORK=off")
		out, err := cmd.CombinedOutput()
		return string(out), err
	}

	// What the module needs besides slotdiff is what slotdiff needs, in the same versions, so that nothing is fetched.
	mod := strings.Replace(read("go.mod"), "module github.com/slotdiff/slotdiff\n", "module example.com/theirs\n", 1)
	write("go.mod", fmt.Sprintf("%s\nrequire github.com/slotdiff/slotdiff v0.0.0\n\nreplace github.com/slotdiff/slotdiff => %s\n", mod, root))
	write("go.sum", read("go.sum"))
	programs := regexp.MustCompile("(?ms)^```go\n(package (\\w+)_test\n.*?)^```").FindAllStringSubmatch(read("docs/reference/library.md"), -1)
	if len(programs) != 2 {
		t.Fatalf("docs/reference/library.md has %d programs, want 2", len(programs))
	}
	for _, p := range programs {
		write(p[2]+"/docs_test.go", p[1])
	}
	write("server/wrong_test.go", wrongTest)
	write("server/wrong.case", wrong)
	write("server/known.txt", "# nothing yet\n")
	if out, err := command("build", "-o", "server/my-server", "github.com/slotdiff/slotdiff/cmd/slotnode"); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}

	out, err := command("test", "-vet=off", "-v", "-run", "Client|Redirects", "./...")
	for _, want := range []string{"--- PASS: TestClient", "--- PASS: TestRedirects/redirect/moved_after_claim", "ok  \texample.com/theirs/client", "ok  \texample.com/theirs/server"} {
		if err != nil || !strings.Contains(out, want) {
			t.Fatalf("%v, want %q\n%s", err, want, out)
		}
	}

	out, err = command("test", "-vet=off", "-run", "Wrong", "./server")
	for _, want := range []string{"--- FAIL: TestWrong/wrong.case", "Says how a failure looks", "-+GNOP", "++PONG", `go test -run '^TestWrong$/^wrong\.case$'`} {
		if err == nil || !strings.Contains(out, want) {
			t.Errorf("%v, want %q\n%s", err, want, out)
		}
	}
	key := regexp.MustCompile("cause, for Options.Baseline: (.*)").FindStringSubmatch(out)
	if key == nil {
		t.Fatalf("no cause is named\n%s", out)
	}
	write("server/known.txt", "ok | "+key[1]+" | a test\n")
	if out, err := command("test", "-vet=off", "-v", "-run", "Wrong", "./server"); err != nil || !strings.Contains(out, "known: ") {
		t.Errorf("%v, want the difference accepted\n%s", err, out)
	}
}
