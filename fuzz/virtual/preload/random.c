// This file derives all randomness from the seed.
#include "preload.h"

#include <sys/random.h>

// random_hash returns the number at an index of the seed's SplitMix64 sequence.
uint64_t random_hash(uint64_t value) {
    uint64_t x = settings.seed + value * 0x9e3779b97f4a7c15U;
    x = (x ^ (x >> 30)) * 0xbf58476d1ce4e5b9U;
    x = (x ^ (x >> 27)) * 0x94d049bb133111ebU;
    return x ^ (x >> 31);
}

void random_fill(void *buffer, size_t length) {
    static uint64_t drawn;
    unsigned char *bytes = buffer;
    for (size_t i = 0; i < length; i++)
        bytes[i] = (unsigned char)random_hash(++drawn);
}

OVERRIDE ssize_t getrandom(void *buffer, size_t length, unsigned flags) {
    if (!holds_turn())
        return REAL(getrandom)(buffer, length, flags);
    random_fill(buffer, length);
    return (ssize_t)length;
}

OVERRIDE int getentropy(void *buffer, size_t length) {
    if (!holds_turn())
        return REAL(getentropy)(buffer, length);
    random_fill(buffer, length);
    return 0;
}
