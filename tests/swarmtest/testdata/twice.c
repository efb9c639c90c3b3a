// Preloaded into Redis, this sends each vote twice.
#include <dlfcn.h>
#include <string.h>
#include <unistd.h>

enum { TYPE_OFFSET = 13, VOTE = 6 };

ssize_t write(int fd, const void *buffer, size_t size) {
    __typeof__(&write) next = (__typeof__(&write))dlsym(RTLD_NEXT, "write");
    if (size > TYPE_OFFSET && memcmp(buffer, "RCmb", 4) == 0 && ((const char *)buffer)[TYPE_OFFSET] == VOTE)
        next(fd, buffer, size);
    return next(fd, buffer, size);
}
