/* Turns the reports of masters and agents into problems, each with its remedy.
 *
 * A master and an agent on one host share disks and certificates, and all hosts share a
 * CA. So a verdict remembers its keys, and tells each once. Pure functions. */
#ifndef SUP_VERDICT_H
#define SUP_VERDICT_H

#include <muster/problems.h>

#include "base/map.h"
#include "clocks.h"
#include "interfaces/host_memory.h"
#include "report.h"

struct sup_rules {
    uint32_t disk_percent;   /* a disk that is fuller is a problem */
    uint32_t memory_percent; /* likewise */
    int64_t notice_ms; /* before a certificate ends; 0: it follows from the lifetime */
};

struct sup_subject {
    char *host;
    bool is_agent;
    bool is_stale; /* it does not answer, so only its certificates are still known */
    struct sup_amount ports;
    struct sup_report report;
    /* When the report arrived, by the leader's clock, and how long it had taken. */
    int64_t heard_ms, delay_ms;
};

struct sup_verdict {
    /* The caller sets these four members of a zeroed struct. */
    struct sup_rules rules;
    int64_t wall_ms;
    const struct mu_problem_reader *reader;
    const struct mu_host *host; /* for permissions; NULL: the reader may see all apps */
    struct mu_map told;
    struct sup_clocks clocks;
};

struct plug_host_memory sup_rate_memory(const struct sup_rules *rules,
                                        const struct sup_memory *m);
void sup_verdict_add(struct sup_verdict *v, const struct sup_subject *s);
/* Compare the clocks, say how many problems the status has left out, and free the
 * verdict's memory. */
void sup_verdict_end(struct sup_verdict *v);

#endif
