package oracle

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/internal/suggest"
	"github.com/slotdiff/slotdiff/oracle/references"
)

// The contract's series of Redis, the release that the cases are recorded from, and its image. Patch releases change answers, so any
// other one is a reference of its own.
const (
	BaselineProduct = "redis"
	BaselineVersion = "8.6"
	BaselineImage   = BaselineProduct + ":" + references.DefaultVersion
)

// RecordedRelease returns the server that the cases are recorded from.
func RecordedRelease() Identity {
	return Identity{Product: BaselineProduct, Version: references.DefaultVersion}
}

// Spec is the parsed value of --oracle or --target.
type Spec struct {
	Kind    SpecKind
	Image   string           // container: the image, empty for the default
	Path    string           // process: the executable, empty to find one
	Product string           // debian and release: one of [references.Products]
	Version string           // debian and release: "8.6", "9", or empty for the newest
	Addrs   []netip.AddrPort // addr: loopback addresses of the client ports
	Command []string         // cmd: program and arguments; container: arguments
	Set     string           // recorded: the set of answers, empty for those in the case files
}

// SpecKind is the word before the colon.
type SpecKind string

// The kinds of spec.
const (
	SpecAuto      SpecKind = "auto"
	SpecLive      SpecKind = "live"
	SpecContainer SpecKind = "container"
	SpecProcess   SpecKind = "process"
	SpecDebian    SpecKind = "debian"
	SpecAddr      SpecKind = "addr"
	SpecRecorded  SpecKind = "recorded"
	SpecNone      SpecKind = "none"
	SpecBundled   SpecKind = "bundled"
	SpecCmd       SpecKind = "cmd"
	// SpecRelease is written without its word, as PRODUCT@VERSION.
	SpecRelease SpecKind = "release"
)

// SpecForm is one way of writing a Spec, for help texts and errors.
type SpecForm struct{ Form, Means string }

// SpecForms lists every way of writing a Spec.
func SpecForms() []SpecForm {
	return []SpecForm{
		{"auto", "a container, else a process, else the recording; in CI, the same as live"},
		{"live", "Redis " + references.DefaultVersion + " in a container, else as a process; never another release or the recording"},
		{"container[:IMAGE [ARG...]]", "a container of IMAGE, " + BaselineImage + " by default; ARG as for cmd"},
		{"process[:PATH]", "the redis-server at PATH; without PATH the one found or provisioned here"},
		{"PRODUCT@VERSION", "a release of redis, valkey or redict from a package, an image or its archive: redis@7.4"},
		{"debian:PRODUCT[@VERSION]", "the same, from Debian's packages: debian:redis@8.6, debian:valkey@9"},
		{"addr:HOST:PORT[,HOST:PORT...]", "empty, unused servers that run on loopback; slotdiff resets them"},
		{"cmd:PROGRAM [ARG...]", "any server; ARG may use {port}, {busport}, {dir} and {conf}, else {conf} is appended"},
		{"bundled", "slotdiff's own node"},
		{"recorded[:SET]", "recorded answers: those in the cases, valkey-9.1 and the like, any, or a directory from record --answers"},
		{"none", "no reference, for the fuzzers that check a server against itself"},
	}
}

func specForms() string {
	var forms []string
	for _, f := range SpecForms() {
		forms = append(forms, f.Form)
	}
	return strings.Join(forms, " | ")
}

// ParseSpec parses a value of --oracle or --target. The error says what is wrong and lists the valid forms.
func ParseSpec(s string) (Spec, error) {
	sp, cause := parseSpec(s)
	if cause != nil {
		return Spec{}, fmt.Errorf("server %q: %w; want %s", s, cause, specForms())
	}
	return sp, nil
}

func parseSpec(s string) (Spec, error) {
	word, arg, colon := strings.Cut(s, ":")
	sp := Spec{Kind: SpecKind(word)}
	if colon && arg == "" {
		return sp, fmt.Errorf("nothing follows the colon")
	}
	if !colon && strings.Contains(word, "@") {
		sp.Kind = SpecRelease
		return sp, sp.setRelease(word)
	}
	switch sp.Kind {
	case SpecRecorded:
		sp.Set = arg
	case SpecAuto, SpecLive, SpecBundled, SpecNone:
		if colon {
			return sp, fmt.Errorf("%s takes no argument", word)
		}
	case SpecContainer:
		words, err := splitCommand(arg)
		if err != nil {
			return sp, err
		}
		if colon && (len(words) == 0 || words[0] == "" || strings.HasPrefix(words[0], "-")) {
			return sp, fmt.Errorf("no image given")
		}
		if len(words) > 0 {
			sp.Image = words[0]
		}
		if len(words) > 1 {
			sp.Command = words[1:]
		}
	case SpecProcess:
		sp.Path = arg
	case SpecDebian:
		return sp, sp.setRelease(arg)
	case SpecAddr:
		for a := range strings.SplitSeq(arg, ",") {
			ap, err := parseLoopback(a)
			if err != nil {
				return sp, err
			}
			sp.Addrs = append(sp.Addrs, ap)
		}
	case SpecCmd:
		var err error
		if sp.Command, err = splitCommand(arg); err != nil {
			return sp, err
		}
		if len(sp.Command) == 0 {
			return sp, fmt.Errorf("no command given")
		}
	default:
		return sp, fmt.Errorf("unknown kind of server%s", hint(word))
	}
	return sp, nil
}

// setRelease parses PRODUCT[@VERSION].
func (s *Spec) setRelease(text string) error {
	var at bool
	s.Product, s.Version, at = strings.Cut(text, "@")
	if !slices.Contains(references.Products(), s.Product) {
		return fmt.Errorf("the product %q is none of %s", s.Product, strings.Join(references.Products(), ", "))
	}
	if _, ok := parseVersion(s.Version); at && !ok {
		return fmt.Errorf("the version %q is not a dotted number such as %s", s.Version, BaselineVersion)
	}
	return nil
}

// hint suggests the kind closest to a word, preceded by a comma. It returns "" if none is close.
func hint(word string) string {
	var kinds []string
	for _, f := range SpecForms() {
		kind, _, _ := strings.Cut(f.Form, ":")
		kind, _, _ = strings.Cut(kind, "[")
		kinds = append(kinds, kind)
	}
	if near := suggest.DidYouMean(word, kinds); near != "" {
		return ", " + near
	}
	return ""
}

// parseLoopback accepts only addresses that stay on this machine: slotdiff empties the servers it tests, and must never reach one
// elsewhere.
func parseLoopback(s string) (netip.AddrPort, error) {
	numeric := s
	if port, ok := strings.CutPrefix(s, "localhost:"); ok {
		numeric = "127.0.0.1:" + port
	}
	ap, err := netip.ParseAddrPort(numeric)
	if err != nil {
		return ap, fmt.Errorf("the address %q is not HOST:PORT with a numeric host", s)
	}
	if !ap.Addr().IsLoopback() {
		return ap, fmt.Errorf("the address %q is not on loopback", s)
	}
	if ap.Port() == 0 {
		return ap, fmt.Errorf("the address %q has port 0", s)
	}
	return ap, nil
}

// String returns the form that ParseSpec reads.
func (s Spec) String() string {
	arg := ""
	switch s.Kind {
	case SpecContainer:
		arg = strings.TrimSpace(s.Image + " " + joinCommand(s.Command))
	case SpecProcess:
		arg = s.Path
	case SpecDebian:
		arg = s.Product
		if s.Version != "" {
			arg += "@" + s.Version
		}
	case SpecRelease:
		return s.Product + "@" + s.Version
	case SpecAddr:
		var a []string
		for _, ap := range s.Addrs {
			a = append(a, ap.String())
		}
		arg = strings.Join(a, ",")
	case SpecCmd:
		arg = joinCommand(s.Command)
	case SpecRecorded:
		arg = s.Set
	}
	if arg == "" {
		return string(s.Kind)
	}
	return string(s.Kind) + ":" + arg
}
