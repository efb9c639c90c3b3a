// Preloaded into Redis, this gives it a fault that also works in virtual time. It strikes when the server reads the text in $TRIGGER.
// $FAULT is "assert", "loop", "hang" for a wait without end, "exit" for exit code 1, or "sigfpe" for that signal without a report.
// With $INSTEAD, the server reads that text instead.
// With $ONLY_VIRTUAL, it never strikes in real time. With $ONCE, it strikes only if it can create the directory of that name.
#include <dlfcn.h>
#include <signal.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static bool is_due(void) {
    if (getenv("ONLY_VIRTUAL") && !getenv("SLOTDIFF_VIRTUAL_WORLD"))
        return false;
    return !getenv("ONCE") || mkdir(getenv("ONCE"), 0700) == 0;
}

static void strike(void) {
    for (volatile bool loops = strcmp(getenv("FAULT"), "loop") == 0; loops;) {
    }
    while (strcmp(getenv("FAULT"), "hang") == 0)
        pause();
    if (strcmp(getenv("FAULT"), "exit") == 0)
        _exit(1);
    if (strcmp(getenv("FAULT"), "sigfpe") == 0) {
        signal(SIGFPE, SIG_DFL);
        raise(SIGFPE);
    }
    ((void (*)(const char *, const char *, int))dlsym(RTLD_DEFAULT, "_serverAssert"))("de != NULL", "pubsub.c", 1);
}

ssize_t read(int fd, void *buffer, size_t size) {
    ssize_t length = ((__typeof__(&read))dlsym(RTLD_NEXT, "read"))(fd, buffer, size);
    const char *trigger = getenv("TRIGGER");
    const char *instead = getenv("INSTEAD");
    char *found = length > 0 ? memmem(buffer, (size_t)length, trigger, strlen(trigger)) : NULL;
    if (!found || !is_due())
        return length;
    if (!instead)
        strike();
    if (!instead || (size_t)length + strlen(instead) > size)
        return length;
    const char *rest = found + strlen(trigger), *end = (char *)buffer + length;
    memmove(found + strlen(instead), rest, (size_t)(end - rest));
    memcpy(found, instead, strlen(instead));
    return length - (ssize_t)strlen(trigger) + (ssize_t)strlen(instead);
}
