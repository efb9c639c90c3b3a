// This file replaces the files through which a server would see the real machine.
#include "preload.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

enum file { REAL_FILE, CPUINFO, STAT, SMAPS };

// file_at says which file a path names. That of a real file may be rewritten into buffer, because the server's pid is not real.
static enum file file_at(const char **path, char buffer[PATH_MAX]) {
    static const char proc[] = "/proc/";
    if (!settings.world[0] || strncmp(*path, proc, strlen(proc)) != 0)
        return REAL_FILE;
    const char *rest = *path + strlen(proc);
    if (take_number(&rest) == (uint64_t)getpid()) {
        snprintf(buffer, PATH_MAX, "/proc/self%s", rest);
        *path = buffer;
    }
    if (strcmp(*path, "/proc/cpuinfo") == 0)
        return CPUINFO;
    if (strcmp(*path, "/proc/self/stat") == 0)
        return STAT;
    return strcmp(*path, "/proc/self/smaps") == 0 || strcmp(*path, "/proc/self/smaps_rollup") == 0 ? SMAPS : REAL_FILE;
}

// open_substitute returns a descriptor with the content of a file. Without cpuinfo, a server on x86 does not read the processor's own clock.
static int open_substitute(enum file file) {
    if (file == CPUINFO) {
        errno = ENOENT;
        return -1;
    }
    char text[512];
    int length;
    if (file == STAT) // the fields up to rss, which is the 24th, and zeros for the others
        length = snprintf(text, sizeof text, "%d (server) R 1 1 1 0 -1 0 0 0 0 0 1 1 0 0 20 0 1 0 1 %d %ld%s\n", getpid(), 4 * RESIDENT,
                          RESIDENT / sysconf(_SC_PAGESIZE), " 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0");
    else
        length = snprintf(text, sizeof text, "10000000-%x rw-p 00000000 00:00 0\nRss: %d kB\nPss: %d kB\nPrivate_Dirty: 1024 kB\nAnonHugePages: 0 kB\n",
                          0x10000000 + RESIDENT, RESIDENT >> 10, RESIDENT >> 10);
    int fd = memfd_create("proc", MFD_CLOEXEC);
    if (fd >= 0 && pwrite(fd, text, (size_t)length, 0) != length) {
        close(fd);
        return -1;
    }
    return fd;
}

OVERRIDE int open64(const char *path, int flags, ...) {
    char buffer[PATH_MAX];
    mode_t mode = 0;
    if ((flags & O_CREAT) || (flags & O_TMPFILE) == O_TMPFILE) {
        va_list rest;
        va_start(rest, flags);
        mode = va_arg(rest, mode_t);
        va_end(rest);
    }
    enum file file = file_at(&path, buffer);
    return file == REAL_FILE ? openat64(AT_FDCWD, path, flags, mode) : open_substitute(file);
}

OVERRIDE int open(const char *path, int flags, ...) __attribute__((alias("open64")));

// A server saves its view of the cluster by renaming a temporary file.
OVERRIDE int rename(const char *from, const char *to) {
    if (!settings.links || !holds_turn() || strcmp(basename(to), "nodes.conf") != 0)
        return REAL(rename)(from, to);
    turn_stop(BEFORE_SAVE);
    int result = REAL(rename)(from, to);
    turn_stop(AFTER_SAVE);
    return result;
}

static ssize_t read_random(void *cookie, char *buffer, size_t length) {
    (void)cookie;
    random_fill(buffer, length);
    return (ssize_t)length;
}

OVERRIDE FILE *fopen64(const char *path, const char *mode) {
    char buffer[PATH_MAX];
    if (holds_turn() && strcmp(path, "/dev/urandom") == 0)
        return fopencookie(NULL, mode, (cookie_io_functions_t){.read = read_random});
    enum file file = file_at(&path, buffer);
    if (file == REAL_FILE)
        return REAL(fopen64)(path, mode);
    int fd = open_substitute(file);
    return fd < 0 ? NULL : fdopen(fd, mode);
}

OVERRIDE FILE *fopen(const char *path, const char *mode) {
    return fopen64(path, mode);
}
