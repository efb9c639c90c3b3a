//go:build slow

package main

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"
)

// kubectl keeps Jobs as files. Like the real one, it does not run a Job again that exists.
const kubectl = `#!/bin/sh
cd "$CLUSTER"
case "$1 $2" in
"delete job") rm -f "$3" "$4" ;;
"apply -f") cat >new; job=$(grep -A2 '^kind: Job' new | sed -n 's/  name: //p')
	test -e "$job" || { cp code "$job"; grep -A1 SLOTDIFF_PIPELINE new | sed -n 's/.*value: "\(.*\)".*/\1/p' >>pipelines; } ;;
"get job") test -e "$3" && echo Failed ;;
"get pods") cat slotdiff-result ;;
logs*) echo the result ;;
*) exit 9 ;;
esac
`

// The script works twice in a row, gives each run its own pipeline id, and returns the exit code of the merge.
func TestKubernetesScript(t *testing.T) {
	t.Parallel()
	script, err := filepath.Abs("../../docs/ci/kubernetes.sh")
	if err != nil {
		t.Fatal(err)
	}
	w := newWorkspace(t)
	w.env = append(w.env, "CLUSTER="+w.dir)
	w.write(t, ".bin/kubectl", kubectl)
	for _, tc := range []struct {
		merge string
		want  int
	}{{"0", 0}, {"2", 2}, {"", 3}} {
		w.write(t, "code", tc.merge)
		if code, out := w.run(t, "sh", "sh "+script); code != tc.want || out != "the result\n" {
			t.Errorf("the merge exits with %q and the script with %d:\n%s", tc.merge, code, out)
		}
	}
	text, err := os.ReadFile(filepath.Join(w.dir, "pipelines"))
	ids := regexp.MustCompile(`\d+-\d+`).FindAllString(string(text), -1)
	if err != nil || len(ids) != 6 || ids[0] != ids[1] || ids[1] == ids[2] {
		t.Errorf("pipeline ids of the Jobs: %q, %v", text, err)
	}
}
