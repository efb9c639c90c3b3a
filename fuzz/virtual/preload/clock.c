// This file has the clocks, which all follow from one time. It stands still within a turn, or it would depend on how often a build
// reads it.
#include "preload.h"

#include <string.h>
#include <sys/resource.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

// A server that reads the clock more than FREE_READS times in one turn is waiting for it. Each further read takes READ_MICROS.
// Until then, the scheduler is notified after every NOTED_READS.
enum { FREE_READS = 100000, READ_MICROS = 100, NOTED_READS = 100 };

static micros now, started, skew;
static int free_reads;
static bool real_sleeps;

// clock_set begins a turn. If the clock is running, no read is free.
void clock_set(micros time, bool running) {
    if (!started)
        started = time;
    if (time > now)
        now = time;
    free_reads = running ? 0 : FREE_READS;
}

// clock_skew sets the wall clock ahead of the world's.
void clock_skew(micros ahead) {
    skew = ahead;
}

micros clock_now(void) {
    return now;
}

// clock_after takes a negative duration for one without an end.
micros clock_after(micros duration) {
    return duration < 0 ? NEVER : now + duration;
}

// clock_deadline takes a point on the wall clock or on the monotonic clock, which are decades apart.
micros clock_deadline(const struct timespec *until) {
    micros t = until->tv_sec * SECOND + (until->tv_nsec + 999) / 1000;
    return t < BOOT / 2 ? BOOT + t : t - skew;
}

static micros read_clock(void) {
    if (free_reads == 0)
        now += READ_MICROS;
    else if (--free_reads % NOTED_READS == 0)
        turn_note_standing_clock();
    return now;
}

// A process has used the processor for its start, and since then for a hundredth of the time. A quarter of that is the kernel's.
static micros processor_time(micros t) {
    return 8 * MILLISECOND + (t - started) / 100;
}

static micros time_on(clockid_t id, micros t) {
    switch (id) {
    case CLOCK_REALTIME:
    case CLOCK_REALTIME_COARSE:
    case CLOCK_TAI:
        return t + skew;
    case CLOCK_MONOTONIC:
    case CLOCK_MONOTONIC_COARSE:
    case CLOCK_MONOTONIC_RAW:
    case CLOCK_BOOTTIME:
        return t > BOOT ? t - BOOT : 0;
    default:
        return processor_time(t);
    }
}

static struct timeval as_timeval(micros t) {
    return (struct timeval){t / SECOND, t % SECOND};
}

OVERRIDE int clock_gettime(clockid_t id, struct timespec *time) {
    // The allocator reads the coarse clock. It begins before any constructor, and the number of its reads depends on the heap.
    bool is_coarse = id == CLOCK_MONOTONIC_COARSE;
    if (!holds_turn() && (settings.known || !is_coarse))
        return REAL(clock_gettime)(id, time);
    micros t = time_on(id, is_coarse ? now : read_clock());
    *time = (struct timespec){t / SECOND, t % SECOND * 1000};
    return 0;
}

OVERRIDE int gettimeofday(struct timeval *time, void *zone) {
    if (!holds_turn())
        return REAL(gettimeofday)(time, zone);
    *time = as_timeval(read_clock() + skew);
    if (zone)
        memset(zone, 0, sizeof(struct timezone));
    return 0;
}

OVERRIDE time_t time(time_t *result) {
    if (!holds_turn())
        return REAL(time)(result);
    time_t seconds = (read_clock() + skew) / SECOND;
    if (result)
        *result = seconds;
    return seconds;
}

// Scripts wait on this one, as os.clock.
OVERRIDE clock_t clock(void) {
    return holds_turn() ? read_clock() - started : REAL(clock)();
}

OVERRIDE int getrusage(__rusage_who_t who, struct rusage *usage) {
    if (!holds_turn())
        return REAL(getrusage)(who, usage);
    micros used = who == RUSAGE_CHILDREN ? process_forks() * MILLISECOND : processor_time(now);
    *usage = (struct rusage){.ru_utime = as_timeval(used - used / 4), .ru_stime = as_timeval(used / 4), .ru_maxrss = used ? RESIDENT >> 10 : 0};
    return 0;
}

// A watchdog would fire while the server waits for its turn.
OVERRIDE int setitimer(__itimer_which_t which, const struct itimerval *value, struct itimerval *old) {
    static const struct itimerval off;
    return REAL(setitimer)(which, holds_turn() ? &off : value, old);
}

// While this is on, a sleep keeps the turn. It is for a thread that waits for signal handlers, which run in real time.
void clock_use_real_sleeps(bool on) {
    real_sleeps = on;
}

void clock_sleep(micros duration) {
    if (real_sleeps) {
        REAL(nanosleep)(&(struct timespec){duration / SECOND, duration % SECOND * 1000}, NULL);
        return;
    }
    const micros timer_slack = 50; // no sleep on Linux is shorter
    wait_for((struct wait){.deadline = now + (duration > timer_slack ? duration : timer_slack)});
}

OVERRIDE int nanosleep(const struct timespec *duration, struct timespec *left) {
    if (!holds_turn())
        return REAL(nanosleep)(duration, left);
    clock_sleep(duration->tv_sec * SECOND + duration->tv_nsec / 1000);
    return 0;
}

OVERRIDE int usleep(useconds_t duration) {
    if (!holds_turn())
        return REAL(usleep)(duration);
    clock_sleep(duration);
    return 0;
}

OVERRIDE unsigned sleep(unsigned seconds) {
    if (!holds_turn())
        return REAL(sleep)(seconds);
    clock_sleep(seconds * SECOND);
    return 0;
}
