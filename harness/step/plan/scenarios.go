package plan

import (
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/scenario/profile"
)

// topic is what follows for a case from the scenario, such as E010, that its header names. Package contract lists the scenarios.
type topic struct {
	// forClients is set if clients can see the point of the case. If it is false, the scenario is about packets, files and timers.
	forClients bool
	// aboutAdmin is set if the CLUSTER commands that change the topology are what the case tests, and not only its set-up. Commands before
	// the cluster is formed are set-up either way.
	aboutAdmin bool
	// needs are the features that the case needs although no step names them.
	needs feature.Set
	// replicates is set if the case needs replication once it has a replica, and then belongs to the failover profile.
	replicates bool
	// profile is the profile of the case, unless the case's needs decide otherwise. It is empty if the case's steps decide the profile.
	profile string
}

// topics has a row for every scenario of package contract, and one for the cases that name none.
var topics = map[string]topic{
	"":     {forClients: true, aboutAdmin: true},
	"E001": {forClients: true, aboutAdmin: true},
	"E002": {forClients: true},
	"E003": {forClients: true},
	"E004": {forClients: true},
	"E005": {forClients: true},
	"E006": {profile: profile.Server},
	"E007": {profile: profile.Bus},
	"E008": {forClients: true, aboutAdmin: true},
	"E009": {profile: profile.Bus},
	"E010": {needs: feature.Failover, profile: profile.Failover},
	"E011": {profile: profile.Migration},
	"E012": {profile: profile.Bus},
	"E013": {forClients: true},
	"E014": {needs: feature.Bus, profile: profile.Bus},
	"E015": {profile: profile.Bus},
	"E016": {profile: profile.Bus},
	"E017": {forClients: true},
	"E018": {profile: profile.Failover},
	"E019": {needs: feature.Failover, profile: profile.Failover},
	"E020": {profile: profile.Bus},
	"E021": {profile: profile.Bus},
	"E022": {forClients: true, aboutAdmin: true},
	"E023": {needs: feature.Failover, profile: profile.Failover},
	"E024": {forClients: true},
	"E025": {forClients: true, profile: profile.Migration},
	"E026": {forClients: true, replicates: true, profile: profile.Server},
	"E027": {forClients: true, profile: profile.Server},
	"E028": {forClients: true},
	"E029": {forClients: true},
	"E030": {profile: profile.Migration},
	"E031": {profile: profile.Migration},
	"E032": {profile: profile.Migration},
	"E033": {forClients: true, aboutAdmin: true},
}
