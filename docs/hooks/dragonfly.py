#!/usr/bin/env python3
"""Topology hook for Dragonfly. See docs/porting.md.

The admin port takes the place of the bus port:

slotdiff run --profile routing --topology-hook docs/hooks/dragonfly.py \\
    --target "cmd:dragonfly --bind 127.0.0.1 --port {port} --admin_bind 127.0.0.1 --admin_port {busport} --dir {dir} \\
        --cluster_mode yes --proactor_threads 1 --dbfilename= --version_check=false"
"""
import json
import sys

from hook import call, decline, decline_open_slots, serves_every_slot

nodes = json.load(sys.stdin)["nodes"]
by_id = {node["id"]: node for node in nodes}

decline_open_slots(nodes)  # Dragonfly's migrations have no ASK phase
if not serves_every_slot(nodes):
    decline("a slot without an owner")  # DFLYCLUSTER CONFIG refuses that


def endpoint(node):
    return {"id": node["id"], "ip": node["host"], "port": node["port"]}


shards = [
    {
        "slot_ranges": [{"start": first, "end": last} for first, last in master["slots"]],
        "master": endpoint(master),
        "replicas": [endpoint(node) for node in nodes if node["master"] == master["id"]],
    }
    for master in nodes
    if master["role"] == "master"
]

for node in nodes:
    if node["role"] == "replica":  # the configuration only describes replicas
        master = by_id[node["master"]]
        call(node["host"], node["bus_port"], "REPLICAOF", master["host"], master["port"])
    call(node["host"], node["bus_port"], "DFLYCLUSTER", "CONFIG", json.dumps(shards))
