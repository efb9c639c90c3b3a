// Preloaded into Redis, this runs one line before each fork with all signals blocked, in a way that the library of breakpoints cannot see.
// A breakpoint on that line kills the server.
#include <dlfcn.h>
#include <signal.h>
#include <stdint.h>
#include <sys/syscall.h>
#include <unistd.h>

static volatile int forks;

pid_t fork(void) {
    uint64_t all = UINT64_MAX, usual;
    syscall(SYS_rt_sigprocmask, SIG_BLOCK, &all, &usual, sizeof all);
    forks++; // the line that the tests change
    syscall(SYS_rt_sigprocmask, SIG_SETMASK, &usual, NULL, sizeof usual);
    return ((__typeof__(&fork))dlsym(RTLD_NEXT, "fork"))();
}
