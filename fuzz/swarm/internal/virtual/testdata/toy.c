// This server has the shape that the library looks for. It takes a port, and a request is one word.
#include <netinet/in.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/random.h>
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
    } else if (strstr(request, "spin")) {
        for (;;) {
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
