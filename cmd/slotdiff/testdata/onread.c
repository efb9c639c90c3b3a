// Preloaded into Redis, this gives it a fault that also works in virtual time. It strikes when the server reads the text in $TRIGGER.
// $FAULT is "assert" or "hang". With $ONLY_VIRTUAL, it never strikes in real time.
#include <dlfcn.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static void strike(void) {
    if (getenv("ONLY_VIRTUAL") && !getenv("SLOTDIFF_VIRTUAL_WORLD"))
        return;
    while (strcmp(getenv("FAULT"), "hang") == 0)
        pause();
    ((void (*)(const char *, const char *, int))dlsym(RTLD_DEFAULT, "_serverAssert"))("de != NULL", "pubsub.c", 1);
}

ssize_t read(int fd, void *buffer, size_t size) {
    ssize_t length = ((__typeof__(&read))dlsym(RTLD_NEXT, "read"))(fd, buffer, size);
    const char *trigger = getenv("TRIGGER");
    if (length > 0 && memmem(buffer, (size_t)length, trigger, strlen(trigger)))
        strike();
    return length;
}
