// Package netns runs this program again in a network namespace that has only loopback, where a server may be given any address because it
// can reach none. It needs Linux, and either root or unprivileged user namespaces.
//
// It does not decide what runs there.
//
// Limit: on macOS there are no namespaces, and cases that need addresses such as 127.0.0.2 are skipped until lo0 has those aliases.
package netns

import "errors"

// ErrUnavailable says that nothing was run, because no namespace could be made or the program declined to run in it.
var ErrUnavailable = errors.New("cannot run in a network namespace")
