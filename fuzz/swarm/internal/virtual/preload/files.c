// This file replaces the files through which a server would see the real machine.
#include "preload.h"

#include <fcntl.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

// Without the first of these, a server does not read the processor's own clock. The others have its resident memory.
static const char *const hidden[] = {"/proc/cpuinfo", "/proc/self/stat", "/proc/self/smaps", "/proc/self/smaps_rollup"};

// real_path returns the path to open, which may be in buffer. It is empty for a hidden file, so that opening it fails.
static const char *real_path(const char *path, char buffer[PATH_MAX]) {
    static const char proc[] = "/proc/";
    if (!settings.world[0] || strncmp(path, proc, strlen(proc)) != 0)
        return path;
    char *rest;
    if (strtol(path + strlen(proc), &rest, 10) == getpid()) {
        snprintf(buffer, PATH_MAX, "/proc/self%s", rest);
        path = buffer;
    }
    for (size_t i = 0; i < sizeof hidden / sizeof *hidden; i++)
        if (strcmp(path, hidden[i]) == 0)
            return "";
    return path;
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
    return openat64(AT_FDCWD, real_path(path, buffer), flags, mode);
}

OVERRIDE int open(const char *path, int flags, ...) __attribute__((alias("open64")));

static ssize_t read_random(void *cookie, char *buffer, size_t length) {
    (void)cookie;
    random_fill(buffer, length);
    return (ssize_t)length;
}

OVERRIDE FILE *fopen64(const char *path, const char *mode) {
    char buffer[PATH_MAX];
    if (holds_turn() && strcmp(path, "/dev/urandom") == 0)
        return fopencookie(NULL, mode, (cookie_io_functions_t){.read = read_random});
    return REAL(fopen64)(real_path(path, buffer), mode);
}

OVERRIDE FILE *fopen(const char *path, const char *mode) {
    return fopen64(path, mode);
}
