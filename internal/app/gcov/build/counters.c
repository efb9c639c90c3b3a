/* Keeps gcov's counters in a file that all servers share, "<executable>.counters".
 *
 * libgcov writes its counters when a process exits, but slotdiff ends servers with SIGKILL, and cases kill and crash them. So the
 * servers never register with libgcov: they add to the mapped file directly. With SLOTDIFF_GCOV_EXPORT set, the program does not
 * serve; it writes the file's counters as .gcda files and exits. */
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

extern char counters_start[], counters_end[]; /* page-aligned by counters.ld */
void __real___gcov_init(void *object);
void __gcov_dump(void);

static int exporting(void) { return getenv("SLOTDIFF_GCOV_EXPORT") != NULL; }

void __wrap___gcov_init(void *object) {
    if (exporting()) __real___gcov_init(object);
}

static void fail(const char *what) {
    perror(what);
    _exit(1);
}

__attribute__((constructor)) static void map_counters(void) {
    static const char suffix[] = ".counters";
    char path[PATH_MAX];
    size_t size = counters_end - counters_start;
    ssize_t n = readlink("/proc/self/exe", path, sizeof path - sizeof suffix);
    if (n < 0) fail("/proc/self/exe");
    memcpy(path + n, suffix, sizeof suffix);

    int fd = open(path, O_RDWR | O_CREAT, 0644);
    if (fd < 0 || (lseek(fd, 0, SEEK_END) < (off_t)size && ftruncate(fd, size) < 0)) fail(path);
    int sharing = exporting() ? MAP_PRIVATE : MAP_SHARED;
    if (mmap(counters_start, size, PROT_READ | PROT_WRITE, MAP_FIXED | sharing, fd, 0) == MAP_FAILED) fail(path);
    close(fd);
    if (exporting()) {
        __gcov_dump();
        _exit(0);
    }
}
