/* The common part of the writers of `scripts/bench log`: Muster, etcd and ZooKeeper are
 * measured in the same way. A run lasts some seconds and keeps a fixed number of writes
 * in flight. Each answer triggers the next write.
 *
 * Only one thread at a time may call these functions.
 */
#ifndef BENCH_RATE_H
#define BENCH_RATE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define RATE_VALUE_BYTES 256
#define RATE_KEYS 10000u /* the writers overwrite this many keys again and again */

struct bare;

struct rate {
    unsigned width; /* number of writes in flight */
    uint64_t begin_ns, end_ns, took_ns, asked, done;
    uint32_t *samples; /* the time of each write in ns; only taken if width is 1 */
    size_t sample_count;
};

/* Keep `width` writes in flight until rate_done() says that the time is over. Return when
 * rate_is_over() says that all writes have an answer. */
typedef void (*rate_run_cb)(void *arg, unsigned width);

uint64_t rate_now_ns(void);
/* Print "PROGRAM: what: text" and end the process. */
__attribute__((noreturn)) void rate_die(const char *what, const char *text);
/* End the process with an error if it still runs after this time. */
void rate_limit(unsigned seconds);
/* The caller sends a write. */
void rate_asked(struct rate *r);
/* A write has its answer. Return true if the caller must send another one, and false if
 * the time is over. */
bool rate_done(struct rate *r, uint64_t sent_ns);
/* Return true if all writes have an answer. */
bool rate_is_over(const struct rate *r);
/* Warm up, and then measure 1, 10, 100 and 1,000 writes in flight, each for `seconds`.
 * Print one line for each: "WIDTH WRITES_PER_SECOND MICROSECONDS P99 FDATASYNC ROUND_TRIP
 * QUORUM".
 *
 * For a width of 1, the times are in microseconds, and all but P99 are medians. The last
 * three come from bare.h, and are measured alternately with the writes, many times per
 * second, because other work changes the speed of the disk. For the other widths,
 * MICROSECONDS is the time divided by the number of writes, and the columns after it are
 * 0. */
void rate_run_all(
    struct rate *r, double seconds, struct bare *bare, rate_run_cb run, void *arg);
/* Sort the samples and return their median in microseconds. */
double rate_median_us(uint32_t *samples, size_t count);

#endif
