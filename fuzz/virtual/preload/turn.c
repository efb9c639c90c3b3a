// This file speaks to the scheduler. A process connects and sends its pid. It then gets a grant for each turn, and ends the turn
// with a report. process.go has the other end.
#include "preload.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <signal.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

enum { PACKET_HEADER = 2256 };

struct grant {
    micros now;
    int64_t clock_runs;
    micros skew;
};

struct report {
    micros now, deadline;
    int64_t wakers, progressed, forks, save;
};

static int scheduler = -1, lifeline = -1, watched_epoll = -1;
static struct report report;

// Without its scheduler, a process has no way to go on.
static void require(bool ok) {
    if (!ok)
        raise(SIGKILL);
}

// The kernel kills the process when the scheduler closes the other end of its lifeline. That also ends a server which is in an
// endless loop behind a wrapper.
static void attach_lifeline(void) {
    lifeline = network_dial("lifeline", SOCK_SEQPACKET | SOCK_NONBLOCK);
    fcntl(lifeline, F_SETOWN, REAL(getpid)());
    fcntl(lifeline, F_SETSIG, SIGKILL);
    fcntl(lifeline, F_SETFL, O_ASYNC);
}

// introduce sends a pid, and a descriptor unless that is negative.
static void introduce(int connection, int64_t pid, int fd) {
    _Alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof fd)] = {0};
    struct iovec body = {&pid, sizeof pid};
    struct msghdr message = {.msg_iov = &body, .msg_iovlen = 1};
    if (fd >= 0) {
        struct cmsghdr header = {.cmsg_len = CMSG_LEN(sizeof fd), .cmsg_level = SOL_SOCKET, .cmsg_type = SCM_RIGHTS};
        memcpy(control, &header, sizeof header);
        memcpy(control + CMSG_LEN(0), &fd, sizeof fd);
        message.msg_control = control;
        message.msg_controllen = sizeof control;
    }
    require(sendmsg(connection, &message, MSG_NOSIGNAL) == sizeof pid);
}

static void await_grant(void) {
    struct grant grant = {0};
    ssize_t length;
    do
        length = recv(scheduler, &grant, sizeof grant, 0);
    while (length < 0 && errno == EINTR);
    require(length == sizeof grant);
    report = (struct report){0};
    clock_set(grant.now, grant.clock_runs);
    clock_skew(grant.skew);
}

// A server joins when it makes its event loop, so "redis-server --version" never does.
void turn_join(int epoll_fd) {
    if (scheduler >= 0)
        return;
    attach_lifeline();
    scheduler = network_dial("scheduler", SOCK_SEQPACKET);
    watched_epoll = epoll_fd;
    introduce(scheduler, REAL(getpid)(), epoll_fd);
    await_grant();
}

bool turn_watches(int epoll_fd) {
    return epoll_fd == watched_epoll;
}

void turn_note_progress(void) {
    report.progressed = true;
}

// A turn that does not end may be waiting for the clock. This message lets the scheduler tell that from an endless loop.
void turn_note_standing_clock(void) {
    int error = errno;
    if (scheduler >= 0)
        send(scheduler, "", 1, MSG_NOSIGNAL | MSG_DONTWAIT);
    errno = error;
}

// If the servers reach each other directly, this message shows the scheduler a packet of the bus: the peer's port, and the header.
void turn_note_packet(int fd, const void *bytes, ssize_t length) {
    if (length < PACKET_HEADER || scheduler < 0 || settings.links || memcmp(bytes, "RCmb", 4) != 0 || !holds_turn())
        return;
    struct sockaddr_in peer = {0};
    struct iovec note[] = {{&peer.sin_port, sizeof peer.sin_port}, {(void *)bytes, PACKET_HEADER}};
    if (getpeername(fd, (struct sockaddr *)&peer, &(socklen_t){sizeof peer}) == 0)
        sendmsg(scheduler, &(struct msghdr){.msg_iov = note, .msg_iovlen = 2}, MSG_NOSIGNAL);
}

// turn_end returns when the next turn begins.
void turn_end(int wakers, micros deadline) {
    if (scheduler < 0) { // there is nobody else to wait for yet
        clock_set(deadline == NEVER ? clock_now() : deadline, false);
        return;
    }
    report.now = clock_now();
    report.deadline = deadline;
    report.wakers = wakers;
    require(send(scheduler, &report, sizeof report, MSG_NOSIGNAL) == sizeof report);
    await_grant();
}

// turn_stop ends the turn in the middle of a save, so that the scheduler can see what was sent before it, or kill the server there.
void turn_stop(enum save save) {
    int error = errno;
    report.save = save;
    turn_end(BY_THREAD, clock_now());
    errno = error;
}

// turn_fork returns in the child when that gets its first turn. The parent connects for it, so children join in a fixed order.
pid_t turn_fork(void) {
    if (scheduler < 0)
        return REAL(fork)();
    int connection = network_dial("scheduler", SOCK_SEQPACKET);
    pid_t pid = REAL(fork)();
    if (pid != 0) {
        int error = errno;
        introduce(connection, pid, -1);
        close(connection);
        report.forks++;
        errno = error;
        return pid;
    }
    threads_leave();
    close(scheduler);
    close(lifeline);
    attach_lifeline();
    scheduler = connection;
    watched_epoll = -1;
    await_grant();
    turn_note_progress();
    threads_begin();
    return 0;
}
