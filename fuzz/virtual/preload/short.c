// This file makes reads and writes on the network as short as Linux may make them, if the world asks for that.
//
// Invariant: it only does what a socket does whose peer is slow. A call that is cut leaves the socket full or empty, so the next one
// would block unless the server waits first. A socket that was reported as writable takes at least one byte.
//
// Invariant: no virtual time passes. The socket is really ready, so the server's wait ends at once, and in the same turn.
#include "preload.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

enum {
    // Sockets with a higher descriptor are left alone.
    MAX_SOCKETS = 4096,
    // A new socket has room for a handshake. Redis relies on that, and drops a replica that does not take "+FULLRESYNC" in one write.
    HANDSHAKE_BYTES = 256,
    // With one call in CUT_ONE_IN cut, some messages are cut several times, and the number of calls less than doubles.
    CUT_ONE_IN = 3,
    BLOCKED_ONE_IN = 8,
    // Lengths, types and terminators are within EDGE bytes of a message's ends. Half of the cuts are there.
    EDGE = 16,
};

struct direction {
    uint64_t cut_in; // is the round of the last call if that was cut, and otherwise zero
    uint64_t cuts;   // counts the cuts since the last complete call
    bool blocked;    // is set if the last call has failed with EAGAIN
};

static struct socket {
    ino_t inode; // tells the socket from a later file with its descriptor
    size_t written;
    bool awaits_room; // is set while the event loop watches for EPOLLOUT
    struct direction in, out;
} sockets[MAX_SOCKETS];

// A round lasts from one wait for descriptors to the next. disturbed is set if a call of this round was cut or has blocked.
static uint64_t current_round = 1;
static bool disturbed;

static ino_t inode_of(int fd) {
    struct stat status;
    return fstat(fd, &status) == 0 && S_ISSOCK(status.st_mode) ? status.st_ino : 0;
}

static bool is_in_reach(int fd) {
    return settings.short_io && fd >= 0 && fd < MAX_SOCKETS;
}

// short_adopt notes a new socket of the network.
void short_adopt(int fd) {
    if (is_in_reach(fd))
        sockets[fd] = (struct socket){.inode = inode_of(fd)};
}

// socket_at returns NULL for a descriptor whose calls are left alone.
static struct socket *socket_at(int fd) {
    if (!is_in_reach(fd) || !holds_turn() || sockets[fd].inode == 0)
        return NULL;
    return sockets[fd].inode == inode_of(fd) ? &sockets[fd] : NULL;
}

// short_end_round is called when the server waits for descriptors. It returns true if a call has left work for the next round.
bool short_end_round(void) {
    bool was_disturbed = disturbed;
    current_round++;
    disturbed = false;
    return was_disturbed;
}

// A choice depends on the time and on the bytes at hand, and not on other sockets or messages, so it survives the removal of unrelated input.
enum choice { WHETHER_BLOCKED, WHETHER_CUT, WHICH_PART, WHERE };

static size_t choose(enum choice choice, uint64_t key, size_t limit) {
    return random_hash(random_hash((uint64_t)clock_now()) + key * (WHERE + 1) + choice) % limit;
}

// cut returns how many of some bytes a call moves.
static size_t cut(struct direction *direction, size_t length) {
    uint64_t key = length + (direction->cuts << 32); // a server may offer the same length again, from a buffer that it refills
    if (length < 2 || choose(WHETHER_CUT, key, CUT_ONE_IN) != 0) {
        *direction = (struct direction){0};
        return length;
    }
    *direction = (struct direction){.cut_in = current_round, .cuts = direction->cuts + 1};
    disturbed = true;
    size_t part = choose(WHICH_PART, key, 4);
    size_t count = 1 + choose(WHERE, key, part < 2 && length > EDGE ? EDGE : length - 1);
    return part == 0 ? length - count : count;
}

static ssize_t block(struct direction *direction) {
    *direction = (struct direction){.cuts = direction->cuts, .blocked = true};
    disturbed = true;
    errno = EAGAIN;
    return -1;
}

static bool is_nonblocking(int fd) {
    return (fcntl(fd, F_GETFL) & O_NONBLOCK) != 0;
}

// short_read is the real read, or a shorter one.
ssize_t short_read(int fd, void *buffer, size_t length) {
    struct socket *s = socket_at(fd);
    int arrived = 0;
    if (!s || length == 0 || ioctl(fd, FIONREAD, &arrived) != 0 || arrived <= 0)
        return REAL(read)(fd, buffer, length);
    if (s->in.cut_in == current_round && is_nonblocking(fd))
        return block(&s->in);
    return REAL(read)(fd, buffer, cut(&s->in, (size_t)arrived < length ? (size_t)arrived : length));
}

// short_room returns how many bytes of a write the socket takes. It fails with EAGAIN if that is none.
ssize_t short_room(int fd, size_t length) {
    struct socket *s = socket_at(fd);
    if (!s || length == 0 || !is_nonblocking(fd))
        return (ssize_t)length;
    if (s->written + length <= HANDSHAKE_BYTES) {
        s->written += length;
        return (ssize_t)length;
    }
    s->written = HANDSHAKE_BYTES;
    if (s->out.cut_in == current_round)
        return block(&s->out);
    if (!s->awaits_room && !s->out.blocked && choose(WHETHER_BLOCKED, length, BLOCKED_ONE_IN) == 0)
        return block(&s->out);
    return (ssize_t)cut(&s->out, length);
}

OVERRIDE ssize_t writev(int fd, const struct iovec *parts, int count) {
    if (!socket_at(fd) || count <= 0 || count > IOV_MAX)
        return REAL(writev)(fd, parts, count);
    size_t length = 0;
    for (int i = 0; i < count; i++)
        length += parts[i].iov_len;
    ssize_t room = short_room(fd, length);
    if (room < 0)
        return -1;
    struct iovec taken[IOV_MAX];
    size_t left = (size_t)room;
    for (int i = 0; i < count; i++) {
        taken[i] = (struct iovec){parts[i].iov_base, parts[i].iov_len < left ? parts[i].iov_len : left};
        left -= taken[i].iov_len;
    }
    return REAL(writev)(fd, taken, count);
}

OVERRIDE int epoll_ctl(int epoll_fd, int operation, int fd, struct epoll_event *event) {
    struct socket *s = socket_at(fd);
    if (s)
        s->awaits_room = operation != EPOLL_CTL_DEL && event && (event->events & EPOLLOUT);
    return REAL(epoll_ctl)(epoll_fd, operation, fd, event);
}
