// This file derives the layout of the server's heap from the seed. Servers order some clients by their addresses, and compare the memory
// in use with limits. Both differ between any two builds, so they must also differ between two seeds.
#include "preload.h"

#include <stdlib.h>

// A few blocks of each size are held back. The sizes reach beyond that of a client. Up to LAST_EXACT, glibc keeps a list of free blocks for
// every STEP bytes, so a block of a similar size would not be handed out for a client.
enum { STEP = 16, LAST_EXACT = 1024, SIZES = 70, HELD = 4, MOST_BALLAST = 256 << 10 };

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
    size_t size = STEP;
    for (int i = 0; i < SIZES; i++, size += size < LAST_EXACT ? STEP : size / 5) {
        for (int j = 0; j < HELD; j++)
            if (!held[i][j])
                held[i][j] = allocate(size);
        void **slot = &held[i][draw(HELD)];
        void *old = *slot;
        *slot = allocate(size);
        release(old);
    }
}
