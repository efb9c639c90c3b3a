/* Gathers gcov's counters on pages of their own, over which counters.c maps a file. */
SECTIONS {
  .counters (NOLOAD) : ALIGN(CONSTANT(MAXPAGESIZE)) {
    counters_start = .;
    *(.bss.__gcov0.*)
    . = ALIGN(CONSTANT(MAXPAGESIZE));
    counters_end = .;
  }
} INSERT BEFORE .bss;
