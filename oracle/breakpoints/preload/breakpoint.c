// Preloaded into an unchanged server, this notes which addresses of a table it executes. Each gets a breakpoint that removes itself.
// $SLOTDIFF_PROBES is the table's file. While that is missing, a process only tries one breakpoint, and leaves the result next to it
// with the list of its mappings.
// Nothing here allocates memory, keeps a file open or reads a clock, so the server's answers stay the same.
#include <dlfcn.h>
#include <fcntl.h>
#include <link.h>
#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/syscall.h>

#ifdef __x86_64__

#ifdef __GLIBC__
__asm__(".symver dlsym, dlsym@GLIBC_2.2.5"); // a server may bring an older C library than the machine's
#endif

#define OVERRIDE __attribute__((visibility("default")))
#define REAL(name) ((__typeof__(&name))dlsym(RTLD_NEXT, #name))

enum { BREAKPOINT = 0xcc, PAGE = 4096, MAX_HEADERS = 32, TRIAL_SECONDS = 5 };

// table.go writes this layout. All processes share the file, so a hit outlasts a crash, and a later server is spared that breakpoint.
struct breakpoint {
    uint64_t address; // in the program's file, ascending
    uint8_t original, hit; // padded to 8 bytes
};

static struct table {
    uint32_t breakpoint_count, header_count, armed, has_passed_trial;
    Elf64_Phdr headers[MAX_HEADERS]; // identify the program
    struct breakpoint breakpoints[];
} *table; // is null unless this process has breakpoints

static uintptr_t bias;
// servers_action is what the server believes to be the action of SIGTRAP.
static struct sigaction servers_action;

// kernel bypasses the C library, whose calls the library of virtual time takes over. It returns a negative error number.
static long kernel(long number, long a, long b, long c, long d, long e) {
    register long r10 __asm__("r10") = d, r8 __asm__("r8") = e, r9 __asm__("r9") = 0;
    __asm__ volatile("syscall" : "+a"(number) : "D"(a), "S"(b), "d"(c), "r"(r10), "r"(r8), "r"(r9) : "rcx", "r11", "memory");
    return number;
}

static struct breakpoint *breakpoint_at(uint64_t address) {
    for (uint32_t low = 0, high = table->breakpoint_count; low < high;) {
        uint32_t middle = low + (high - low) / 2;
        if (table->breakpoints[middle].address == address)
            return &table->breakpoints[middle];
        if (table->breakpoints[middle].address < address)
            low = middle + 1;
        else
            high = middle;
    }
    return NULL;
}

// Two threads may meet one breakpoint. Both then restore the same byte.
static void on_trap(int number, siginfo_t *info, void *context) {
    greg_t *next = &((ucontext_t *)context)->uc_mcontext.gregs[REG_RIP];
    struct breakpoint *breakpoint = info->si_code == SI_KERNEL ? breakpoint_at((uintptr_t)*next - 1 - bias) : NULL;
    if (breakpoint) {
        breakpoint->hit = 1;
        *(volatile uint8_t *)--*next = breakpoint->original;
    } else if (servers_action.sa_handler == SIG_DFL) {
        REAL(sigaction)(number, &servers_action, NULL);
        raise(number);
    } else if (servers_action.sa_handler != SIG_IGN) {
        servers_action.sa_sigaction(number, info, context); // a plain handler ignores the other arguments
    }
}

// The kernel kills a thread that meets a breakpoint while it blocks SIGTRAP, so no mask may have that signal.
static const sigset_t *without_trap(const sigset_t *set, sigset_t *copy) {
    if (!table || !set)
        return set;
    *copy = *set;
    sigdelset(copy, SIGTRAP);
    return copy;
}

// These may be called in signal handlers, where dlsym is not safe. They are null until the constructor has run.
static __typeof__(&sigprocmask) real_sigprocmask, real_pthread_sigmask;
static __typeof__(&sigaction) real_sigaction;

OVERRIDE int sigprocmask(int how, const sigset_t *set, sigset_t *old) {
    sigset_t copy;
    return (real_sigprocmask ? real_sigprocmask : REAL(sigprocmask))(how, without_trap(set, &copy), old);
}

OVERRIDE int pthread_sigmask(int how, const sigset_t *set, sigset_t *old) {
    sigset_t copy;
    return (real_pthread_sigmask ? real_pthread_sigmask : REAL(pthread_sigmask))(how, without_trap(set, &copy), old);
}

OVERRIDE int sigaction(int number, const struct sigaction *action, struct sigaction *old) {
    struct sigaction copy;
    if (table && action) {
        copy = *action;
        sigdelset(&copy.sa_mask, SIGTRAP);
        action = &copy;
    }
    if (!table || number != SIGTRAP)
        return (real_sigaction ? real_sigaction : REAL(sigaction))(number, action, old);
    if (old)
        *old = servers_action;
    if (action)
        servers_action = *action;
    return 0;
}

OVERRIDE sighandler_t signal(int number, sighandler_t handler) {
    if (!table || number != SIGTRAP)
        return REAL(signal)(number, handler);
    sighandler_t old = servers_action.sa_handler;
    servers_action = (struct sigaction){.sa_handler = handler};
    return old;
}

static bool make_writable(const struct table *found) {
    for (const Elf64_Phdr *h = found->headers; h < found->headers + found->header_count; h++) {
        uintptr_t first = (bias + h->p_vaddr) & -(uintptr_t)PAGE, size = bias + h->p_vaddr + h->p_memsz - first;
        if (h->p_type == PT_LOAD && h->p_flags & PF_X && kernel(SYS_mprotect, (long)first, (long)size, PROT_READ | PROT_WRITE | PROT_EXEC, 0, 0))
            return false;
    }
    return true;
}

static void arm(struct table *found) {
    for (uint32_t i = 0; i < found->breakpoint_count; i++)
        if (!found->breakpoints[i].hit && *(uint8_t *)(bias + found->breakpoints[i].address) != found->breakpoints[i].original)
            return; // the program has been built again
    struct sigaction action = {.sa_sigaction = on_trap, .sa_flags = SA_SIGINFO | SA_ONSTACK | SA_RESTART | SA_NODEFER};
    if (!make_writable(found) || real_sigaction(SIGTRAP, &action, &servers_action))
        return;
    table = found;
    for (uint32_t i = 0; i < table->breakpoint_count; i++)
        if (!table->breakpoints[i].hit)
            *(uint8_t *)(bias + table->breakpoints[i].address) = BREAKPOINT;
    __atomic_fetch_add(&table->armed, 1, __ATOMIC_RELAXED);
}

// cppcheck-suppress constParameterCallback
static int arm_if_it_is(struct dl_phdr_info *object, size_t size, void *argument) {
    (void)size;
    struct table *found = argument;
    if (object->dlpi_phnum != found->header_count || memcmp(object->dlpi_phdr, found->headers, object->dlpi_phnum * sizeof(Elf64_Phdr)))
        return 0;
    bias = object->dlpi_addr;
    arm(found);
    return 1;
}

static void end_trial(int number) {
    (void)number;
    kernel(SYS_exit_group, 0, 0, 0, 0, 0);
}

// pass_trial has the trial's breakpoint, and ends the trial, which has passed if that has been hit.
static void pass_trial(void) {
    if (table && table->breakpoints[0].hit)
        table->has_passed_trial = 1;
    end_trial(0);
}

// run_trial does not return. An emulator may report the breakpoint as another trap, or go on executing it after it is gone.
static void run_trial(struct table *trial) {
    void (*volatile armed)(void) = pass_trial; // an inlined copy would have no breakpoint
    uintptr_t address = (uintptr_t)armed;
    trial->header_count = trial->breakpoint_count = 1;
    trial->headers[0] = (Elf64_Phdr){.p_type = PT_LOAD, .p_flags = PF_X, .p_vaddr = address, .p_memsz = 1};
    trial->breakpoints[0] = (struct breakpoint){.address = address, .original = *(const uint8_t *)address};
    kernel(SYS_setrlimit, RLIMIT_CORE, (long)&(struct rlimit){0}, 0, 0, 0);
    kernel(SYS_alarm, TRIAL_SECONDS, 0, 0, 0, 0);
    real_sigaction(SIGTRAP, &(struct sigaction){.sa_handler = end_trial}, NULL);
    arm(trial);
    armed();
}

// The trial runs in a child, which a breakpoint may kill. While SIGCHLD is ignored, the child adds nothing to the server's statistics.
static bool breakpoint_works(void) {
    long mapped = kernel(SYS_mmap, 0, PAGE, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1);
    if (mapped <= 0)
        return false;
    struct table *trial = (struct table *)mapped;
    struct sigaction usual;
    real_sigaction(SIGCHLD, &(struct sigaction){.sa_handler = SIG_IGN}, &usual);
    long child = kernel(SYS_fork, 0, 0, 0, 0, 0);
    if (child == 0)
        run_trial(trial);
    if (child > 0)
        kernel(SYS_wait4, child, 0, 0, 0, 0);
    real_sigaction(SIGCHLD, &usual, NULL);
    bool works = trial->has_passed_trial != 0;
    kernel(SYS_munmap, mapped, PAGE, 0, 0, 0);
    return works;
}

static void leave_mappings(const char *path) {
    char buffer[PAGE];
    snprintf(buffer, sizeof buffer, "%s.maps-%ld", path, kernel(SYS_getpid, 0, 0, 0, 0, 0));
    long to = kernel(SYS_open, (long)buffer, O_WRONLY | O_CREAT | O_APPEND, 0600, 0, 0); // a wrapper may have had the same id
    long from = kernel(SYS_open, (long)"/proc/self/maps", O_RDONLY, 0, 0, 0);
    for (long size; (size = kernel(SYS_read, from, (long)buffer, sizeof buffer, 0, 0)) > 0;)
        kernel(SYS_write, to, (long)buffer, size, 0, 0);
    kernel(SYS_close, from, 0, 0, 0, 0);
    static const char failed[] = "the trial has failed\n"; // breakpoints.go looks for this line
    if (!breakpoint_works())
        kernel(SYS_write, to, (long)failed, sizeof failed - 1, 0, 0);
    kernel(SYS_close, to, 0, 0, 0, 0);
}

__attribute__((constructor)) static void start(void) {
    real_sigaction = REAL(sigaction), real_sigprocmask = REAL(sigprocmask), real_pthread_sigmask = REAL(pthread_sigmask);
    const char *path = getenv("SLOTDIFF_PROBES");
    if (!path)
        return;
    long file = kernel(SYS_open, (long)path, O_RDWR, 0, 0, 0);
    if (file < 0) {
        leave_mappings(path);
        return;
    }
    // A kernel's addresses for mappings are positive.
    long size = kernel(SYS_lseek, file, 0, SEEK_END, 0, 0), mapped = kernel(SYS_mmap, 0, size, PROT_READ | PROT_WRITE, MAP_SHARED, file);
    kernel(SYS_close, file, 0, 0, 0, 0);
    if (mapped > 0)
        dl_iterate_phdr(arm_if_it_is, (void *)mapped);
}

#endif
