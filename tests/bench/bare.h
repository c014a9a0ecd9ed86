/* The bare cost of what every replicated log must do:
 *
 *   disk    a write with fdatasync
 *   trip    a round trip to another process over loopback
 *   quorum  both, as for three servers that share a disk: send the record to two other
 *           processes, let all three sync it, and wait until two of the three have
 *           done so
 */
#ifndef BENCH_BARE_H
#define BENCH_BARE_H

struct bare;

/* In microseconds. */
struct bare_medians {
    double disk, trip, quorum;
};

/* Create files in dir and start two child processes. Call this before any thread is
 * started, because it forks. */
struct bare *bare_open(const char *dir);
/* Measure the three in turn. `seconds` is the time for all of them together. */
void bare_sample(struct bare *b, double seconds);
/* Return the medians of all samples so far. */
struct bare_medians bare_medians(struct bare *b);
void bare_close(struct bare *b);

#endif
