/* Checks the records of a journal for `muster log`. It replays them in order, as a
 * starting replica does, and remembers the first invalid record. It does no I/O. */
#ifndef RLOG_SURVEY_H
#define RLOG_SURVEY_H

#include "../paxos/paxos.h"

struct rlog_survey {
    /* A replica that has replayed all records before the first bad record. It has also
     * replayed the bad record if that record is only misplaced. */
    struct paxos *machine;
    uint64_t records;
    /* The id of the replica. 0: no record contains it. */
    uint64_t id;
    uint8_t last; /* the kind of the last record */
    /* The error of the first bad record, and where that record is. 0: all records are
     * good. */
    int status;
    uint64_t bad_offset, bad_number;
    struct mu_error why;
};

void rlog_survey_init(struct rlog_survey *s);
void rlog_survey_release(struct rlog_survey *s);
/* Check one record. offset is its place in the file. After a bad record, further records
 * are only counted. */
void rlog_survey_add(struct rlog_survey *s,
                     uint64_t offset,
                     const void *data,
                     size_t len);

#endif
