package rediscov

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/app/setup/linecov"
	"github.com/slotdiff/slotdiff/harness/scenario/contract"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/setuptest"
)

// fakeFiles has every function of the anchors and the module API, with one line that took one of two branches. The idle one never ran.
func fakeFiles(idle string) map[string]*linecov.File {
	names := slices.Clone(moduleAPI)
	for _, functions := range anchorFunctions {
		names = append(names, functions...)
	}
	files := map[string]*linecov.File{}
	for _, name := range measuredFiles {
		files[name] = &linecov.File{Functions: map[string]*linecov.Function{}, Lines: map[int]*linecov.Line{}}
	}
	for i, name := range names {
		n := map[bool]int64{true: 0, false: 3}[name == idle]
		files["cluster.c"].Functions[name] = &linecov.Function{Calls: n}
		files["cluster.c"].Lines[i+1] = &linecov.Line{Function: name, Count: n, Branches: []int64{n, 0}}
	}
	return files
}

func TestGaps(t *testing.T) {
	f := &linecov.File{
		Functions: map[string]*linecov.Function{"main": {Calls: 1}},
		Lines:     map[int]*linecov.Line{7: {Function: "main", Count: 1, Branches: []int64{1, 0}}, 8: {Function: "main"}, 9: {Function: "main"}},
	}
	if got := functionsOf("toy.c", f)[0].gaps(); got != "toy.c main: lines 8-9; branches in 7\n" {
		t.Error(got)
	}
}

func TestReport(t *testing.T) {
	files := fakeFiles("clusterPromoteSelfToMaster")
	r, err := newReport(files)
	if err != nil {
		t.Fatal(err)
	}
	n := len(files["cluster.c"].Functions) - len(moduleAPI)
	if r.Total.Lines != (contract.Share{Covered: n - 1, Of: n}) || r.Total.Branches != (contract.Share{Covered: n - 1, Of: 2 * n}) {
		t.Errorf("total of %d functions: %+v", n, r.Total)
	}
	if r.ModuleAPI.Functions.Of != len(moduleAPI) || len(r.Anchors) != len(contract.Anchors())-1 {
		t.Errorf("%d anchors, module API %+v", len(r.Anchors), r.ModuleAPI)
	}
	if got := r.IdleAnchorFunctions(); !slices.Equal(got, []string{"A25 clusterPromoteSelfToMaster"}) {
		t.Errorf("idle: %v", got)
	}
	var text strings.Builder
	if err := r.WriteText(&text, false); err != nil {
		t.Fatal(err)
	}
	const want = "A25 1/2 50.0 % 1/4 25.0 % 1/2 50.0 % clusterPromoteSelfToMaster never ran"
	if !strings.Contains(strings.Join(strings.Fields(text.String()), " "), want) {
		t.Errorf("want %s in\n%s", want, &text)
	}
	delete(files, "cluster.c")
	if _, err := newReport(files); err == nil {
		t.Error("a report without cluster.c")
	}
}

func TestMeasurementOfAnEarlierRelease(t *testing.T) {
	longtest.Slow(t)
	d := Dir(t.TempDir())
	setuptest.Write(t, filepath.Join(string(d), countersName), "counts")
	script := "#!/bin/sh\ntest \"$SLOTDIFF_GCOV_EXPORT\" && /bin/mkdir \"$GCOV_PREFIX\" && /bin/cp \"$0.counters\" \"$GCOV_PREFIX/cluster.gcda\"\n"
	if err := errors.Join(os.WriteFile(d.Server(), []byte(script), 0o755), d.Check()); err != nil {
		t.Fatal(err)
	}
	for range 2 { // the second report starts from no files, as the first did
		data, err := d.dataFiles(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if got := setuptest.Read(t, filepath.Join(data, "cluster.gcda")); string(got) != "counts" {
			t.Errorf("it wrote %q", got)
		}
	}
}
