package session

import (
	"net/netip"
	"slices"
	"strings"
)

// LoopbackIP replaces every other name of the local machine.
const LoopbackIP = "127.0.0.1"

// Address is a client address as the input spells it. Neither part has to be valid.
type Address struct{ IP, Port string }

// ParseAddress splits HOST:PORT. Either part may be missing.
func ParseAddress(text string) Address {
	a := Address{IP: text}
	if host, port, ok := strings.CutLast(text, ":"); ok {
		a = Address{strings.Trim(host, "[]"), port}
	}
	if slices.Contains([]string{"", "localhost", "::1", "0.0.0.0"}, a.IP) {
		a.IP = LoopbackIP
	}
	return a
}

func (a Address) String() string { return strings.TrimSuffix(a.IP+":"+a.Port, ":") }

// IsOtherThan reports whether two addresses are certainly of different nodes: their ports differ, or both are names without a port.
func (a Address) IsOtherThan(other Address) bool {
	return a.Port != other.Port || a.Port == "" && a.IP != other.IP
}

// MayBe reports whether two differently spelled addresses may be of the same machine: either is loopback, or one is a host name and the other is not.
func (a Address) MayBe(other Address) bool {
	vague := func(a Address) bool {
		ip, err := netip.ParseAddr(a.IP)
		return err != nil && a.IP != "" || ip == netip.MustParseAddr(LoopbackIP)
	}
	return vague(a) != vague(other) || a.IP == LoopbackIP || other.IP == LoopbackIP
}
