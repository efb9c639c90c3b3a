package report

import (
	"bytes"
	"embed" // for the files of the HTML page
	"fmt"
	"html/template"
	"strings"
	"sync"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

//go:embed page
var pageFiles embed.FS

var page = sync.OnceValue(func() *template.Template {
	return template.Must(template.New("page.tmpl").Funcs(template.FuncMap{
		"word":   wordOfVerdict,
		"class":  func(w outcome.Word) string { return strings.ReplaceAll(string(w), " ", "-") },
		"took":   took,
		"css":    func() template.CSS { return template.CSS(pageFile("page.css")) },
		"script": func() template.JS { return template.JS(pageFile("page.js")) },
	}).ParseFS(pageFiles, "page/*.tmpl"))
})

// pageFile returns an embedded file that is included in the page verbatim.
func pageFile(name string) string {
	b, err := pageFiles.ReadFile("page/" + name)
	if err != nil {
		panic(err) // it is embedded
	}
	return string(b)
}

// HTML renders a run as one page: the verdict, a table of the areas, the causes, and every case, collapsed. Each cause and case has a URL
// fragment that expands it. The page refers to nothing outside the run directory, and needs JavaScript only for search and the copy
// buttons.
func HTML(s *evidence.Summary) ([]byte, error) {
	var b bytes.Buffer
	if err := page().Execute(&b, newPage(withoutFixesInControl(s))); err != nil {
		return nil, fmt.Errorf("report: %w", err)
	}
	return b.Bytes(), nil
}

// FromDir renders the page of a run directory.
func FromDir(dir string) ([]byte, error) {
	s, err := evidence.ReadSummary(dir)
	if err != nil {
		return nil, err
	}
	return HTML(s)
}
