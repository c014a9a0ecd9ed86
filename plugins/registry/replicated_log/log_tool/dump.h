/* Writes the records of a log as lines of text that grep can search: "LOG OFFSET #NUMBER
 * KIND name=value ...". The caller's function `put` prints the lines.
 *
 * Each record has one line. Each operation of a batch has another line that begins in the
 * same way. That line contains "put" or "delete", the position, the key, and at the end
 * the value. A value that is not text is written as 0x and hexadecimal digits. */
#ifndef RLOG_DUMP_H
#define RLOG_DUMP_H

#include "../map/map.h"
#include "../paxos/messages/wire.h"

struct rlog_dump {
    const char *log; /* the name of the log */
    bool whole_values;
    void (*put)(void *arg, const char *line);
    void *arg;
    struct mu_buf line; /* zeroed at first; the owner releases it */
};

/* number: 1 for the first record of the file. */
void rlog_dump_record(
    struct rlog_dump *d, uint64_t offset, uint64_t number, const void *data, size_t len);
/* "LOG - entry key=... bytes=... value=..." for each entry, in key order. */
void rlog_dump_map(struct rlog_dump *d, const struct rlog_map *map);

/* "1.2.00000000000000ab" */
void rlog_put_ballot(struct mu_buf *b, const struct paxos_ballot *ballot);

#endif
