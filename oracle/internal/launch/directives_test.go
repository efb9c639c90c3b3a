package launch

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle"
)

func TestNegotiate(t *testing.T) {
	for name, c := range map[string]struct {
		needs, refuses []string
		says           string
	}{
		"takes all":            {},
		"only in cluster mode": {needs: []string{"cluster-enabled"}, refuses: []string{"save"}},
		"Redis after 8.6":      {needs: []string{busProtection}, says: "set " + busProtection + " to no"},
		"a misleading message": {refuses: []string{"loglevel"}, says: "cannot save in dir"},
		"only the port":        {refuses: Only("port").LeftOut()},
	} {
		ds, err := Negotiate([]string{"server"}, func(ds Directives) error {
			if slices.ContainsFunc(c.needs, func(d string) bool { return !ds[d] }) || slices.ContainsFunc(c.refuses, func(d string) bool { return ds[d] }) {
				return &oracle.ExitError{Log: c.says}
			}
			return nil
		})
		if err != nil || !slices.Equal(ds.LeftOut(), c.refuses) || ds[busProtection] != slices.Contains(c.needs, busProtection) {
			t.Errorf("%s: accepts %v, %v", name, ds, err)
		}
	}
}

// Only an exit is a refusal: a server that hangs is not started again and again.
func TestNegotiateStopsAtOtherFailures(t *testing.T) {
	starts := 0
	_, err := Negotiate([]string{"server"}, func(Directives) error { starts++; return oracle.ErrSilent })
	if !errors.Is(err, oracle.ErrSilent) || starts != 1 {
		t.Errorf("%v after %d starts", err, starts)
	}
}

func TestDefaultsAreDocumented(t *testing.T) {
	page := setuptest.Read(t, "../../../docs/reference/starting.md")
	conf := strings.NewReplacer("port 0\n", "port {port}\n", "DIR", "{dir}").Replace(Only(defaultNames()...).Conf(new(oracle.Port), "DIR", "", nil))
	if !strings.Contains(string(page), "```\n"+conf+"```") {
		t.Errorf("docs/reference/starting.md does not show:\n%s", conf)
	}
}
