// Preloaded into Redis, this makes all addresses of loopback compare as equal. The server then notices that a peer has another port, but not
// that it has another IP address.
#include <stdbool.h>
#include <string.h>
#include <strings.h>

static bool are_hosts(const char *a, const char *b) {
    return strncmp(a, "127.", 4) == 0 && strncmp(b, "127.", 4) == 0;
}

// The packets of the peer itself are compared with strcmp.
int strcmp(const char *a, const char *b) {
    return are_hosts(a, b) ? 0 : strncmp(a, b, strlen(a) + 1);
}

// Gossip is compared with strcasecmp.
int strcasecmp(const char *a, const char *b) {
    return are_hosts(a, b) ? 0 : strncasecmp(a, b, strlen(a) + 1);
}
