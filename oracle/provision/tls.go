package provision

import (
	"context"
	"os"
	"strings"

	"github.com/slotdiff/slotdiff/oracle"
)

// One of these ends the Source of a server that was built from a release archive.
const (
	hasTLS    = " with TLS"
	noHeaders = " without TLS"
	tlsFailed = " without TLS, which did not compile"
)

const installHeaders = "install OpenSSL's headers (libssl-dev or openssl-devel), and slotdiff builds it again with TLS"

// WhyNoTLS explains why a server that slotdiff has built has no TLS, and what to do. It is empty for any other server.
func WhyNoTLS(id oracle.Identity) string {
	switch {
	case strings.HasSuffix(id.Source, noHeaders):
		return "it was " + id.Source + "; " + installHeaders
	case strings.HasSuffix(id.Source, tlsFailed):
		dir, _ := release{version: id.Version}.dir() // the server is there
		return "it was " + id.Source + "; to try again and see the compiler's error, remove " + dir
	}
	return ""
}

// haveOpenSSL reports whether the compiler finds OpenSSL's headers.
func haveOpenSSL(ctx context.Context) bool {
	return buildStep(ctx, "/", "cc", "-E", "-include", "openssl/ssl.h", "-x", "c", os.DevNull) == nil
}

// couldHaveTLS reports whether s was built without headers that are now installed.
func couldHaveTLS(ctx context.Context, s *Server) bool {
	return strings.HasSuffix(s.Source, noHeaders) && haveOpenSSL(ctx)
}

// withTLS builds a cached server again if it could have TLS. If that fails, s is still better than none.
func withTLS(ctx context.Context, s *Server, p Progress) *Server {
	if !couldHaveTLS(ctx, s) {
		return s
	}
	r, err := archiveOf(ctx, Want{s.Product, s.Version})
	if err == nil {
		var rebuilt *Server
		if rebuilt, err = r.build(ctx, p); err == nil {
			return rebuilt
		}
	}
	p.say("redis %s in the cache has no TLS, and cannot be built again: %v", s.Version, err)
	return s
}
