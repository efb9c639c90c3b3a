package pack

import (
	"crypto/sha256"
	"fmt"
	"go/scanner"
	"go/token"
	"os"
	"path/filepath"

	"github.com/slotdiff/slotdiff/harness/scenario"
)

// Sources are the files of the cache and of the decisions that it stores.
var Sources = []string{"node/cluster/decisions.go", "node/cluster/route.go", "node/server/remember.go"}

// tolerance is how far the number of cases may be from the measured one, in percent. Measuring takes minutes, which is too much to ask
// for every new case.
const tolerance = 10

// Basis is what a measurement was made of.
type Basis struct {
	// Cases is the number of cases that were selected, mixed ones aside.
	Cases int `json:"cases"`
	// Sources has the SHA-256 of each source file without its comments and layout. It is empty outside a checkout.
	Sources map[string]string `json:"sources,omitempty"`
}

// BasisOf returns the basis of a measurement with these cases in the checkout at root. An empty root is no checkout.
func BasisOf(root string, cases []*scenario.Case) (Basis, error) {
	b := Basis{Sources: map[string]string{}}
	for _, c := range cases {
		if len(c.Header.Mixes) == 0 {
			b.Cases++
		}
	}
	if root == "" {
		return b, nil
	}
	for _, name := range Sources {
		text, err := os.ReadFile(filepath.Join(root, filepath.FromSlash(name)))
		if err != nil {
			return b, err
		}
		b.Sources[name] = sourceDigest(text)
	}
	return b, nil
}

func sourceDigest(source []byte) string {
	var s scanner.Scanner
	s.Init(token.NewFileSet().AddFile("", -1, len(source)), source, nil, 0)
	sum := sha256.New()
	for _, tok, text := s.Scan(); tok != token.EOF; _, tok, text = s.Scan() {
		fmt.Fprintln(sum, tok, text)
	}
	return fmt.Sprintf("%x", sum.Sum(nil))
}

// Stale returns the reasons why a measurement on b does not hold for now.
func (b Basis) Stale(now Basis) []string {
	var reasons []string
	for _, name := range Sources {
		if b.Sources[name] != now.Sources[name] {
			reasons = append(reasons, name+" has changed")
		}
	}
	if 100*max(b.Cases-now.Cases, now.Cases-b.Cases) > tolerance*now.Cases {
		reasons = append(reasons, fmt.Sprintf("it was measured on %d cases, and the suite has %d", b.Cases, now.Cases))
	}
	return reasons
}
