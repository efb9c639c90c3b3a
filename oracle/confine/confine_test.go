package confine

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func TestOutputs(t *testing.T) {
	dir := t.TempDir()
	got := Outputs([]string{
		"HOME=" + dir,
		"GOCOVERDIR=" + dir + "/go",
		"GCOV_PREFIX=" + dir + "/gcov/%p",
		"LLVM_PROFILE_FILE=llvm/%p-%m.profraw",
		"ASAN_OPTIONS=detect_leaks=0:log_path=" + dir + "/asan/log",
		"UBSAN_OPTIONS=log_path=stderr",
	}, dir)
	var want []string
	for _, name := range []string{"go", "gcov", "llvm", "asan"} {
		want = append(want, filepath.Join(dir, name))
		if _, err := os.Stat(filepath.Join(dir, name)); err != nil {
			t.Error(err)
		}
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestOnlyAnInputFromAFileIsConfined(t *testing.T) {
	if rules, gap := RulesOf(t.Context()); rules != nil || gap != "" {
		t.Errorf("built-in inputs: rules %v, gap %q", rules, gap)
	}
	if rules, gap := RulesOf(Off(FromFile(t.Context()))); rules != nil || gap != "--unconfined was given" {
		t.Errorf("turned off: rules %v, gap %q", rules, gap)
	}
	if rules, gap := RulesOf(FromFile(t.Context())); rules == nil && gap == "" {
		t.Error("a server is not confined, and nothing says why")
	}
}
