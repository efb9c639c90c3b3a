package policy

import "github.com/slotdiff/slotdiff/node/cluster"

// Class is a class of defences that the contract allows.
type Class uint8

// The classes. Every other deviation from Redis is rejected.
const (
	None                     Class = iota
	BoundedParserDiagnostics       // a packet is read as far as it is sound
	MetadataSanitization           // what no node can have as a name, address, id or role is left out
	ResourceClamp                  // a number or a walk stops at its end
	classes
)

var classNames = [classes]string{"", "BoundedParserDiagnostics", "MetadataSanitization", "ResourceClamp"}

// String is the class's name in the contract; "" for None.
func (c Class) String() string { return classNames[c] }

// drifts say what each sign of drift is evidence of. None has a defence.
var drifts = map[cluster.Drift]Evidence{
	cluster.DriftCrossSlotWrite:      CrossSlotDrift,
	cluster.DriftRedirectToSelf:      RedirectDrift,
	cluster.DriftRedirectToNoAddress: RedirectDrift,
}

// rules say what each rule of the core is evidence of, and which class its defence belongs to.
var rules = map[cluster.Unsafe]struct {
	evidence Evidence
	class    Class
}{
	cluster.UnsafeFrame:           {ParserAnomaly, BoundedParserDiagnostics},
	cluster.UnsafeLayout:          {ParserAnomaly, BoundedParserDiagnostics},
	cluster.UnsafeModuleType:      {ParserAnomaly, BoundedParserDiagnostics},
	cluster.UnsafeForgetsItself:   {ParserAnomaly, BoundedParserDiagnostics},
	cluster.UnsafeLinkFreed:       {ParserAnomaly, BoundedParserDiagnostics},
	cluster.UnsafeSenderID:        {MetadataAnomaly, MetadataSanitization},
	cluster.UnsafeShardID:         {MetadataAnomaly, MetadataSanitization},
	cluster.UnsafeName:            {MetadataAnomaly, MetadataSanitization},
	cluster.UnsafeAddress:         {MetadataAnomaly, MetadataSanitization},
	cluster.UnsafeMyselfGossiped:  {MetadataAnomaly, MetadataSanitization},
	cluster.UnsafeReplicaOfItself: {MetadataAnomaly, MetadataSanitization},
	cluster.UnsafeRolelessReplica: {MetadataAnomaly, MetadataSanitization},
	cluster.UnsafeEpochOverflow:   {ResourceAnomaly, ResourceClamp},
	cluster.UnsafeEpochFalls:      {ResourceAnomaly, ResourceClamp},
	cluster.UnsafeReplicaCircle:   {ResourceAnomaly, ResourceClamp},
	cluster.UnsafeOwnID:           {IdentityDrift, None},
	cluster.UnsafeOwnMaster:       {SlotOwnerDrift, None},
	cluster.UnsafeUnknownMaster:   {SlotOwnerDrift, None},
	cluster.UnsafeLostMaster:      {FailoverDrift, None},
	cluster.UnsafeRoleSplit:       {FailoverDrift, None},
}
