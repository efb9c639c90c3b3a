"""What topology hooks have in common. Copy it along with the hook that you adapt."""
import socket
import sys


def call(host, port, *words):
    """Sends one command, and returns its reply, which must be a status or a string. An error reply ends the hook."""
    words = [str(word).encode() for word in words]
    request = b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%s\r\n" % (len(word), word) for word in words)
    with socket.create_connection((host, port), timeout=10) as conn:
        conn.sendall(request)
        replies = conn.makefile("rb")
        reply = replies.readline().decode(errors="replace").strip()
        if reply.startswith("$"):
            return replies.read(max(0, int(reply[1:]))).decode(errors="replace")
    if not reply.startswith("+"):
        sys.exit(f"{b' '.join(words[:2]).decode()}: {reply or 'connection closed'}")
    return reply[1:]


def decline(what):
    """Ends the hook because the server cannot have this topology. The case is not run, and `what` becomes its cause."""
    print(what, file=sys.stderr)
    sys.exit(77)


def decline_open_slots(nodes):
    if any(node["migrating"] or node["importing"] for node in nodes):
        decline("migrating and importing slots")


def serves_every_slot(nodes):
    return sum(last - first + 1 for node in nodes for first, last in node["slots"]) == 16384
