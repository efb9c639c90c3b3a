// A packet parser with one bug for each argument.
#include <assert.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct link { int fd; char name[40]; };
static int epoch = 2147483647;

void free_link(struct link *l) { free(l); }
int read_link(struct link *l) { return l->fd; }
void copy_name(struct link *l, const char *from, size_t n) { memcpy(l->name, from, n); }
int bump_epoch(int by) { return epoch + by; }
int read_count(const char *p) { return *(const int *)p; }
int descend(int depth) { return descend(depth + 1) + 1; }
void *count_packet(void *unused) { epoch--; return unused; }
struct link *new_link(void) { return calloc(1, sizeof(struct link)); }

int process_packet(const char *bug) {
    static char packet[128] __attribute__((aligned(8)));
    struct link *l = new_link();
    pthread_t t;
    if (!strcmp(bug, "leak")) return 0;
    if (!strcmp(bug, "use-after-free")) { free_link(l); return read_link(l); }
    if (!strcmp(bug, "double-free")) free_link(l);
    if (!strcmp(bug, "overflow")) copy_name(l, packet, sizeof packet);
    if (!strcmp(bug, "null")) read_link(NULL);
    if (!strcmp(bug, "recursion")) descend(0);
    if (!strcmp(bug, "undefined")) printf("%d %d\n", bump_epoch(1), read_count(packet + 1));
    if (!strcmp(bug, "assert")) assert(l->fd > 0);
    if (!strcmp(bug, "race")) { pthread_create(&t, NULL, count_packet, NULL); count_packet(NULL); pthread_join(t, NULL); }
    free_link(l);
    return 0;
}

int main(int argc, char **argv) {
    setbuf(stdout, NULL);
    puts("listening");
    process_packet(argv[argc - 1]);
    puts("still serving");
}
