package campaign

import (
	"bytes"
	"html/template"
	"os"
	"path/filepath"
	"strings"
)

// These HTML files are written only for engines that render episodes as timelines. The report links to the timelines.
const (
	reportFile   = "report.html"
	timelineFile = "timeline.html"
)

var reportPage = template.Must(template.New("").Parse(`<!DOCTYPE html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">
<title>slotdiff fuzz {{.Engine}}</title>
<style>
body { max-width: 1200px; margin: 0 auto; padding: 20px; font: 14px/1.45 system-ui, sans-serif; }
pre { white-space: pre-wrap; overflow-wrap: anywhere; }
</style>
<h1>slotdiff fuzz {{.Engine}}</h1>
<h2>Timelines</h2>
<ul>
{{range .Links}}<li><a href="{{.Path}}">{{.Title}}</a></li>
{{end}}</ul>
<h2>Summary</h2>
<pre>{{.Text}}</pre>
</html>
`))

type timelineLink struct{ Path, Title string }

// timelines returns the timelines that are in the campaign's directory, with paths relative to it.
func (s *Summary) timelines() (links []timelineLink) {
	add := func(path, title string) {
		if _, err := os.Stat(filepath.Join(s.Dir, path)); err == nil {
			links = append(links, timelineLink{path, title})
		}
	}
	for _, g := range s.Findings {
		add("findings/"+filepath.Base(g.Dir)+"/"+timelineFile, g.Cause)
	}
	add(timelineFile, "the last episode")
	return links
}

// writeReport writes a page with the summary and a link to each timeline. A campaign without timelines has no such page.
func (s *Summary) writeReport() error {
	links := s.timelines()
	if links == nil {
		return nil
	}
	var text strings.Builder
	var page bytes.Buffer
	if err := s.WriteText(&text); err != nil {
		return err
	}
	if err := reportPage.Execute(&page, map[string]any{"Engine": s.Engine, "Links": links, "Text": text.String()}); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(s.Dir, reportFile), page.Bytes(), 0o644)
}
