package policy

import "github.com/slotdiff/slotdiff/node/cluster"

// Class is a class of defenses that the contract allows.
type Class uint8

// The classes. Every other deviation from Redis is rejected.
const (
	None                     Class = iota
	BoundedParserDiagnostics       // the valid part of a packet is read
	MetadataSanitization           // an invalid name, address, id or role is dropped
	ResourceClamp                  // a counter or a traversal stops at its limit
	classes
)

var classNames = [classes]string{"", "BoundedParserDiagnostics", "MetadataSanitization", "ResourceClamp"}

// String returns the class's name in the contract, or "" for None.
func (c Class) String() string { return classNames[c] }

// drifts maps each sign of drift to its kind of evidence. None has a defense.
var drifts = map[cluster.Drift]Evidence{
	cluster.DriftCrossSlotWrite:      CrossSlotDrift,
	cluster.DriftRedirectToSelf:      RedirectDrift,
	cluster.DriftRedirectToNoAddress: RedirectDrift,
}

// rules maps each of the core's rules to its kind of evidence and to the class of its defense.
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
	cluster.UnsafeReplicaCircle:   {ResourceAnomaly, ResourceClamp},
	cluster.UnsafeOwnID:           {IdentityDrift, None},
	cluster.UnsafeOwnMaster:       {SlotOwnerDrift, None},
	cluster.UnsafeUnknownMaster:   {SlotOwnerDrift, None},
	cluster.UnsafeLostMaster:      {FailoverDrift, None},
	cluster.UnsafeRoleSplit:       {FailoverDrift, None},
}
