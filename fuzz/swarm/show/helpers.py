"""The parts of the script that comes with a bug. script.go copies the classes, the variables and the functions that are called."""
import binascii
import glob
import os
import random
import re
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
from typing import Any, Callable, Dict, List, Tuple


NODES: Dict[str, "subprocess.Popen[bytes]"] = {}
PORTS: Dict[str, int] = {}
IDS: Dict[str, str] = {}
CLIENTS: Dict[str, "Client"] = {}
OPENED: List[Tuple[str, "Client"]] = []
FILES: Dict[str, str] = {}
LAST = {"INFO": ""}
BEGUN = threading.Event()
NOT_READY = re.compile(r"(?i)\b(CLUSTERDOWN|LOADING|TRYAGAIN|MASTERDOWN)\b|leader|not ready")


class Client:
    """A connection whose replies are read in the background. An error is a string that begins with a minus."""

    def __init__(self, node: str) -> None:
        self.node, self.unsent, self.id, self.muted, self.closed, self.garbage = node, b"", 0, False, False, ""
        self.requests: List[Tuple[Any, ...]] = []
        self.replies: List[Any] = []
        self.is_replica, self.feed = False, b""
        self.socket = socket.create_connection(("127.0.0.1", PORTS[node]))
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.file = self.socket.makefile("rb")
        threading.Thread(target=self.listen, daemon=True).start()

    def queue(self, *words: Any) -> None:
        self.requests.append(words)
        self.is_replica = self.is_replica or str(words[0]).upper() in ("SYNC", "PSYNC")
        self.unsent += (f"*{len(words)}\r\n" + "".join(f"${len(str(w))}\r\n{w}\r\n" for w in words)).encode("latin-1")

    def call(self, *words: Any, wait: float = 9) -> Any:
        self.queue(*words)
        self.socket.sendall(self.unsent)
        self.unsent = b""
        until(lambda: len(self.replies) >= len(self.requests) or self.closed, wait)
        return self.replies[-1] if len(self.replies) >= len(self.requests) else ...

    def listen(self) -> None:
        try:
            while first := self.file.peek(1)[:1]:
                until(lambda: not self.muted, 60)
                if self.is_replica:
                    self.feed += self.file.read1()
                    continue
                reply = self.read()
                if isinstance(reply, str) and reply.startswith("# "):
                    LAST["INFO"] = reply
                self.replies += [reply] if first != b">" else []
        except (OSError, ValueError):
            pass
        self.closed = True

    def read(self, nested: bool = False) -> Any:
        line = self.file.readline().decode("latin-1")[:-2]
        kind, rest = line[:1], line[1:]
        if kind not in "+-:$*_,#=(~%>|" or kind == ">" and nested:
            self.garbage = self.garbage or line
        if line in ("_", "$-1", "*-1"):
            return None
        if kind in "$=":
            return self.file.read(int(rest) + 2)[:-2].decode("latin-1")
        if kind in "*~>%":
            return [self.read(True) for _ in range(int(rest) * (2 if kind == "%" else 1))]
        return int(rest) if kind == ":" else line.lstrip("+")

    def close(self) -> None:
        if not self.closed:
            self.socket.shutdown(socket.SHUT_RDWR)


def until(holds: Callable[[], Any], seconds: float = 15) -> bool:
    began = time.monotonic()
    while not holds():
        if time.monotonic() > began + seconds:
            return False
        time.sleep(min(0.05, 0.0001 + (time.monotonic() - began) / 10))
    return True


def ask(node: str, *words: Any) -> Any:
    c = Client(node)
    c.queue("READONLY")
    reply = c.call(*words)
    assert reply is not ..., f"{node} does not answer {words[0]}"
    c.close()
    return reply


def everywhere(*words: Any) -> List[Any]:
    return [ask(node, *words) for node in NODES]


def info(node: str, field: str) -> str:
    return "".join(re.findall(rf"\n{field}:(.*)\r", ask(node, "INFO")))


def listens(port: int) -> bool:
    with socket.socket() as s:
        return s.connect_ex(("127.0.0.1", port)) == 0


def conf_word(path: str) -> str:
    return path if re.fullmatch(r"[\w/.-]+", path) else f'"{path}"'


def refusal(node: str) -> str:
    """Returns the error by which a node shows that it is not ready, or an empty string."""
    reply = str(ask(node, "GET", "{b}acknowledged"))
    return reply if reply.startswith("-") and NOT_READY.search(reply) else ""


def is_ready() -> bool:
    return not any(refusal(node) or "state:fail" in ask(node, "CLUSTER", "INFO") for node in NODES)


def start(node: str, late: bool = False) -> None:
    free = (p for p in random.sample(range(11000, 21000), 100) if not listens(p) and not listens(p + 10000))
    port = PORTS.setdefault(node, next(free))
    os.makedirs(node, exist_ok=True)
    for name, text in FILES.items():
        with open(f"{node}/{name}", "w") as f:
            f.write(text.replace("{port}", str(port)).replace("{dir}", conf_word(os.path.abspath(node))))
    values = {"{port}": str(port), "{busport}": str(port + 10000), "{dir}": os.path.abspath(node), "{conf}": "server.conf"}
    command = sys.argv[1:]
    for placeholder, text in values.items():
        command = [word.replace(placeholder, text) for word in command]
    if command == sys.argv[1:]:
        command.append("server.conf")
    with open(f"{node}/log", "ab") as log:
        NODES[node] = subprocess.Popen(command, cwd=node, stdout=log, stderr=log)
    assert until(lambda: listens(port) and ask(node, "PING") == "PONG"), f"{node} does not start"
    if late:
        until(lambda: not (error := refusal(node)) or "slot not served" in error)
    if node not in IDS:
        for other in IDS:
            ask(node, "CLUSTER", "MEET", "127.0.0.1", PORTS[other])
        IDS[node] = ask(node, "CLUSTER", "MYID")


def serve(node: str, first: int, last: int, late: bool = False) -> None:
    start(node, late)
    ask(node, "CLUSTER", "ADDSLOTS", *range(first, last + 1))


def replicate(node: str, master: str, late: bool = False) -> None:
    start(node, late)
    assert until(lambda: ask(node, "CLUSTER", "REPLICATE", IDS[master]) == "OK"), f"{node} does not meet {master}"
    until(lambda: info(node, "master_link_status") == "up")
    ask(master, "FLUSHALL")
    settle()


def begin(*actors: str) -> None:
    assert until(lambda: is_ready()), "the cluster does not form"
    for actor in actors:
        client(actor)
    BEGUN.set()


def client(actor: str) -> Client:
    if actor not in CLIENTS or CLIENTS[actor].closed:
        CLIENTS[actor] = Client(actor.split("/")[0])
        OPENED.append((actor, CLIENTS[actor]))
        CLIENTS[actor].id = CLIENTS[actor].call("CLIENT", "ID", wait=1)
    return CLIENTS[actor]


def do(actor: str, *words: Any) -> None:
    reply = client(actor).call(*words, wait=0.02)
    print(f"{actor}>", *(ascii(str(w)[:60]).strip("'") for w in words), "->", "no reply yet" if reply is ... else ascii(reply)[:200])


def send(actor: str, *words: Any) -> None:
    client(actor).call(*words, wait=0)


def queue(actor: str, *words: Any) -> None:
    client(actor).queue(*words)


def tear(actor: str, percent: int, *words: Any) -> None:
    """Sends a part of a command, or with 0 all but its last value."""
    c = client(actor)
    before = len(c.unsent)
    c.queue(*words)
    cut = before + (len(c.unsent) - before) * percent // 100 if percent else -len(str(words[-1])) - 2
    c.socket.sendall(c.unsent[:cut])
    c.unsent = c.unsent[cut:]
    time.sleep(0.02)


def inline(actor: str, *words: Any) -> None:
    c = client(actor)
    c.requests.append(words)
    quoted = ('"' + re.sub(r'[^ -~]|["\\]', lambda m: f"\\x{ord(m[0]):02x}", str(w)) + '"' for w in words)
    c.socket.sendall(c.unsent + " ".join(quoted).encode() + b"\r\n")
    c.unsent = b""
    time.sleep(0.02)


def garble(actor: str, garbage: str) -> None:
    c = client(actor)
    c.socket.sendall(c.unsent + garbage.encode())
    del CLIENTS[actor]
    time.sleep(0.02)


def wait_for(actor: str, milliseconds: int, pattern: str, *words: Any) -> None:
    until(lambda: re.search(pattern, str(client(actor).call(*words, wait=milliseconds / 1000))), milliseconds / 1000)


def mute(actor: str) -> None:
    client(actor).muted = True


def unmute(actor: str) -> None:
    client(actor).muted = False
    time.sleep(0.02)


def close(actor: str) -> None:
    client(actor).close()
    del CLIENTS[actor]
    time.sleep(0.02)


def value(length: int) -> str:
    return ("abcdefghijklmnopqrstuvw" * (length // 23 + 1))[:length]


def last_reply(command: str) -> Any:
    pairs = [pair for c in CLIENTS.values() for pair in zip(c.requests, c.replies)]
    return ["0", *(reply for words, reply in pairs if words[0] == command and isinstance(reply, str) and reply[:1] != "-")][-1]


def last_info(field: str, plus: int) -> Any:
    text = [*re.findall(rf"\n{field}:(.*)\r", LAST["INFO"]), "0"][0]
    return int(text) + plus if plus else text


def pause(node: str) -> None:
    NODES[node].send_signal(signal.SIGSTOP)


def resume(node: str) -> None:
    NODES[node].send_signal(signal.SIGCONT)


def kill(node: str) -> None:
    NODES[node].kill()
    NODES[node].wait()


def truncate(node: str, length: int) -> None:
    kill(node)
    for path in sorted(glob.glob(f"{node}/*/*.incr.aof"), key=os.path.getmtime)[-1:]:
        os.truncate(path, max(0, os.path.getsize(path) - length))


def restart(node: str) -> None:
    resume(node)
    if until(lambda: NODES[node].poll() in (0, -signal.SIGKILL), 0.2):
        start(node)


def revive() -> None:
    for node in NODES:
        restart(node)


def load(node: str, milliseconds: int) -> None:
    def ping() -> None:
        try:
            with socket.create_connection(("127.0.0.1", PORTS[node])) as s:
                while BEGUN.is_set():
                    s.sendall(b"*1\r\n$4\r\nPING\r\n" * 2000)
                    s.recv(7 * 2000, socket.MSG_WAITALL)
        except OSError:
            pass

    for _ in range(8):
        threading.Thread(target=ping, daemon=True).start()
    time.sleep(milliseconds / 1000)


def masters() -> Dict[str, str]:
    """Returns the master of each replica."""
    return {node: master for node in NODES for master in NODES if info(node, "master_port") == str(PORTS[master])}


def is_settled() -> bool:
    views = [sorted((r[0], r[1], r[2][1]) for r in ranges) for ranges in everywhere("CLUSTER", "SLOTS")]
    offsets = {node: info(node, "master_repl_offset") for node in NODES}
    linked = all(info(r, "master_link_status") == "up" and offsets[r] == offsets[m] for r, m in masters().items())
    return linked and views.count(views[0]) == len(views) and is_ready()


def settle() -> None:
    assert until(lambda: is_settled()), "the nodes disagree, or a replica does not catch up"


def sync() -> None:
    until(lambda: is_settled(), 2)


def owner(slot: int = 3300) -> str:
    return next(node for r in ask("master", "CLUSTER", "SLOTS") for node in NODES if r[0] <= slot <= r[1] and r[2][1] == PORTS[node])


def peer() -> str:
    return owner(16383) if owner() == owner(0) else owner(0)


def open_slot() -> None:
    ask(peer(), "CLUSTER", "SETSLOT", 3300, "IMPORTING", IDS[owner()])
    ask(owner(), "CLUSTER", "SETSLOT", 3300, "MIGRATING", IDS[peer()])


def handover() -> None:
    source, destination = owner(), peer()
    open_slot()
    if keys := ask(source, "CLUSTER", "GETKEYSINSLOT", 3300, 10000):
        reply = ask(source, "MIGRATE", "127.0.0.1", PORTS[destination], "", 0, 5000, "REPLACE", "KEYS", *keys)
        assert "replied with error: ERR" not in reply, f"MIGRATE fails: {reply}"
    for node in destination, source:
        ask(node, "CLUSTER", "SETSLOT", 3300, "NODE", IDS[destination])


def close_slot() -> None:
    if any("[3300-" in text for text in everywhere("CLUSTER", "NODES")):
        handover()


def migrate() -> None:
    destination = peer()
    if ask(owner(), "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", 3300, 3300, "NODE", IDS[destination]) != "OK":
        ask(destination, "CLUSTER", "MIGRATION", "IMPORT", 3300, 3300)
    until(lambda: owner() == destination, 5)


def await_children(node: str) -> None:
    until(lambda: not re.search("(bgsave_in_progress|rewrite_in_progress|rewrite_scheduled):1", ask(node, "INFO")))


def reload() -> None:
    await_children(owner())
    reply = ask(owner(), "DEBUG", "LOADAOF" if info(owner(), "aof_enabled") == "1" else "RELOAD")
    assert reply == "OK", f"the file cannot be loaded: {reply}"


def shut_down_and_start() -> None:
    node = owner()
    await_children(node)
    Client(node).call("SHUTDOWN", "NOSAVE" if "appendonly yes" in FILES["server.conf"] else "SAVE")
    assert until(lambda: NODES[node].poll() == 0), f"{node} does not shut down cleanly"
    start(node)


def release() -> None:
    """Lets each client finish, and disconnects it."""
    for c in CLIENTS.values():
        c.muted = False
        if not c.closed and not c.is_replica and c.call("ECHO", "end", wait=0.1) is ...:
            until(lambda: "end" in c.replies or c.closed or ask(c.node, "CLIENT", "UNBLOCK", c.id, "ERROR") is None, 3)
    time.sleep(0.1)
    for c in CLIENTS.values():
        c.close()


def reset() -> None:
    release()
    CLIENTS.clear()
    for node in NODES:
        ask(node, "FLUSHALL")
        if info(node, "aof_enabled") == "1":
            ask(node, "BGREWRITEAOF")
        await_children(node)


def stream(reply: List[Any]) -> Dict[str, Any]:
    """Leaves out of XINFO STREAM FULL what a copy need not have."""
    out = {k: v for k, v in zip(reply[::2], reply[1::2]) if not re.search("time|radix|lag|recorded|idmp|ids-", k)}
    out.update({k: [stream(member) for member in out[k]] for k in ("groups", "consumers") if k in out})
    return {**out, "pending": [(entry[0], entry[-1]) for entry in out.get("pending", [])]}


def content(node: str, key: str) -> Any:
    kind = ask(node, "TYPE", key)
    if kind == "stream":
        return stream(ask(node, "XINFO", "STREAM", key, "FULL", "COUNT", 0))
    if kind == "hash":
        fields = sorted(ask(node, "HKEYS", key))
        return fields, ask(node, "HMGET", key, *fields), ask(node, "HPEXPIRETIME", key, "FIELDS", len(fields), *fields)
    if kind == "set":
        return sorted(ask(node, "SMEMBERS", key))
    reads = {"string": ["GET", key], "list": ["LRANGE", key, "0", "-1"], "zset": ["ZRANGE", key, "0", "-1", "WITHSCORES"]}
    return ask(node, *reads[kind]) if kind in reads else kind


def data(node: str) -> Dict[str, Any]:
    keys = [key for key in ask(node, "KEYS", "*") if ask(node, "PTTL", key) not in range(120000)]
    out = {key: (content(node, key), ask(node, "PEXPIRETIME", key)) for key in keys}
    return {**out, "functions": (sorted(map(str, ask(node, "FUNCTION", "LIST"))), -1)}


def compare(names: str, a: Dict[str, Any], b: Dict[str, Any], slack: int = 0) -> None:
    for key in {*a, *b}:
        x, y = a.get(key, (None, -2)), b.get(key, (None, -2))
        assert x == y or x[0] == y[0] and abs(x[1] - y[1]) <= slack, f"{names} differ in {key!r}:\n  {x!a:.900}\n  {y!a:.900}"


def check_replicas() -> None:
    time.sleep(1)
    settle()
    for replica, master in masters().items():
        assert info(replica, "unexpected_error_replies") in ("", "0"), f"{replica} has failed on a command from its master"
        compare(f"{master} and {replica}", data(master), data(replica))


def check_after(operation: Callable[[], None]) -> None:
    settle()
    source, before = owner(), data(owner())
    operation()
    settle()
    after, moved = data(owner()), owner() != source
    before, after = ({key: v for key, v in copy.items() if not moved or key.startswith("{b}")} for copy in (before, after))
    compare("the data before and after", before, after, 9000 if moved else 0)


def check_placement() -> None:
    time.sleep(1)
    settle()
    for node in NODES:
        keys = ask(node, "KEYS", "*")
        for key in keys:
            slot = binascii.crc_hqx([*re.findall("{([^}]+)}", key), key][0].encode("latin-1"), 0) % 16384
            assert owner(slot) == masters().get(node, node), f"{node} has {key!r}, and {owner(slot)} serves its slot"
        assert until(lambda: int(re.findall(r"\d+", info(node, "db0") or "0")[0]) <= len(keys)), f"{node} counts keys that it does not list"


def check_counter() -> None:
    settle()
    pairs = [pair for c in CLIENTS.values() for pair in zip(c.requests, c.replies)]
    acknowledged = sum(words[-1] == "{b}acknowledged" and isinstance(reply, int) for words, reply in pairs)
    assert int(ask(owner(), "GET", "{b}acknowledged") or 0) >= acknowledged, "an acknowledged increment is lost"


def is_answered(c: Client) -> bool:
    """Counts the replies of a connection that also gets messages. A second MONITOR need not have one."""
    names = [str(words[0]).upper() for words in c.requests]
    due = sum(not re.search("SUBSCRIBE|MONITOR", name) for name in names) + ("MONITOR" in names)
    return sum(not re.match(r"\['[ps]?(message|(un)?subscribe)',|\d+\.\d{6} \[", str(reply)) for reply in c.replies) >= due


def check_replies() -> None:
    release()
    for actor, c in CLIENTS.items():
        if any(str(words[0]).upper() in ("SYNC", "PSYNC", "REPLCONF") for words in c.requests):
            continue
        sent, got = len(c.requests), len(c.replies)
        assert not c.garbage, f"{actor} has got a malformed reply, at {c.garbage!a:.80}"
        assert c.requests[-1] == ("ECHO", "end") and "Protocol error" not in str(c.replies), f"the server has closed {actor}"
        if any(re.search("SUBSCRIBE|MONITOR", words[0].upper()) for words in c.requests):
            assert "end" in c.replies or is_answered(c), f"{actor} gets no reply to its last request"
        else:
            assert got == sent, f"{actor} has sent {sent} requests, and got {got} replies"


def check_feed(actor: str) -> None:
    """Checks the framing of what a scripted replica has received: an answer, a snapshot unless it continues, and commands."""
    c = next(c for name, c in reversed(OPENED) if name == actor and c.is_replica)
    c.muted = False
    time.sleep(1)
    head = re.match(rb"(?:\n|\+[^\r]*\r\n|\$ENDOFF:[^\r]*\r\n)*(?:\$EOF:([^\r]+)\r\n|\$(\d+)\r\n)?", c.feed)
    assert head
    rest = c.feed[head.end() + int(head[2] or 0):]
    if head[1]:
        assert any("eof" in words for words in c.requests), f"{actor} has not announced eof, and gets {head[0]!r}"
        rest = rest.partition(head[1])[2]
    while part := re.match(rb"\n|\*\d+\r\n|\$(\d+)\r\n", rest):
        rest = rest[part.end() + (int(part[1]) + 2 if part[1] else 0):]
    assert b"\r\n" not in rest, f"{actor} gets {rest[:80]!r} in the place of a command"


def check_blocked() -> None:
    time.sleep(0.5)
    for actor, c in CLIENTS.items():
        for words in c.requests[len(c.replies):][:1]:
            other = Client(c.node)
            other.queue("MULTI")
            other.queue(*words)
            reply = other.call("EXEC")[0]
            assert not reply or str(reply).startswith("-"), f"{actor} stays blocked in {words[0]}, which gives another client {reply}"


def check_clients() -> None:
    counts = r"(?:(?:blocked|watching|pubsub|tracking)_clients|timeout_table|total_\w+_keys\w*|pubsub\w+|total_prefixes):[1-9]\d*"
    for node in NODES:
        assert until(lambda: not re.search(counts, ask(node, "INFO")), 5), f"{node} still has {re.findall(counts, ask(node, 'INFO'))}"


def check_alive() -> None:
    time.sleep(0.5)
    for command in "CLUSTER NODES", "CLUSTER SLOTS", "CLUSTER SHARDS", "INFO", "KEYS *", "DEBUG DIGEST", "FLUSHALL":
        everywhere(*command.split())


def check_logs() -> None:
    check_alive()
    for node, process in NODES.items():
        process.terminate()
        process.wait(15)
        with open(f"{node}/log", errors="replace") as log:
            reports = re.findall(".*(?:Sanitizer:|runtime error:|panicked at|BUG REPORT START).*", log.read())
        assert not reports, f"{node} has logged: {reports[0]}"


def main(scenario: Callable[[], None], config: List[str], arguments: List[str], attempts: int) -> None:
    if len(sys.argv) < 2 or not shutil.which(sys.argv[1]):
        print("usage: python3 repro.py PATH/TO/SERVER")
        sys.exit(2)
    sys.argv[1] = os.path.abspath(str(shutil.which(sys.argv[1])))
    sys.argv[2:] = sys.argv[2:] or arguments
    FILES["server.conf"] = "\n".join([*config, ""])
    for _ in range(attempts):
        os.chdir(tempfile.mkdtemp(prefix="repro-"))
        try:
            scenario()
        except Exception as problem:
            until(lambda: any(p.poll() for p in NODES.values()), 2)
            ended = [f"{node} has ended with status {p.poll()}" for node, p in NODES.items() if p.poll() not in (None, 0, -9)]
            shown = BEGUN.is_set() and (ended or isinstance(problem, AssertionError))
            print("BUG:" if shown else "cannot tell:", *(ended or [str(problem)]), f"\nThe logs are in {os.getcwd()}")
            sys.exit(1 if shown else 2)
        finally:
            for process in NODES.values():
                process.kill()
                process.wait()
        shutil.rmtree(os.getcwd())
        for clear in NODES.clear, PORTS.clear, IDS.clear, CLIENTS.clear, OPENED.clear, BEGUN.clear:
            clear()
    print(f"The bug has not shown in {attempts} attempts.")
