package provision

import (
	"strings"

	"pault.ag/go/debian/version"
)

// debVersion parses the version of a Debian package. A version that breaks the rules of deb-version(7) is older than any other.
func debVersion(text string) version.Version {
	v, err := version.Parse(text)
	if err != nil {
		return version.Version{}
	}
	return v
}

func compareDeb(a, b string) int { return version.Compare(debVersion(a), debVersion(b)) }

// upstreamVersion returns the version that a package's server reports: "8.6.3" for "5:8.6.3-1", "7.0.15" for "5:7.0.15-1~deb12u7".
func upstreamVersion(v string) string {
	up := debVersion(v).Version
	if i := strings.IndexFunc(up, func(r rune) bool { return r != '.' && (r < '0' || r > '9') }); i >= 0 {
		up = up[:i]
	}
	return strings.TrimRight(up, ".")
}
