#!/usr/bin/env python3
r"""Topology hook for Apache Kvrocks, run against 2.10.1. See docs/reference/porting.md.

slotdiff run --profile routing --topology-hook docs/hooks/kvrocks.py \
    --target "cmd:kvrocks --bind 127.0.0.1 --port {port} --dir {dir} --log-dir stdout --cluster-enabled yes"
"""
import json
import sys

from hook import call, decline, decline_open_slots, serves_every_slot

topology = json.load(sys.stdin)
nodes = topology["nodes"]

decline_open_slots(nodes)  # Kvrocks opens a slot only while CLUSTERX MIGRATE runs
if topology["revision"] > 1 and not serves_every_slot(nodes):
    decline("a slot that loses its owner")  # CLUSTERX SETNODES keeps the old owner


def line(node):
    slots = [str(first) if first == last else f"{first}-{last}" for first, last in node["slots"]]
    role = "master -" if node["role"] == "master" else "slave " + node["master"]
    return " ".join([node["id"], node["host"], str(node["port"]), role, *slots])


for node in nodes:  # a node that is listed as a replica starts replicating by itself
    call(node["host"], node["port"], "CLUSTERX", "SETNODEID", node["id"])
    call(node["host"], node["port"], "CLUSTERX", "SETNODES", "\n".join(map(line, nodes)), topology["revision"])

if move := topology.get("migrate"):
    source = next(node for node in nodes if node["id"] == move["from"])
    call(source["host"], source["port"], "CLUSTERX", "MIGRATE", move["slot"], move["to"], "sync")
    print("migrated")
