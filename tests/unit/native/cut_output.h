/* Reads and checks the stdout of a container after the supervisor has cut off its oldest
 * part. The checks expect --max_sandbox_log_size=1MB, and a command that prints
 * consecutive numbers. */
#ifndef TESTS_UNIT_NATIVE_CUT_OUTPUT_H
#define TESTS_UNIT_NATIVE_CUT_OUTPUT_H

#include "kit.h"

struct kept {
    long long from, size, blocks;
    char *text; /* the text from offset `from` on */
};

/* The caller frees `text`. It is NULL if nothing has been cut off. */
struct kept read_kept(const struct kit *k, const char *id);
/* The lines after the mark must be consecutive numbers that end with `last`. */
void expect_newest(const struct kept *r, long last);
/* Wait until stderr equals `said`, which shows that the command has stopped writing. Then
 * wait until stdout is within the limit. */
void expect_bounded(struct kit *k, const char *id, const char *said, long last);

#endif
