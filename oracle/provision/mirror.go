package provision

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
)

// mirrorVariable names a Debian mirror in place of the one that the host's apt uses.
const mirrorVariable = "SLOTDIFF_DEBIAN_MIRROR"

// mirror is a Debian archive.
type mirror struct {
	uri    string
	from   string // the file or variable that names it
	direct bool   // it is read without apt
	dated  bool   // its lists are those of a past day, and have expired
}

// chooseMirror returns the mirror that the user has named, else that of the host's apt.
func chooseMirror() (mirror, error) {
	if runtime.GOOS != "linux" {
		return mirror{}, errors.New("the packages run only on Linux")
	}
	if uri := os.Getenv(mirrorVariable); uri != "" {
		return namedMirror(uri, mirrorVariable)
	}
	m, err := mirror{}, haveTools()
	if err == nil {
		m, err = findMirror("/etc/apt")
	}
	if err != nil {
		return m, fmt.Errorf("%w; set %s to the URL of a Debian mirror", err, mirrorVariable)
	}
	return m, nil
}

// namedMirror returns the mirror at uri, which is read with apt if apt can verify its signatures.
func namedMirror(uri, from string) (mirror, error) {
	m := mirror{uri: strings.TrimRight(uri, "/"), from: from}
	if exists(archiveKeyring) && haveTools() == nil {
		return m, nil
	}
	m.direct = true
	return m, checkDirect(m)
}

// aptSource is one repository in apt's sources.
type aptSource struct {
	uri, signedBy      string
	suites, components []string
}

// findMirror returns the main Debian mirror of the host's apt configuration, which
// lies below etc ("/etc/apt").
func findMirror(etc string) (best mirror, err error) {
	bestRank := 0
	for _, pattern := range []string{"sources.list", "sources.list.d/*.list", "sources.list.d/*.sources"} {
		files, err := filepath.Glob(filepath.Join(etc, pattern))
		if err != nil {
			return mirror{}, err
		}
		for _, file := range files {
			text, _ := os.ReadFile(file) // it may be unreadable, such as a list that contains a password
			read := readList
			if strings.HasSuffix(file, ".sources") {
				read = readDeb822
			}
			for _, s := range read(string(text)) {
				s.uri = firstMirror(s.uri)
				if rank := s.rank(filepath.Base(file)); rank > bestRank {
					best, bestRank = mirror{uri: strings.TrimRight(s.uri, "/"), from: file}, rank
				}
			}
		}
	}
	if bestRank == 0 {
		return mirror{}, fmt.Errorf("none of apt's sources in %s is Debian's archive", etc)
	}
	return best, nil
}

// firstMirror resolves mirror+file:PATH, which names a list of mirrors (apt-transport-mirror(1)).
func firstMirror(uri string) string {
	list, ok := strings.CutPrefix(uri, "mirror+file:")
	if !ok {
		return uri
	}
	text, _ := os.ReadFile(list) // without the list, the source is unusable
	for line := range strings.Lines(string(text)) {
		if f := strings.Fields(line); len(f) > 0 && !strings.HasPrefix(f[0], "#") {
			return f[0]
		}
	}
	return ""
}

// rank says how likely a source in the named file is to be Debian's main archive; zero means that it is not. Vendors such as
// Docker also have paths that end in "debian", but their own keys, components and files.
func (s aptSource) rank(file string) int {
	u, err := url.Parse(s.uri)
	security := strings.Contains(s.uri, "debian-security") || len(s.suites) > 0 && !slices.ContainsFunc(s.suites, func(suite string) bool {
		return !strings.HasSuffix(suite, "-security") && !strings.HasSuffix(suite, "/updates")
	})
	switch {
	case err != nil || s.uri == "" || u.Scheme == "cdrom" || security || len(s.components) > 0 && !slices.Contains(s.components, "main"):
		return 0
	case strings.Contains(s.signedBy, "debian-archive-"):
		return 3
	case s.signedBy != "" || path.Base(strings.TrimRight(cmp.Or(u.Path, u.Opaque), "/")) != "debian":
		return 0
	case file == "sources.list" || strings.HasPrefix(file, "debian."):
		return 2
	}
	return 1
}

// readList reads the one-line format: "deb [options] URI suite component...".
func readList(text string) (sources []aptSource) {
	for line := range strings.Lines(text) {
		line, _, _ = strings.Cut(line, "#")
		words := strings.Fields(line)
		if len(words) < 2 || words[0] != "deb" {
			continue
		}
		var s aptSource
		if words = words[1:]; strings.HasPrefix(words[0], "[") {
			end := slices.IndexFunc(words, func(w string) bool { return strings.HasSuffix(w, "]") })
			for _, option := range words[:end+1] {
				if key, ok := strings.CutPrefix(strings.Trim(option, "[]"), "signed-by="); ok {
					s.signedBy = key
				}
			}
			words = words[end+1:]
		}
		if len(words) >= 2 {
			s.uri, s.suites, s.components = words[0], words[1:2], words[2:]
			sources = append(sources, s)
		}
	}
	return sources
}

// readDeb822 reads the paragraph format of .sources files.
func readDeb822(text string) (sources []aptSource) {
	for para := range strings.SplitSeq(strings.ReplaceAll(text, "\r\n", "\n"), "\n\n") {
		fields := map[string]string{}
		last := ""
		for line := range strings.Lines(para) {
			switch {
			case strings.HasPrefix(line, "#"):
			case strings.HasPrefix(line, " ") || strings.HasPrefix(line, "\t"):
				fields[last] += " " + line
			default:
				k, v, _ := strings.Cut(line, ":")
				last = strings.ToLower(strings.TrimSpace(k))
				fields[last] = v
			}
		}
		enabled := strings.TrimSpace(fields["enabled"])
		if enabled == "no" || enabled == "false" || !slices.Contains(strings.Fields(fields["types"]), "deb") {
			continue
		}
		for uri := range strings.FieldsSeq(fields["uris"]) {
			sources = append(sources, aptSource{
				uri, strings.TrimSpace(fields["signed-by"]), strings.Fields(fields["suites"]), strings.Fields(fields["components"]),
			})
		}
	}
	return sources
}
