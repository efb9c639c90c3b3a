package drive

import (
	"context"
	"slices"

	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/oracle"
)

// Formats says which of two builds refuses the other's data, as a build does whose RDB version is lower. The zero value allows any
// cluster of both.
type Formats struct{ TargetRefuses, ReferenceRefuses bool }

// ProbeFormats gives each build a payload that the other build has made. It uses the payload of FUNCTION DUMP, which has the RDB version and needs no
// slot.
func ProbeFormats(ctx context.Context, target, reference *Server) Formats {
	ofTarget, _ := exchangePayload(ctx, target.Driver, "")
	ofReference, referenceRefuses := exchangePayload(ctx, reference.Driver, ofTarget)
	if ofTarget == ofReference {
		return Formats{}
	}
	_, targetRefuses := exchangePayload(ctx, target.Driver, ofReference)
	return Formats{TargetRefuses: targetRefuses, ReferenceRefuses: referenceRefuses}
}

// exchangePayload returns a server's own payload, and whether the server refuses the payload other, which may be empty. If a server cannot restore
// even its own payload, that says nothing about formats, and both results are zero.
func exchangePayload(ctx context.Context, d oracle.Driver, other string) (own string, refuses bool) {
	ctx = register.Probing(ctx, "the probe of the RDB version", func(ctx context.Context, d oracle.Driver) { exchangePayload(ctx, d, other) })
	n, err := feature.Start(ctx, d, specWith("probe", nil))
	if err != nil {
		return "", false // the first episode reports a server that does not start
	}
	defer func() { _ = n.Stop() }() // the driver's Close reports a node that is left over
	conn, err := client.Dial(ctx, n.Addr(), Patience)
	if err != nil {
		return "", false
	}
	defer conn.Close()
	dump, _ := conn.Do("FUNCTION", "DUMP") // the next command fails too
	if reply, err := conn.Do("FUNCTION", "RESTORE", string(dump.Str)); err != nil || reply.IsError() || dump.IsError() {
		return "", false
	}
	if other == "" {
		return string(dump.Str), false
	}
	reply, _ := conn.Do("FUNCTION", "RESTORE", other) // a crash is recorded by the driver's wrapper, the register
	return string(dump.Str), reply.IsError()
}

// Allow reports whether no node of a trace gets data in a format that its build refuses. s is the target.
func (f Formats) Allow(t *trace.Trace, s *Server) bool {
	if t.Reference == nil || f == (Formats{}) {
		return true
	}
	p := promisesOf(t, s.Catalog)
	onlyMasterSends := slices.Equal(t.Nodes, []trace.Role{trace.Master, trace.Replica}) && !p.elects && !p.reshaped
	if slices.Contains(t.Reference, trace.Replica) {
		return onlyMasterSends && !f.ReferenceRefuses
	}
	return onlyMasterSends && !f.TargetRefuses
}

// String describes the clusters that are not allowed. It is empty for the zero value.
func (f Formats) String() string {
	switch {
	case f.TargetRefuses && f.ReferenceRefuses:
		return "clusters of both builds, because neither loads the other's data"
	case f.TargetRefuses:
		return "clusters in which the target may get data from the reference, because it does not load that format"
	case f.ReferenceRefuses:
		return "clusters in which the reference may get data from the target, because it does not load that format"
	}
	return ""
}
