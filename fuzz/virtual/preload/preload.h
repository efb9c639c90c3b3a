// This library is preloaded into an unchanged server, which then runs only during the turns that package virtual gives it.
//
// Invariant: at most one thread of a cluster holds the turn. It keeps the turn until it would block, so the library needs no locks.
// Any other caller gets the real functions: a wrapper script, a thread that was started past the library, or a signal handler on a
// thread that waits.
//
// Invariant: it imports nothing that is newer than glibc 2.34, because a server may bring its own. That rules out strtol, sscanf and
// their kin, for which the headers of glibc 2.38 substitute new symbols.
#ifndef PRELOAD_H
#define PRELOAD_H

#include <dlfcn.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>
#include <time.h>

// OVERRIDE marks a function that replaces the C library's. All others are hidden from the server.
#define OVERRIDE __attribute__((visibility("default")))

// REAL is the function that an override hides. It is looked up at its first use, because jemalloc runs before any constructor.
#define REAL(name)                              \
    ({                                          \
        static void *next;                      \
        if (!next)                              \
            next = dlsym(RTLD_NEXT, #name);     \
        (__typeof__(&(name)))next;              \
    })

// Times are in microseconds. A point in time counts from the Unix epoch.
typedef int64_t micros;
#define MILLISECOND ((micros)1000)
#define SECOND (1000 * MILLISECOND)
#define NEVER INT64_MAX
// BOOT is when the monotonic clock was zero: a million seconds before epoch in world.go.
#define BOOT (1799000000 * SECOND)

// RESIDENT is a server's resident memory in bytes. It is the same in all builds, and too little for MEMORY DOCTOR to remark on.
enum { RESIDENT = 12 << 20 };

// A waker says what can end a wait before its deadline, so that the scheduler knows when a turn is worth giving.
enum waker {
    BY_THREAD = 0,     // only another thread of this process, if anything
    BY_EVENT_LOOP = 1, // an event of the epoll instance that the scheduler watches
    BY_ANYONE = 2,     // whatever another process or a client does
};

// A wait ends when ready(arg) is true, or at its deadline. Any thread may call ready, which may be NULL.
struct wait {
    bool (*ready)(void *arg);
    void *arg;
    enum waker waker;
    micros deadline;
};

// start.c
struct settings {
    bool known;     // is set once the constructor has run
    char world[64]; // the prefix of the cluster's socket names; empty in a program that is not the server
    uint64_t seed;
    int number; // counts the starts of servers in the cluster, from 1
    bool links; // is set if the scheduler owns the links between servers
    bool short_io; // is set if reads and writes on the network may be short
};
extern struct settings settings;
uint64_t take_number(const char **text);

// turn.c
void turn_join(int epoll_fd);
bool turn_watches(int epoll_fd);
void turn_note_progress(void);
void turn_note_standing_clock(void);
void turn_note_packet(int fd, const void *bytes, ssize_t length);
void turn_end(int wakers, micros deadline);
pid_t turn_fork(void);
enum save { BEFORE_SAVE = 1, AFTER_SAVE = 2 };
void turn_stop(enum save save);

// thread.c
bool holds_turn(void);
void threads_begin(void);
void threads_leave(void);
bool wait_for(struct wait wait);

// clock.c
void clock_set(micros time, bool running);
void clock_skew(micros ahead);
micros clock_now(void);
micros clock_after(micros duration);
micros clock_deadline(const struct timespec *until);
void clock_sleep(micros duration);
void clock_use_real_sleeps(bool on);

// random.c
uint64_t random_hash(uint64_t value);
void random_fill(void *buffer, size_t length);

// heap.c
void heap_shuffle(void);

// network.c
int network_dial(const char *name, int type);

// short.c
void short_adopt(int fd);
bool short_end_round(void);
ssize_t short_read(int fd, void *buffer, size_t length);
ssize_t short_room(int fd, size_t length);

// process.c
void process_begin(void);
int process_forks(void);

#endif
