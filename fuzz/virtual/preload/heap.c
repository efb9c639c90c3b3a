// This file derives the layout of the server's heap from the seed. Servers order some clients by their addresses, and compare the memory
// in use with limits. Both differ between any two builds, so they must also differ between two seeds.
#include "preload.h"

#include <stdlib.h>

// A few blocks of each size are held back. The sizes reach beyond that of a client.
enum { SMALLEST = 16, SIZES = 28, HELD = 4, MOST_BALLAST = 256 << 10 };

static void *(*allocate)(size_t);
static void (*release)(void *);
static void *held[SIZES][HELD];
static void *volatile ballast;

// draw counts down, so that it takes none of the numbers that the server gets.
static size_t draw(size_t limit) {
    static uint64_t drawn;
    return random_hash(--drawn) % limit;
}

// The server's own functions reach an allocator that is linked into it, and count the blocks as memory in use.
static void find_allocator(void) {
    static const char *const names[][2] = {{"zmalloc", "zfree"}, {"valkey_malloc", "valkey_free"}, {"malloc", "free"}};
    for (size_t i = 0; i < sizeof names / sizeof *names && !(allocate && release); i++) {
        allocate = (void *(*)(size_t))dlsym(RTLD_DEFAULT, names[i][0]);
        release = (void (*)(void *))dlsym(RTLD_DEFAULT, names[i][1]);
    }
}

// heap_shuffle exchanges one block of each size for a new one. Allocators hand out first what was freed last.
void heap_shuffle(void) {
    if (!ballast)
        find_allocator();
    if (!allocate || !release)
        return;
    if (!ballast)
        ballast = allocate(1 + draw(MOST_BALLAST));
    size_t size = SMALLEST;
    for (int i = 0; i < SIZES; i++, size += size / 5) {
        void **slot = &held[i][draw(HELD)];
        void *old = *slot;
        *slot = allocate(size + draw(size / 5));
        release(old);
    }
}
