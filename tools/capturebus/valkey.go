package main

import (
	"strings"

	"github.com/slotdiff/slotdiff/harness/peer/puppet"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// valkeyScenes capture what Valkey's dialect adds.
var valkeyScenes = []scene{
	{"extensions", valkeyExtensions},
	{"light", valkeyLight},
	{"failed", valkeyFailedMaster},
}

// valkeyExtensions captures the capability flags, and every extension.
func valkeyExtensions(s *stage) {
	a := s.node("a")
	p, forgotten := s.puppet("p", "dialect=valkey"), s.puppet("forgotten")
	a.meet(p)
	s.capture("meet", s.await(p, bus.TypeMeet, puppet.In, nil), "CLUSTER MEET")
	a.meet(forgotten)
	a.meet(s.puppet("q", "dialect=valkey"))
	a.do("CLUSTER", "FORGET", forgotten.ID().String())
	a.do("CONFIG", "SET", "cluster-announce-hostname", "h.example", "cluster-announce-human-nodename", "blue",
		"cluster-announce-client-ipv4", "127.0.0.2", "cluster-announce-client-ipv6", "::1", "cluster-announce-client-port", "7000",
		"cluster-announce-client-tls-port", "7001", "availability-zone", "zone-1")
	s.capture("pong_full", s.ask(p, a,
		func(_ *bus.Packet, b *bus.Ping) bool { return len(b.Gossip) == 1 && len(b.Exts) == bus.ValkeyExtCount }),
		"a PING after CLUSTER FORGET of a node; names, the addresses and ports for clients, and a zone are set in the configuration")
}

// valkeyLight captures PUBLISH and PUBLISHSHARD for a peer that takes light packets.
func valkeyLight(s *stage) {
	a := s.node("a")
	a.do("CLUSTER", "ADDSLOTSRANGE", "0", "16383")
	r := s.puppet("r", "dialect=valkey", "role=replica", "replicaof="+a.id().String(), "slots=0-16383",
		"shardid="+a.do("CLUSTER", "MYSHARDID"))
	a.meet(r)
	a.knows(r.ID(), "slave "+a.id().String())
	a.until("state ok", func(info string) bool { return strings.HasPrefix(info, "cluster_state:ok") }, "CLUSTER", "INFO")
	a.do("PUBLISH", "news", "hello")
	s.capture("publish_light", s.await(r, bus.TypePublish, puppet.In, nil), "PUBLISH news hello, for a peer with the flag light_publish")
	a.do("PUBLISH", "news", strings.Repeat("x", bus.HeaderLen))
	s.capture("publish_light_long", s.await(r, bus.TypePublish, puppet.In, nil), "the same with a message as long as a full header")
	a.do("SPUBLISH", "news", "hello shard")
	s.capture("publishshard_light", s.await(r, bus.TypePublishShard, puppet.In, nil),
		"SPUBLISH news \"hello shard\", for a replica with the flag light_publish")
}

// valkeyFailedMaster captures the flag with which a replica says that its master has failed.
func valkeyFailedMaster(s *stage) {
	p := s.puppet("p", "dialect=valkey", "slots=101-200", "currentEpoch=2", "configEpoch=2")
	q := s.puppet("q", "dialect=valkey", "slots=201-300", "currentEpoch=2", "configEpoch=1")
	b := replicaOf(s, p)
	b.meet(q)
	s.must(p.Set("auto=off"))
	s.send(q, b, []string{"FAIL", "about=" + p.ID().String()})
	s.capture("pong_primary_failed", s.ask(q, b, func(h *bus.Packet, _ *bus.Ping) bool { return h.Flags.Has(bus.FlagPrimaryFailed) }),
		"a PING after a FAIL about the node's master")
}
