package main

import (
	"errors"
	"os"
	"path/filepath"

	"github.com/slotdiff/slotdiff/internal/lazyre"
)

var (
	latestVersion = lazyre.New(`(?m)^## (v[0-9.]+)$`)
	pin           = lazyre.New(`/slotdiff@v[0-9.]+`)
)

// pinRecipes makes the recipes in docs/ci install the latest version in the changelog of a checkout.
func pinRecipes(source string) error {
	changelog, err := os.ReadFile(filepath.Join(source, "CHANGELOG.md"))
	if err != nil {
		return err
	}
	version := latestVersion.FindStringSubmatch(string(changelog))
	if version == nil {
		return errors.New("CHANGELOG.md has no heading with a version")
	}
	recipes, _ := filepath.Glob("docs/ci/*") // the pattern is valid
	for _, name := range recipes {
		text, err := os.ReadFile(name)
		if err == nil {
			err = os.WriteFile(name, []byte(pin.ReplaceAllString(string(text), "/slotdiff@"+version[1])), 0o644)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
