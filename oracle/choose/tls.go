package choose

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/slotdiff/slotdiff/internal/base/transport"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/provision"
)

// openTLS opens a driver whose server has shown that it serves TLS.
func openTLS(ctx context.Context, spec oracle.Spec, progress func(string)) (oracle.Driver, error) {
	switch spec.Kind {
	case oracle.SpecBundled:
		return nil, errors.New("the bundled node has no TLS; with --tls, name a server, such as cmd:./my-server or valkey@9.1")
	case oracle.SpecAddr:
		return nil, errors.New("a running server cannot be given the certificates of --tls; let slotdiff start it, as in cmd:./my-server")
	}
	d, err := openKind(ctx, spec, progress)
	if err == nil {
		var n oracle.Node
		if n, err = d.Start(ctx, oracle.NodeSpec{Name: "probe"}); err == nil {
			err = n.Stop()
		}
		if err == nil {
			return d, nil
		}
		err = errors.Join(err, d.Close())
	}
	if _, started := errors.AsType[*oracle.StartError](err); !started {
		return nil, err
	}
	plain, plainErr := openKind(transport.With(ctx, nil), spec, nil)
	if plainErr != nil {
		return nil, err
	}
	hint := cmp.Or(provision.WhyNoTLS(plain.Identity()),
		"it needs a build with TLS (for Redis: make BUILD_TLS=yes), and either {conf} or {cert}, {key} and {ca} in its command line")
	return nil, errors.Join(fmt.Errorf("it starts without TLS, but not with --tls: %s\n%w", hint, err), plain.Close())
}
