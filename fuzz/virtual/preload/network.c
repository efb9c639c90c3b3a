// This file replaces TCP by Unix sockets, which deliver at once and have no timers. The abstract name "WORLD/PORT" stands for that
// port of 127.0.0.1, and "WORLD/PORT@NUMBER" for that of another IP address. So every cluster has the same ports, and no way out.
#include "preload.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

enum {
    // SEND_BUFFER is the most that Linux allows by default. Setting it makes a socket fill at the same byte on every machine.
    SEND_BUFFER = 212992,
    // Each server has PORTS_PER_SERVER source ports. Those of the scheduler's clients are below them.
    FIRST_SOURCE_PORT = 40000,
    SOURCE_PORTS = 25000,
    PORTS_PER_SERVER = 1000,
};

// VIA precedes the port at which the scheduler takes the links to a server, if it owns them.
#define VIA "via/"

struct name {
    struct sockaddr_un address;
    socklen_t length;
};

static struct name name_of(const char *text) {
    struct name name = {.address.sun_family = AF_UNIX};
    int length = snprintf(name.address.sun_path + 1, sizeof name.address.sun_path - 1, "%s/%s", settings.world, text);
    name.length = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + 1 + (size_t)length);
    return name;
}

// listener_at matches viaName in link.go. All IPv6 addresses are one host, at which no node is.
static struct name listener_at(const char *prefix, const struct sockaddr *address) {
    const struct sockaddr_in *in = (const struct sockaddr_in *)address;
    in_addr_t host = address->sa_family == AF_INET ? ntohl(in->sin_addr.s_addr) : INADDR_NONE;
    char text[32];
    if (host == INADDR_LOOPBACK || host == INADDR_ANY)
        snprintf(text, sizeof text, "%s%d", prefix, ntohs(in->sin_port));
    else
        snprintf(text, sizeof text, "%s%d@%u", prefix, ntohs(in->sin_port), host);
    return name_of(text);
}

static struct name next_source(void) {
    static int used;
    char text[40];
    used++;
    snprintf(text, sizeof text, "%d/%d/%d", FIRST_SOURCE_PORT + (settings.number * PORTS_PER_SERVER + used) % SOURCE_PORTS, getpid(), used);
    return name_of(text);
}

// network_dial connects to one of the scheduler's own sockets, or returns -1.
int network_dial(const char *name, int type) {
    struct name peer = name_of(name);
    int fd = REAL(socket)(AF_UNIX, type | SOCK_CLOEXEC, 0);
    if (REAL(connect)(fd, &peer.address, peer.length) == 0)
        return fd;
    close(fd);
    return -1;
}

static bool is_replaced(int family) {
    return settings.world[0] && (family == AF_INET || family == AF_INET6);
}

static int prepared(int fd) {
    if (fd >= 0)
        REAL(setsockopt)(fd, SOL_SOCKET, SO_SNDBUF, &(int){SEND_BUFFER}, sizeof(int));
    short_adopt(fd);
    return fd;
}

OVERRIDE int socket(int family, int type, int protocol) {
    return is_replaced(family) ? prepared(REAL(socket)(AF_UNIX, type, 0)) : REAL(socket)(family, type, protocol);
}

OVERRIDE int setsockopt(int fd, int level, int option, const void *value, socklen_t length) {
    return settings.world[0] && level != SOL_SOCKET ? 0 : REAL(setsockopt)(fd, level, option, value, length);
}

OVERRIDE int bind(int fd, __CONST_SOCKADDR_ARG address, socklen_t length) {
    if (!is_replaced(address.__sockaddr__->sa_family))
        return REAL(bind)(fd, address, length);
    if (address.__sockaddr_in__->sin_port == 0) // connect chooses the port
        return 0;
    struct name own = listener_at("", address.__sockaddr__);
    return REAL(bind)(fd, &own.address, own.length);
}

// As with TCP, a socket that does not block learns the result later, from SO_ERROR.
OVERRIDE int connect(int fd, __CONST_SOCKADDR_ARG address, socklen_t length) {
    if (!is_replaced(address.__sockaddr__->sa_family))
        return REAL(connect)(fd, address, length);
    struct name own = next_source();
    struct name peer = listener_at(settings.links ? VIA : "", address.__sockaddr__);
    REAL(bind)(fd, &own.address, own.length);
    int result = REAL(connect)(fd, &peer.address, peer.length);
    if (!(fcntl(fd, F_GETFL) & O_NONBLOCK))
        return result;
    errno = EINPROGRESS;
    return -1;
}

OVERRIDE int getsockopt(int fd, int level, int option, void *value, socklen_t *length) {
    int result = REAL(getsockopt)(fd, level, option, value, length);
    bool asks_for_error = result == 0 && level == SOL_SOCKET && option == SO_ERROR;
    struct name peer = {.length = sizeof peer.address};
    if (settings.world[0] && asks_for_error && REAL(getpeername)(fd, &peer.address, &peer.length) != 0)
        *(int *)value = ECONNREFUSED;
    return result;
}

// give_address ends a call that has returned a name. The caller gets the address that it stands for.
static int give_address(int result, const struct name *name, struct sockaddr *out, socklen_t *length) {
    if (result < 0 || !out)
        return result;
    const void *address = &name->address;
    socklen_t size = name->length;
    struct sockaddr_in in = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    const char *text = name->address.sun_path + 1;
    if (strncmp(text, settings.world, strlen(settings.world)) == 0) {
        text += strlen(settings.world) + 1;
        if (strncmp(text, VIA, strlen(VIA)) == 0)
            text += strlen(VIA);
        in.sin_port = htons((uint16_t)take_number(&text));
        if (*text++ == '@')
            in.sin_addr.s_addr = htonl((in_addr_t)take_number(&text));
        address = &in;
        size = sizeof in;
    }
    memcpy(out, address, size < *length ? size : *length);
    *length = size;
    return result;
}

OVERRIDE int accept4(int fd, __SOCKADDR_ARG address, socklen_t *length, int flags) {
    if (!settings.world[0])
        return REAL(accept4)(fd, address, length, flags);
    struct name peer = {.length = sizeof peer.address};
    int accepted = prepared(REAL(accept4)(fd, &peer.address, &peer.length, flags));
    if (accepted >= 0 && holds_turn())
        heap_shuffle();
    return give_address(accepted, &peer, address.__sockaddr__, length);
}

OVERRIDE int accept(int fd, __SOCKADDR_ARG address, socklen_t *length) {
    return accept4(fd, address, length, 0);
}

OVERRIDE int getpeername(int fd, __SOCKADDR_ARG address, socklen_t *length) {
    if (!settings.world[0])
        return REAL(getpeername)(fd, address, length);
    struct name peer = {.length = sizeof peer.address};
    return give_address(REAL(getpeername)(fd, &peer.address, &peer.length), &peer, address.__sockaddr__, length);
}

OVERRIDE int getsockname(int fd, __SOCKADDR_ARG address, socklen_t *length) {
    if (!settings.world[0])
        return REAL(getsockname)(fd, address, length);
    struct name own = {.length = sizeof own.address};
    return give_address(REAL(getsockname)(fd, &own.address, &own.length), &own, address.__sockaddr__, length);
}
