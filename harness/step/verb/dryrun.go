package verb

import (
	"net/netip"

	"github.com/slotdiff/slotdiff/harness/peer/loopback"
	"github.com/slotdiff/slotdiff/harness/peer/puppet"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/names"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// dryRun has placeholder ids and ports for the actors of a case, so that the case's steps can be expanded and packets built before anything starts.
type dryRun struct {
	names   *names.Table
	puppets map[string]*puppet.Template // as the steps so far have set them
	ports   []uint16                    // the actors' client and bus ports
}

func newDryRun(steps []*Reading) *dryRun {
	r := &dryRun{names: names.NewDry(), puppets: map[string]*puppet.Template{}}
	port := uint16(16384)
	for _, st := range steps {
		var name string
		switch op := st.Op.(type) {
		case *StartNode:
			name = op.Name
		case *StartPuppet:
			name = op.Name
		default:
			continue
		}
		id := puppet.ID(0, name)
		local := netip.AddrFrom4([4]byte{127, 0, 0, 1})
		r.names.Set(name, names.Identity{
			ID: id.String(), Addr: netip.AddrPortFrom(local, port), Bus: netip.AddrPortFrom(local, port+bus.PortIncrement),
		})
		if _, isPuppet := st.Op.(*StartPuppet); isPuppet {
			t := puppet.NewTemplate(id, port+bus.PortIncrement)
			r.puppets[name] = &t
		}
		r.ports = append(r.ports, port, port+bus.PortIncrement)
		port++
	}
	return r
}

// setFields changes the fields that a puppet announces.
func (r *dryRun) setFields(actor string, fields []scenario.Word) error {
	args, err := r.names.ExpandAll(fields)
	if err != nil {
		return err
	}
	return r.puppets[actor].Set(args...)
}

// frame builds a packet as a puppet would send it.
func (r *dryRun) frame(actor string, p *Packet) ([]byte, error) {
	return p.Build(r.names, r.puppets[actor].Build)
}

// header returns an error if the fields that a puppet announces in every packet have an address that the loopback guard forbids. Invalid fields
// pass, because they are never sent.
func (r *dryRun) header(g loopback.Guard, actor string, fields []scenario.Word) error {
	if r.setFields(actor, fields) != nil {
		return nil //nolint:nilerr // Check reports it
	}
	return g.Frame(r.puppets[actor].Header.Append(nil))
}

// command returns an error if a command has an address that the loopback guard forbids. A command whose references cannot be expanded passes,
// because it is never sent.
func (r *dryRun) command(g loopback.Guard, commands ...[]scenario.Word) error {
	for _, words := range commands {
		args, _ := r.names.ExpandAll(words)
		if err := g.Command(args...); err != nil {
			return err
		}
	}
	return nil
}
