// This file decides whether the program is the server, and reads its settings from the environment.
#include "preload.h"

#include <stdio.h>
#include <stdlib.h>

struct settings settings;

// A wrapper script passes the library on to every program that it runs. The server is the one with Redis's event loop, whose
// symbols it exports for its own stack traces.
static bool is_server(void) {
    return dlsym(RTLD_DEFAULT, "aeMain") != NULL;
}

// take_number returns the number with which a text begins, or zero, and moves past its digits.
uint64_t take_number(const char **text) {
    uint64_t number = 0;
    for (; **text >= '0' && **text <= '9'; ++*text)
        number = number * 10 + (uint64_t)(**text - '0');
    return number;
}

static uint64_t number_in(const char *variable) {
    const char *value = getenv(variable);
    return value ? take_number(&value) : 0;
}

__attribute__((constructor)) static void start(void) {
    settings.known = true;
    const char *world = getenv("SLOTDIFF_VIRTUAL_WORLD");
    if (!world || !is_server())
        return;
    snprintf(settings.world, sizeof settings.world, "%s", world);
    settings.seed = number_in("SLOTDIFF_VIRTUAL_SEED");
    settings.number = (int)number_in("SLOTDIFF_VIRTUAL_NUMBER");
    settings.links = number_in("SLOTDIFF_VIRTUAL_LINKS") != 0;
    settings.short_io = number_in("SLOTDIFF_VIRTUAL_SHORT_IO") != 0;
    clock_skew((micros)number_in("SLOTDIFF_VIRTUAL_SKEW"));
    clock_set((micros)number_in("SLOTDIFF_VIRTUAL_TIME"), false);
    process_begin();
    threads_begin();
}
