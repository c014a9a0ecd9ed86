/* The times and counts of the rounds in process.c. */
#ifndef HAP_TIMES_H
#define HAP_TIMES_H

enum hap_times {
    HAP_TICK_MS = 1000,
    HAP_RETRY_MS = 5,
    HAP_DRAIN_POLL_MS = 4,
    HAP_FIRST_GAP_MS = 100, /* between reloads; it doubles while they follow closely */
    HAP_LONGEST_GAP_MS = 2000,
    HAP_GAP_AFTER_FAILURE_MS = 5000,
    HAP_MARK_WAITS_MS = 500, /* for a reload that is this near */
    HAP_STATS_TICKS = 5,
    HAP_STALE_COUNTS_MS = 30000,
    HAP_SILENT_TICKS = 3, /* until it is reported */
    HAP_OLD_DEAD_TICKS = 5,
    HAP_OLD_INNER_DEAD_TICKS = 60, /* it may be swapped out, and serve a database */
    HAP_DEAD_TICKS = 10,
    HAP_LOADING_TICKS = 60, /* the same, while it reads its files */
    HAP_NAMES_PER_LINE = 200
};

#endif
