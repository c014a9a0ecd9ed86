/* Helpers of the journal's tests: read and write whole files, open and append in one
 * line, and collect the records of a replay. */
#ifndef TESTS_UNIT_JOURNAL_KIT_H
#define TESTS_UNIT_JOURNAL_KIT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "journal/journal.h"
#include "lib/test_host.h"

/* The records of a replay, in order. A zeroed struct is empty. */
struct records {
    struct record {
        uint8_t *data;
        size_t len;
    } * v;
    size_t count;
};
void records_add(void *arg, const void *data, size_t len); /* a mu_journal_record_cb */
void records_release(struct records *r);
bool record_is(const struct records *r, size_t i, const char *text);

/* The statuses that callbacks have reported, in order. */
struct acks {
    int status[256];
    size_t count;
};
void acks_add(void *arg, int status); /* a mu_journal_done_cb */
/* Run the loop until count callbacks have run. */
void acks_wait(struct test_host *th, const struct acks *a, size_t count);

/* Open the journal, or fail the test. r collects its records and may be NULL. */
struct mu_journal *kit_open(struct test_host *th, const char *path, struct records *r);
void kit_close(struct test_host *th, struct mu_journal *j);
/* Append a string as one record and wait until it is durable. */
void kit_append(struct test_host *th, struct mu_journal *j, const char *text);

uint8_t *kit_read_file(const char *path, size_t *out_len); /* the caller frees it */
void kit_write_file(const char *path, const uint8_t *data, size_t len);

#endif
