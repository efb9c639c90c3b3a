// Preloaded into Redis, this delays the read number DELAY_READ from a socket for DELAY_SECONDS. The servers of probes are spared. DELAY says how the
// time passes:
//
//   disk    in uninterruptible sleep, as on a slow disk
//   starve  ready to run, on one processor with ten busy loops; it ends early once the server has had a tenth of the time
//   sleep   asleep
//   loop    in a loop, until the server has had that much processor time
//   stop    stopped by SIGSTOP, for ever
//
// Only the server that creates the directory DELAY_ONCE is delayed. Without that variable, each server is.
#include <dlfcn.h>
#include <limits.h>
#include <sched.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

static int number(const char *variable) { return atoi(getenv(variable)); }

static double now(clockid_t clock) {
    struct timespec t;
    clock_gettime(clock, &t);
    return (double)t.tv_sec + (double)t.tv_nsec / 1e9;
}

static void spin(double real, double processor) {
    double began = now(CLOCK_MONOTONIC), used = now(CLOCK_THREAD_CPUTIME_ID);
    while (now(CLOCK_MONOTONIC) - began < real && now(CLOCK_THREAD_CPUTIME_ID) - used < processor) {
    }
}

static int sleep_for(void *seconds) { return (int)sleep(*(const unsigned *)seconds); }

// The loops are orphans, so that they do not count as processes of the server.
static void starve(unsigned seconds) {
    cpu_set_t usual, one;
    sched_getaffinity(0, sizeof usual, &usual);
    CPU_ZERO(&one);
    CPU_SET((size_t)sched_getcpu(), &one);
    sched_setaffinity(0, sizeof one, &one);
    pid_t parent = fork();
    if (parent == 0) {
        close_range(0, UINT_MAX, 0);
        for (int i = 0; i < 10; i++) {
            if (fork() == 0) {
                spin(seconds, seconds);
                break;
            }
        }
        _exit(0);
    }
    waitpid(parent, NULL, 0);
    spin(seconds, seconds / 10.0);
    sched_setaffinity(0, sizeof usual, &usual);
}

static void delay(const char *how, unsigned seconds) {
    if (strcmp(how, "disk") == 0) { // the parent of such a child cannot be interrupted until the child has ended
        static char stack[1 << 16];
        clone(sleep_for, stack + sizeof stack, CLONE_VFORK, &seconds);
    } else if (strcmp(how, "starve") == 0) {
        starve(seconds);
    } else if (strcmp(how, "sleep") == 0) {
        sleep(seconds);
    } else if (strcmp(how, "loop") == 0) {
        spin(INT_MAX, seconds);
    } else {
        raise(SIGSTOP);
    }
}

static int is_probed(void) {
    char dir[PATH_MAX];
    const char *name = getcwd(dir, sizeof dir) ? strrchr(dir, '/') : "";
    return strstr(name, "probe") || strstr(name, "survey") || strstr(name, "peer");
}

static int is_socket(int fd) {
    struct stat file;
    return fstat(fd, &file) == 0 && S_ISSOCK(file.st_mode);
}

ssize_t read(int fd, void *buffer, size_t size) {
    static int reads;
    ssize_t n = ((__typeof__(&read))dlsym(RTLD_NEXT, "read"))(fd, buffer, size);
    if (n <= 0 || !is_socket(fd)) {
        return n;
    }
    reads++;
    if (reads != number("DELAY_READ") || is_probed()) {
        return n;
    }
    const char *once = getenv("DELAY_ONCE");
    if (once == NULL || mkdir(once, 0700) == 0) {
        delay(getenv("DELAY"), (unsigned)number("DELAY_SECONDS"));
    }
    return n;
}
