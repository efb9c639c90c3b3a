// This file runs the threads of a process one at a time. A thread that has to wait passes the turn to one that is ready, which the
// seed chooses. If none is, the turn of the process ends.
#include "preload.h"

#include <errno.h>
#include <pthread.h>
#include <sched.h>
#include <semaphore.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { MAX_THREADS = 256 };

struct thread {
    enum { UNUSED, LIVE, CANCELED } state;
    pthread_t id;
    pid_t tid;
    sem_t resume; // is posted to give it the turn
    struct wait wait;
    bool timed_out;
    pthread_cond_t *condition; // is what it waits on, until that is signaled
    void *(*run)(void *);
    void *arg;
};

static struct thread threads[MAX_THREADS];
static int slots;     // is how many of those have been used
static pid_t exiting; // is a thread that has passed the turn on for good, or zero

// self is NULL unless the calling thread holds the turn.
static __thread struct thread *self __attribute__((tls_model("initial-exec")));

bool holds_turn(void) {
    return self != NULL;
}

static pid_t own_tid(void) {
    return (pid_t)REAL(syscall)(SYS_gettid);
}

// threads_begin makes the caller the only thread, and gives it the turn.
void threads_begin(void) {
    threads[0] = (struct thread){.state = LIVE, .id = pthread_self(), .tid = own_tid()};
    sem_init(&threads[0].resume, 0, 0);
    slots = 1;
    self = &threads[0];
}

void threads_leave(void) {
    self = NULL;
}

// next_ready returns a thread whose wait is over. It ends turns until there is one.
static struct thread *next_ready(void) {
    for (;;) {
        int wakers = BY_THREAD;
        micros deadline = NEVER;
        int first = (int)(random_hash((uint64_t)clock_now()) % (uint64_t)slots);
        for (int i = 0; i < slots; i++) {
            struct thread *t = &threads[(first + i) % slots];
            if (t->state != LIVE)
                continue;
            t->timed_out = !t->wait.ready || !t->wait.ready(t->wait.arg);
            if (!t->timed_out || t->wait.deadline <= clock_now()) {
                turn_note_progress();
                return t;
            }
            wakers |= (int)t->wait.waker;
            if (t->wait.deadline < deadline)
                deadline = t->wait.deadline;
        }
        turn_end(wakers, deadline);
    }
}

static void await_resume(struct thread *t) {
    while (sem_wait(&t->resume) != 0) {
    }
    // The destructors of a thread that ends still change the heap.
    while (exiting && REAL(syscall)(SYS_tgkill, REAL(getpid)(), exiting, 0) == 0)
        sched_yield();
    exiting = 0;
}

// suspend passes the turn to next, or to any thread that is ready if next is NULL.
static bool suspend(struct wait wait, struct thread *next) {
    int error = errno;
    struct thread *me = self;
    self = NULL;
    me->wait = wait;
    if (!next)
        next = next_ready();
    if (next != me) {
        sem_post(&next->resume);
        await_resume(me);
    }
    self = me;
    errno = error;
    return !me->timed_out;
}

// wait_for returns false if the deadline has come first. The caller holds the turn.
bool wait_for(struct wait wait) {
    return suspend(wait, NULL);
}

static void thread_end(void *arg) {
    struct thread *me = arg;
    if (!self) // it was canceled while it waited
        return;
    self = NULL;
    me->state = UNUSED;
    struct thread *next = next_ready();
    exiting = me->tid;
    sem_post(&next->resume);
}

static void *thread_main(void *arg) {
    struct thread *me = arg;
    void *result;
    await_resume(me);
    me->tid = own_tid();
    self = me;
    pthread_cleanup_push(thread_end, me);
    result = me->run(me->arg);
    pthread_cleanup_pop(true);
    return result;
}

// A new thread runs first, because its creator may spin until it has started.
OVERRIDE int pthread_create(pthread_t *id, const pthread_attr_t *attributes, void *(*run)(void *), void *arg) {
    if (!self)
        return REAL(pthread_create)(id, attributes, run, arg);
    int slot = 0;
    while (slot < slots && threads[slot].state != UNUSED)
        slot++;
    if (slot == MAX_THREADS)
        return EAGAIN;
    struct thread *t = &threads[slot];
    *t = (struct thread){.run = run, .arg = arg};
    sem_init(&t->resume, 0, 0);
    int error = REAL(pthread_create)(id, attributes, thread_main, t);
    if (error)
        return error;
    t->state = LIVE;
    t->id = *id;
    if (slot == slots)
        slots++;
    suspend((struct wait){.deadline = clock_now()}, t);
    return 0;
}

static struct thread *find(pthread_t id) {
    for (int i = 0; i < slots; i++)
        if (threads[i].state == LIVE && pthread_equal(threads[i].id, id))
            return &threads[i];
    return NULL;
}

OVERRIDE int pthread_cancel(pthread_t id) {
    struct thread *t = self ? find(id) : NULL;
    if (t && t != self)
        t->state = CANCELED;
    return REAL(pthread_cancel)(id);
}

static bool has_ended(void *id) {
    return !find(*(pthread_t *)id);
}

OVERRIDE int pthread_join(pthread_t id, void **result) {
    if (self && !has_ended(&id))
        wait_for((struct wait){has_ended, &id, BY_THREAD, NEVER});
    return REAL(pthread_join)(id, result);
}

// is_lockable is false for a mutex whose owner needs the turn to unlock it.
static bool is_lockable(void *mutex) {
    pid_t owner = ((pthread_mutex_t *)mutex)->__data.__owner;
    for (int i = 0; owner && i < slots; i++)
        if (threads[i].state == LIVE && threads[i].tid == owner && &threads[i] != self)
            return false;
    return true;
}

OVERRIDE int pthread_mutex_lock(pthread_mutex_t *mutex) {
    if (self && !is_lockable(mutex))
        wait_for((struct wait){is_lockable, mutex, BY_THREAD, NEVER});
    return REAL(pthread_mutex_lock)(mutex);
}

static bool is_signaled(void *thread) {
    return !((struct thread *)thread)->condition;
}

static int await_signal(pthread_cond_t *condition, pthread_mutex_t *mutex, micros deadline) {
    pthread_mutex_unlock(mutex);
    self->condition = condition;
    bool signaled = wait_for((struct wait){is_signaled, self, BY_THREAD, deadline});
    self->condition = NULL;
    pthread_mutex_lock(mutex);
    return signaled ? 0 : ETIMEDOUT;
}

OVERRIDE int pthread_cond_wait(pthread_cond_t *condition, pthread_mutex_t *mutex) {
    return self ? await_signal(condition, mutex, NEVER) : REAL(pthread_cond_wait)(condition, mutex);
}

OVERRIDE int pthread_cond_timedwait(pthread_cond_t *condition, pthread_mutex_t *mutex, const struct timespec *until) {
    if (!self)
        return REAL(pthread_cond_timedwait)(condition, mutex, until);
    return await_signal(condition, mutex, clock_deadline(until));
}

static void signal_waiters(const pthread_cond_t *condition, int most) {
    for (int i = 0; self && i < slots && most > 0; i++) {
        if (threads[i].condition == condition) {
            threads[i].condition = NULL;
            most--;
        }
    }
}

OVERRIDE int pthread_cond_signal(pthread_cond_t *condition) {
    signal_waiters(condition, 1);
    return REAL(pthread_cond_signal)(condition);
}

OVERRIDE int pthread_cond_broadcast(pthread_cond_t *condition) {
    signal_waiters(condition, MAX_THREADS);
    return REAL(pthread_cond_broadcast)(condition);
}
