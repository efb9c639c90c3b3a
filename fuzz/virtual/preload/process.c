// This file gives the server and its children the same pids in every run of a seed. A pid seeds random generators, names files and shows in INFO.
#include "preload.h"

#include <signal.h>
#include <stdarg.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

// Virtual pids are above Linux's limit, so one that escapes the library names no process.
enum { FIRST_PID = 5000000, PIDS_PER_SERVER = 10000, REMEMBERED_CHILDREN = 64 };

static pid_t own_pid; // is zero in a program that is not the server
static int forks;
static struct child {
    pid_t real, virtual;
} children[REMEMBERED_CHILDREN];

// The seed chooses the number of digits. The length of INFO then varies between seeds, as it does between builds.
void process_begin(void) {
    static const pid_t scales[] = {1, 10, 100};
    own_pid = FIRST_PID * scales[random_hash(0) % (sizeof scales / sizeof *scales)] + settings.number * PIDS_PER_SERVER;
}

int process_forks(void) {
    return forks;
}

static pid_t real_pid(pid_t pid) {
    if (pid < FIRST_PID)
        return pid;
    for (int i = 0; i < REMEMBERED_CHILDREN; i++)
        if (children[i].virtual == pid)
            return children[i].real;
    return pid == own_pid ? REAL(getpid)() : pid;
}

OVERRIDE pid_t getpid(void) {
    return own_pid ? own_pid : REAL(getpid)();
}

OVERRIDE pid_t fork(void) {
    if (!holds_turn())
        return REAL(fork)();
    pid_t virtual = own_pid + ++forks;
    pid_t real = turn_fork();
    if (real == 0)
        own_pid = virtual;
    if (real <= 0)
        return real;
    children[forks % REMEMBERED_CHILDREN] = (struct child){real, virtual};
    return virtual;
}

// has_exited is also true if there is no such child.
static bool has_exited(void *arg) {
    pid_t pid = *(pid_t *)arg;
    siginfo_t info = {0};
    return waitid(pid > 0 ? P_PID : P_ALL, (id_t)pid, &info, WEXITED | WNOHANG | WNOWAIT) != 0 || info.si_pid != 0;
}

OVERRIDE pid_t waitpid(pid_t pid, int *status, int options) {
    pid = real_pid(pid);
    if (holds_turn() && !(options & WNOHANG))
        wait_for((struct wait){has_exited, &pid, BY_ANYONE, NEVER});
    pid = REAL(waitpid)(pid, status, options);
    for (int i = 0; pid > 0 && i < REMEMBERED_CHILDREN; i++) {
        if (children[i].real == pid) {
            pid = children[i].virtual;
            children[i] = (struct child){0};
        }
    }
    return pid;
}

// A server signals a child only to end it. That happens within the turn, so that nobody can see the child half gone.
OVERRIDE int kill(pid_t pid, int signal) {
    pid = real_pid(pid);
    int result = REAL(kill)(pid, signal);
    if (holds_turn() && result == 0 && signal != 0) {
        siginfo_t info;
        waitid(P_PID, (id_t)pid, &info, WEXITED | WNOWAIT);
    }
    return result;
}

// A crash report signals each thread for its stack, and sleeps until all have answered.
OVERRIDE long syscall(long number, ...) {
    long args[6];
    va_list rest;
    va_start(rest, number);
    for (int i = 0; i < 6; i++)
        args[i] = va_arg(rest, long);
    va_end(rest);
    if (number == SYS_tgkill) {
        args[0] = real_pid((pid_t)args[0]);
        clock_use_real_sleeps(true);
    }
    return REAL(syscall)(number, args[0], args[1], args[2], args[3], args[4], args[5]);
}
