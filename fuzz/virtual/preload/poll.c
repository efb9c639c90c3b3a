// This file has the calls that wait for descriptors. Each passes the turn on instead of blocking.
#include "preload.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

// So many rounds of an event loop take a millisecond. Otherwise a server that always has an event would stop the clock.
enum { ROUNDS_PER_MILLISECOND = 256 };

OVERRIDE int epoll_create1(int flags) {
    int fd = REAL(epoll_create1)(flags);
    if (holds_turn() && fd >= 0)
        turn_join(fd);
    return fd;
}

OVERRIDE int epoll_create(int size) {
    return holds_turn() ? epoll_create1(0) : REAL(epoll_create)(size);
}

static void count_round(void) {
    static micros since;
    static int rounds;
    if (since != clock_now()) {
        since = clock_now();
        rounds = 0;
    }
    if (++rounds == ROUNDS_PER_MILLISECOND)
        clock_sleep(MILLISECOND);
}

struct epoll_call {
    int fd;
    struct epoll_event *events;
    int most, found;
};

static bool has_events(void *arg) {
    struct epoll_call *call = arg;
    call->found = REAL(epoll_wait)(call->fd, call->events, call->most, 0);
    return call->found != 0;
}

OVERRIDE int epoll_wait(int fd, struct epoll_event *events, int most, int timeout) {
    if (!holds_turn())
        return REAL(epoll_wait)(fd, events, most, timeout);
    clock_use_real_sleeps(false);
    if (!short_end_round()) // a round that only goes on with a short call takes no time
        count_round();
    // A server that keeps looking without waiting is busy with a script or a file. Its clients get their turns in between.
    static int last_timeout;
    bool is_busy = timeout == 0 && last_timeout == 0;
    last_timeout = timeout;
    struct epoll_call call = {fd, events, most, 0};
    enum waker waker = turn_watches(fd) ? BY_EVENT_LOOP : BY_ANYONE;
    wait_for((struct wait){has_events, &call, waker, clock_after(is_busy ? MILLISECOND : timeout * MILLISECOND)});
    return call.found >= 0 ? call.found : REAL(epoll_wait)(fd, events, most, 0); // the second call sets errno
}

struct poll_call {
    struct pollfd *fds;
    nfds_t count;
};

static bool is_ready(void *arg) {
    const struct poll_call *call = arg;
    return REAL(poll)(call->fds, call->count, 0) != 0;
}

static bool await_ready(struct poll_call call, micros timeout) {
    short_end_round();
    return wait_for((struct wait){is_ready, &call, BY_ANYONE, clock_after(timeout)});
}

OVERRIDE int poll(struct pollfd *fds, nfds_t count, int timeout) {
    if (!holds_turn() || timeout == 0)
        return REAL(poll)(fds, count, timeout);
    await_ready((struct poll_call){fds, count}, timeout * MILLISECOND);
    return REAL(poll)(fds, count, 0);
}

// may_block is true for a blocking socket or pipe. The standard streams lead out of the cluster, and need nobody's turn.
static bool may_block(int fd) {
    struct stat status;
    if (!holds_turn() || fd <= STDERR_FILENO || (fcntl(fd, F_GETFL) & O_NONBLOCK))
        return false;
    return fstat(fd, &status) == 0 && (S_ISSOCK(status.st_mode) || S_ISFIFO(status.st_mode));
}

// await_descriptor fails with EAGAIN after the socket's own timeout.
static bool await_descriptor(int fd, short event) {
    struct timeval limit = {0};
    getsockopt(fd, SOL_SOCKET, event == POLLIN ? SO_RCVTIMEO : SO_SNDTIMEO, &limit, &(socklen_t){sizeof limit});
    micros timeout = limit.tv_sec * SECOND + limit.tv_usec;
    struct pollfd wanted = {.fd = fd, .events = event};
    if (await_ready((struct poll_call){&wanted, 1}, timeout ? timeout : -1))
        return true;
    errno = EAGAIN;
    return false;
}

OVERRIDE ssize_t read(int fd, void *buffer, size_t length) {
    if (length > 0 && may_block(fd) && !await_descriptor(fd, POLLIN))
        return -1;
    return short_read(fd, buffer, length);
}

// A build with _FORTIFY_SOURCE calls this one.
OVERRIDE ssize_t __read_chk(int fd, void *buffer, size_t length, size_t size) {
    if (length > size)
        abort();
    return read(fd, buffer, length);
}

static ssize_t write_without_blocking(int fd, const char *bytes, size_t length) {
    int flags = fcntl(fd, F_GETFL);
    fcntl(fd, F_SETFL, flags | O_NONBLOCK);
    ssize_t written = REAL(write)(fd, bytes, length);
    fcntl(fd, F_SETFL, flags);
    return written;
}

OVERRIDE ssize_t write(int fd, const void *buffer, size_t length) {
    if (!may_block(fd)) {
        ssize_t room = short_room(fd, length);
        if (room < 0)
            return -1;
        ssize_t written = REAL(write)(fd, buffer, (size_t)room);
        turn_note_packet(fd, buffer, written == room ? (ssize_t)length : written); // the rest of a packet that was cut has no header
        return written;
    }
    size_t total = 0;
    while (total < length) {
        ssize_t written = write_without_blocking(fd, (const char *)buffer + total, length - total);
        if (written >= 0)
            total += (size_t)written;
        else if (errno != EAGAIN || !await_descriptor(fd, POLLOUT))
            return total > 0 ? (ssize_t)total : -1;
    }
    return (ssize_t)total;
}
