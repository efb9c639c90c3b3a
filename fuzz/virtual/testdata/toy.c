// This server has the shape that the library looks for. It takes a port, and a request is one word.
#include <fcntl.h>
#include <netinet/in.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/random.h>
#include <sys/resource.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;

static void *hold_lock(void *unused) {
    pthread_mutex_lock(&lock);
    sleep(60);
    pthread_mutex_unlock(&lock);
    return unused;
}

// work waits a minute for a thread, and then an hour for a child.
static void work(void) {
    pthread_t thread;
    pthread_create(&thread, NULL, hold_lock, NULL);
    pthread_mutex_lock(&lock);
    pthread_mutex_unlock(&lock);
    pthread_join(thread, NULL);
    pid_t child = fork();
    if (child == 0)
        _exit((int)sleep(3600));
    waitpid(child, NULL, 0);
}

static long seconds_on(clockid_t id) {
    struct timespec t;
    clock_gettime(id, &t);
    return t.tv_sec;
}

// figures waits for 100 seconds of the monotonic clock. It then reports both clocks, its processor time twice, and its resident memory twice.
static void figures(int fd) {
    pthread_condattr_t attributes;
    pthread_cond_t never;
    pthread_condattr_init(&attributes);
    pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC);
    pthread_cond_init(&never, &attributes);
    pthread_mutex_lock(&lock);
    pthread_cond_timedwait(&never, &lock, &(struct timespec){seconds_on(CLOCK_MONOTONIC) + 100, 0});
    pthread_mutex_unlock(&lock);
    struct rusage usage;
    getrusage(RUSAGE_SELF, &usage);
    char path[64], stat[1024] = {0}, line[256];
    snprintf(path, sizeof path, "/proc/%d/stat", getpid());
    const char *field = read(open(path, O_RDONLY), stat, sizeof stat - 1) > 0 ? stat : NULL;
    for (int i = 1; field && i < 24; i++)
        field = strchr(field + 1, ' ');
    long kilobytes = 0;
    FILE *smaps = fopen("/proc/self/smaps", "r");
    while (smaps && fgets(line, sizeof line, smaps))
        kilobytes += strncmp(line, "Rss:", 4) == 0 ? atol(line + 4) : 0;
    if (smaps)
        fclose(smaps);
    dprintf(fd, "%ld %ld %ld %ld %ld %ld", seconds_on(CLOCK_REALTIME), seconds_on(CLOCK_MONOTONIC), seconds_on(CLOCK_PROCESS_CPUTIME_ID),
            usage.ru_utime.tv_usec / 100000, field ? atol(field) * sysconf(_SC_PAGESIZE) / 1024 : 0, kilobytes);
}

enum { RELAYED_PARTS = 100, FIRST_PART = 300 };
enum call { READ, WRITE, WRITEV, CALLS };

// move reads or writes all of some bytes without blocking. It counts the calls that were short, and those that would have blocked.
static void move(int fd, enum call call, char *bytes, size_t length, int counts[2]) {
    while (length > 0) {
        struct iovec halves[] = {{bytes, length / 2}, {bytes + length / 2, length - length / 2}};
        ssize_t moved = call == READ ? read(fd, bytes, length) : call == WRITE ? write(fd, bytes, length) : writev(fd, halves, 2);
        if (moved == 0)
            return;
        if (moved < 0) {
            counts[1]++;
            poll(&(struct pollfd){.fd = fd, .events = call == READ ? POLLIN : POLLOUT}, 1, -1);
            continue;
        }
        counts[0] += (size_t)moved < length;
        bytes += moved;
        length -= (size_t)moved;
    }
}

// relay sends back what it gets, in parts of growing lengths. It then reports the counts of each kind of call.
static void relay(int fd) {
    int counts[CALLS][2] = {0};
    char part[FIRST_PART + RELAYED_PARTS];
    poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, -1);
    fcntl(fd, F_SETFL, O_NONBLOCK);
    for (size_t i = 0; i < RELAYED_PARTS; i++) {
        enum call out = i % 2 ? WRITE : WRITEV;
        move(fd, READ, part, FIRST_PART + i, counts[READ]);
        move(fd, out, part, FIRST_PART + i, counts[out]);
    }
    for (int call = 0; call < CALLS; call++)
        dprintf(fd, " %d %d", counts[call][0], counts[call][1]);
}

static int by_address(const void *a, const void *b) {
    return *(char *const *)a < *(char *const *)b ? -1 : 1;
}

// leave_blocks frees some blocks in the order of their addresses, as a server does with clients that time out together.
static void leave_blocks(size_t size) {
    enum { BLOCKS = 7 };
    char *blocks[BLOCKS];
    for (int i = 0; i < BLOCKS; i++)
        blocks[i] = malloc(size);
    qsort(blocks, BLOCKS, sizeof *blocks, by_address);
    for (int i = 0; i < BLOCKS; i++)
        free(blocks[i]);
}

static void serve(int fd) {
    char request[256] = {0};
    ssize_t length = read(fd, request, sizeof request - 1);
    unsigned random = 0;
    if (length <= 0) {
        close(fd);
    } else if (strstr(request, "work")) {
        work();
        getentropy(&random, sizeof random);
        dprintf(fd, "%ld %d %u", (long)time(NULL), getpid(), random);
    } else if (request[0] == '>') { // no read can cut a request of one byte
        relay(fd);
    } else if (request[0] == '+') { // a size follows, and the reply is the address of a block that is never freed
        dprintf(fd, "%zu", (size_t)malloc(strtoul(request + 1, NULL, 10)));
    } else if (request[0] == '-') {
        leave_blocks(strtoul(request + 1, NULL, 10));
    } else if (strstr(request, "figures")) {
        figures(fd);
#ifdef OWN_CLOCK
    } else if (strstr(request, "INFO")) {
        dprintf(fd, "$52\r\n# Server\r\nmonotonic_clock:ARM CNTVCT @ 24 ticks/us\r\n\r\n");
#endif
    } else if (strstr(request, "spin")) {
        for (;;) {
        }
    } else if (strstr(request, "pause")) { // the library does not know this wait
        pause();
    } else if (strstr(request, "watch")) { // it reads the clock too seldom to make it move
        for (time_t end = time(NULL) + 1; time(NULL) < end;)
            for (volatile int i = 0; i < 100000; i++) {
            }
    } else if (strstr(request, "overflow")) { // only the sanitizer's own write sees this
        char *small = calloc(1, 1);
        write(fd, small, (size_t)length);
        free(small);
    } else {
        dprintf(fd, "+PONG\r\n");
    }
}

void aeMain(int loop, int listener) {
    struct epoll_event event = {EPOLLIN, {.fd = listener}};
    epoll_ctl(loop, EPOLL_CTL_ADD, listener, &event);
    while (epoll_wait(loop, &event, 1, -1) == 1) {
        if (event.data.fd == listener) {
            event.data.fd = accept(listener, NULL, NULL);
            epoll_ctl(loop, EPOLL_CTL_ADD, event.data.fd, &event);
        } else {
            serve(event.data.fd);
        }
    }
}

int main(int argc, char **argv) {
    int loop = epoll_create(1);
    int listener = socket(AF_INET, SOCK_STREAM, 0);
    setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int)); // the port may have connections in TIME_WAIT
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons((uint16_t)atoi(argv[argc - 1])), .sin_addr = {htonl(INADDR_LOOPBACK)}};
    if (bind(listener, (struct sockaddr *)&address, sizeof address) != 0 || listen(listener, 8) != 0)
        return 1;
    aeMain(loop, listener);
}
