// Preloaded into Redis. WAIT answers at once, with the number in $ACKED, instead of blocking.
#include <dlfcn.h>
#include <elf.h>
#include <link.h>
#include <stdlib.h>

static void wait_returns(void *client) {
    ((void (*)(void *, long long))dlsym(RTLD_DEFAULT, "addReplyLongLong"))(client, atoi(getenv("ACKED")));
}

__attribute__((constructor)) static void patch(void) {
    void **table = dlsym(RTLD_DEFAULT, "redisCommandTable");
    Dl_info info;
    ElfW(Sym) *symbol;
    if (!table || !getenv("ACKED") || !dladdr1(table, &info, (void **)&symbol, RTLD_DL_SYMENT))
        return;
    for (size_t i = 0; i < symbol->st_size / sizeof *table; i++)
        if (table[i] == dlsym(RTLD_DEFAULT, "waitCommand"))
            table[i] = (void *)wait_returns;
}
