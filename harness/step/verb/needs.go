package verb

import (
	"fmt"

	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/oracle"
)

// These are the values of the header "needs" that concern where and how a run takes place, and not its servers.
const (
	// needX86 is the need of a case that shows the last digits of a computation. C's long double has 80 bits only on x86, and compilers for
	// arm64 fuse multiplications and additions.
	needX86 = "x86"
	// needTLS is the need of a case that is written for TLS. Its nodes have TLS in any run.
	needTLS = "tls"
	// needPlaintext is the need of a case whose answers are right only without TLS.
	needPlaintext = "plaintext"
)

// hostAddresses maps values of the header "needs" to the address that the loopback interface must then have.
var hostAddresses = map[string]string{"ipv6": "::1", "loopback-range": "127.0.0.2"}

// Declared is what the header of a case lists under "needs".
type Declared struct {
	Capabilities oracle.Capabilities
	Features     feature.Set
	// Addresses are the IP addresses that the loopback interface must have.
	Addresses []string
	// X86 is set if the case's answers hold only on an x86 processor. Plaintext is set if they hold only without TLS.
	X86, Plaintext bool
	// Err reports the first unknown name in the list.
	Err error
}

func declared(needs []string) (d Declared) {
	for _, name := range needs {
		switch {
		case name == needX86:
			d.X86 = true
		case name == needPlaintext:
			d.Plaintext = true
		case hostAddresses[name] != "":
			d.Addresses = append(d.Addresses, hostAddresses[name])
		default:
			capability, f, err := ParseNeed(name)
			d.Capabilities |= capability
			d.Features |= f
			if err != nil && d.Err == nil {
				d.Err = fmt.Errorf("needs: %w", err)
			}
		}
	}
	return d
}

// ParseNeed parses a name from the header "needs" or from a step's condition. It may name a capability of drivers, a feature of servers, or
// both.
func ParseNeed(name string) (oracle.Capabilities, feature.Set, error) {
	capability, err := oracle.ParseCapability(name)
	f, notFeature := feature.Parse(name)
	if err != nil && notFeature != nil {
		return 0, 0, fmt.Errorf("%w, or a feature: %s", err, feature.All|feature.TLS)
	}
	return capability, f, nil
}
