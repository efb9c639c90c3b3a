#!/usr/bin/env python3
r"""Topology hook for Dragonfly, run only against a mock. See docs/reference/porting.md.

The admin port takes the place of the bus port:

slotdiff run --profile routing --topology-hook docs/hooks/dragonfly.py \
    --target "cmd:dragonfly --bind 127.0.0.1 --port {port} --admin_bind 127.0.0.1 --admin_port {busport} --dir {dir} --cluster_mode yes --proactor_threads 1 --dbfilename= --version_check=false"
"""
import json
import sys
import time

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


def admin(node, *words):
    return call(node["host"], node["bus_port"], *words)


def info(node):
    return dict(line.split(":", 1) for line in admin(node, "INFO").splitlines() if ":" in line)


def synced(node):
    """The link is up as soon as the connection stands, so the sync must be over too."""
    fields = info(node)
    return fields.get("master_link_status") == "up" and "1" not in (fields.get("master_sync_in_progress"), fields.get("loading"))


for node in nodes:  # first, because a replica refuses DFLYCLUSTER while it loads
    admin(node, "DFLYCLUSTER", "CONFIG", json.dumps(shards))

for node in nodes:  # the configuration only describes the roles
    if node["role"] == "master" and info(node).get("role") != "master":
        admin(node, "REPLICAOF", "NO", "ONE")

replicas = [node for node in nodes if node["role"] == "replica"]
for node in replicas:
    master = by_id[node["master"]]
    admin(node, "REPLICAOF", master["host"], master["port"])

while not all(map(synced, replicas)):  # slotdiff ends a hook that takes too long
    time.sleep(0.05)
