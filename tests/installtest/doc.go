// Package installtest has the tests that build what users install: the module as the go command fetches it, from a proxy
// and from a repository, and the binaries of a release. Each works on a copy of the source, far from the checkout.
package installtest
