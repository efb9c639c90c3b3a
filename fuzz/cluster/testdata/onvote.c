// Preloaded into Redis, this gives a replica the fault in $FAULT, which strikes when it reads its first vote:
//
//   slow   it ignores the votes of its first election
//   slower it ignores those of two
//   error  it refuses all writes
//   crash  it fails an assertion, and with old-crash another one; isPausedActions is the assertion of a bug in the table
//   hang   it loops
//   stall  it waits for ever, in a call that virtual time does not take over
#include <dlfcn.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define CALL(type, name) ((type)dlsym(RTLD_DEFAULT, name))

// Redis reads the first HEAD bytes of a packet, and then the rest. The offsets are those in the rest.
enum { HEAD = 8, TYPE_OFFSET = 5, EPOCH_OFFSET = 8, EPOCH_SIZE = 8, VOTE = 6 };
// Elections are at least four seconds apart.
enum { ONE_ELECTION_MS = 2000, TWO_ELECTIONS_MS = 7000 };

static bool is(const char *name) {
    const char *fault = getenv("FAULT");
    return fault && strcmp(fault, name) == 0;
}

static void strike(void) {
    if (is("error"))
        CALL(int (*)(void *, const char *, ssize_t), "ACLSetUser")(*CALL(void **, "DefaultUser"), "-@write", -1);
    if (is("crash") || is("old-crash") || is("isPausedActions"))
        CALL(void (*)(const char *, const char *, int), "_serverAssert")(getenv("FAULT"), "cluster.c", 1);
    for (volatile bool loops = is("hang"); loops;) {
    }
    while (is("stall"))
        pause();
}

static bool ignores_vote(void) {
    static long long first;
    long long now = CALL(long long (*)(void), "mstime")();
    if (first == 0) {
        first = now;
        strike();
    }
    return (is("slow") && now - first < ONE_ELECTION_MS) || (is("slower") && now - first < TWO_ELECTIONS_MS);
}

ssize_t read(int fd, void *buffer, size_t size) {
    static __typeof__(&read) next;
    static int after_head = -1;
    if (!next)
        next = (__typeof__(&read))dlsym(RTLD_NEXT, "read");
    ssize_t length = next(fd, buffer, size);
    char *bytes = buffer;
    if (fd == after_head && length >= EPOCH_OFFSET + EPOCH_SIZE && bytes[TYPE_OFFSET] == VOTE && ignores_vote())
        memset(bytes + EPOCH_OFFSET, 0, EPOCH_SIZE); // a vote from an earlier epoch does not count
    after_head = length == HEAD && memcmp(bytes, "RCmb", 4) == 0 ? fd : -1;
    return length;
}
