//go:build slow

package choose_test

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/choose"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
	"github.com/slotdiff/slotdiff/oracle/process"
)

func spec(t *testing.T, s string) oracle.Spec {
	t.Helper()
	sp, err := oracle.ParseSpec(s)
	if err != nil {
		t.Fatal(err)
	}
	return sp
}

func TestAutoOnABareMachine(t *testing.T) {
	setuptest.BareMachine(t)
	c, err := choose.Open(t.Context(), oracle.Spec{Kind: oracle.SpecAuto}, process.Extras{})
	if err != nil {
		t.Fatal(err)
	}
	if !c.Recorded() || c.Identity.How != oracle.Recorded {
		t.Errorf("chose %s", c.Identity)
	}
	why := strings.Join(c.Why, "\n")
	for _, want := range []string{"NO SERVER RUNS", "no container: ", "dead.sock", "no process: ", "no redis-server", "apt-get is not installed"} {
		if !strings.Contains(why, want) {
			t.Errorf("%q is not in:\n%s", want, why)
		}
	}
	// A server that is requested by name is never replaced by another.
	for _, s := range []string{"container", "process", "debian:valkey@9", "process:/absent"} {
		if _, err := choose.Open(t.Context(), spec(t, s), process.Extras{}); err == nil || !strings.HasPrefix(err.Error(), s+": ") {
			t.Errorf("%s: %v", s, err)
		}
		if _, err := choose.Get(t.Context(), spec(t, s), nil); err == nil {
			t.Errorf("get %s succeeded", s)
		}
	}
	for _, o := range choose.List(t.Context()) {
		switch o.Spec {
		case "recorded":
			if !o.Auto || o.State != choose.Ready {
				t.Errorf("%+v", o)
			}
		case "bundled":
		default:
			if o.Auto || o.State != choose.No || o.Detail == "" {
				t.Errorf("%+v", o)
			}
		}
	}
}

// Nobody reads a warning in CI, and just gate must not pass without Redis.
func TestNoStandInForLiveOrInCI(t *testing.T) {
	setuptest.BareMachine(t)
	for name, ci := range map[string]string{"live": "", "auto": "true"} {
		t.Setenv("CI", ci)
		if _, err := choose.Open(t.Context(), spec(t, name), process.Extras{}); err == nil || !strings.Contains(err.Error(), "--oracle recorded") {
			t.Errorf("%s with CI=%s: %v", name, ci, err)
		}
		if c, err := choose.Open(t.Context(), spec(t, "recorded"), process.Extras{}); err != nil || !c.Recorded() {
			t.Errorf("the named recording with CI=%s: %v", ci, err)
		}
	}
}

func TestNamed(t *testing.T) {
	oracletest.Release(t, "redis", "8.6")
	bin := oracletest.Binary(t)
	t.Setenv("DOCKER_HOST", "unix://"+filepath.Join(t.TempDir(), "dead.sock"))
	for _, s := range []string{"auto", "process", "debian:redis@8.6", "cmd:" + strings.Join(bin.Argv, " ")} {
		c, err := choose.Open(t.Context(), spec(t, s), process.Extras{})
		if err != nil {
			t.Errorf("%s: %v", s, err)
			continue
		}
		if c.Recorded() || !oracle.MatchVersion(c.Identity.Version, "8.6") || !strings.Contains(c.Why[0], c.Identity.String()) {
			t.Errorf("%s: %s\n%s", s, c.Identity, strings.Join(c.Why, "\n"))
		}
		if s == "auto" && !strings.Contains(strings.Join(c.Why, "\n"), "no container: ") {
			t.Errorf("auto does not say why it has no container: %q", c.Why)
		}
		if c.Driver != nil {
			if err := c.Driver.Close(); err != nil {
				t.Error(err)
			}
		}
	}
	c, err := choose.Open(t.Context(), spec(t, "recorded"), process.Extras{})
	if err != nil || !c.Recorded() {
		t.Errorf("recorded: %+v %v", c, err)
	}
	got, err := choose.Get(t.Context(), spec(t, "debian:redis@8.6"), nil)
	if err != nil || !strings.Contains(got, "redis 8.6") {
		t.Errorf("get: %q %v", got, err)
	}
	if _, err := choose.Get(t.Context(), spec(t, "recorded"), nil); err == nil {
		t.Error("a recording was provisioned")
	}
	auto := 0
	for _, o := range choose.List(t.Context()) {
		if o.Auto {
			auto++
			if o.Spec != "process" {
				t.Errorf("auto would pick %+v", o)
			}
		}
	}
	if auto != 1 {
		t.Errorf("auto picks %d", auto)
	}
}
