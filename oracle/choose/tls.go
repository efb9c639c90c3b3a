package choose

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/slotdiff/slotdiff/internal/transport"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/process"
	"github.com/slotdiff/slotdiff/oracle/provision"
)

// openTLS opens a driver whose server has shown that it serves TLS.
func openTLS(ctx context.Context, spec oracle.Spec, extras process.Extras) (oracle.Driver, error) {
	switch spec.Kind {
	case oracle.SpecBundled:
		return nil, errors.New("the bundled node has no TLS; with --tls, name a server, such as cmd:./my-server or valkey@9.1")
	case oracle.SpecAddr:
		return nil, errors.New("a running server cannot be given the certificates of --tls; let slotdiff start it, as in cmd:./my-server")
	}
	d, err := openKind(ctx, spec, extras)
	if err == nil {
		err = startOrClose(ctx, d)
	}
	if err != nil {
		return nil, blameTLS(ctx, spec, err)
	}
	return d, nil
}

// startOrClose starts and stops one server. It closes the driver if that fails.
func startOrClose(ctx context.Context, d oracle.Driver) error {
	n, err := d.Start(ctx, oracle.NodeSpec{Name: "probe"})
	if err == nil {
		err = n.Stop()
	}
	if err != nil {
		return errors.Join(err, d.Close())
	}
	return nil
}

// blameTLS adds a hint to the error of a server that starts only without TLS. It returns any other error as it is.
func blameTLS(ctx context.Context, spec oracle.Spec, err error) error {
	if _, ok := errors.AsType[*oracle.StartError](err); !ok {
		return err
	}
	plain, plainErr := openKind(transport.With(ctx, nil), spec, process.Extras{})
	if plainErr != nil {
		return err
	}
	hint := cmp.Or(provision.WhyNoTLS(plain.Identity()),
		"it needs a build with TLS (for Redis: make BUILD_TLS=yes), and either {conf} or {cert}, {key} and {ca} in its command line")
	return errors.Join(fmt.Errorf("it starts without TLS, but not with --tls: %s\n%w", hint, err), plain.Close())
}
