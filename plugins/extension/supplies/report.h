/* What one master or agent has left of the things that run out. A report holds facts, and
 * no verdict. It owns its strings, and a zeroed one is empty. Any thread. */
#ifndef SUP_REPORT_H
#define SUP_REPORT_H

#include <sys/types.h>

#include <muster/task.h>

#include "base/vec.h"
#include "interfaces/platforms.h"

/* The longest list and the longest text. A whole report fits into a line of a channel. */
enum { SUP_LIST_MAX = 64, SUP_TEXT_MAX = 200, SUP_PROBLEM_MAX = 600 };

struct sup_amount {
    uint64_t used, all; /* all is 0 if there is no limit, or it is not known */
};

enum { SUP_CONSUMERS_MAX = 3 };
struct sup_consumer {
    char *id; /* of an app, or of a task that has no app; NULL: the list has ended */
    uint64_t bytes;
};

struct sup_disk {
    char *mount;
    char *purpose; /* "--work_dir, Docker" */
    struct sup_amount bytes, inodes;
    /* The largest users, by their apps. */
    struct sup_consumer logs[SUP_CONSUMERS_MAX], volumes[SUP_CONSUMERS_MAX];
    dev_t device; /* it is not sent */
};

/* These numbers are sent to other versions. */
enum sup_certificate_kind {
    SUP_OWN,
    SUP_AUTHORITY,
    SUP_ZOOKEEPER,
    SUP_CERTIFICATE_KINDS
};
struct sup_certificate {
    enum sup_certificate_kind kind;
    char *source; /* "--ssl_cert_file" */
    int64_t from_ms, until_ms;
};

struct sup_memory {
    struct sup_amount host, slice; /* bytes */
    bool had_oom;                  /* in the last ten minutes */
    uint64_t task_bytes;           /* of all tasks */
    struct sup_consumer largest[SUP_CONSUMERS_MAX];
};

struct sup_volume {
    char *id;
    uint64_t bytes;
    dev_t device; /* it is not sent */
};

struct sup_volumes {
    MU_VEC(struct sup_volume) list;
    size_t encoded_bytes; /* an estimate */
};

struct sup_report {
    struct sup_volumes volumes;
    struct sup_memory memory;
    struct sup_amount pids; /* of the task slice */
    MU_VEC(struct sup_disk) disks;
    MU_VEC(struct sup_certificate) certificates;
    struct sup_amount files, connections;
    struct plug_platform platform; /* the leader has no other question to all agents */
    char *failure;                 /* why a disk was not measured; NULL: all were */
    uint64_t hung_ms;              /* see sup_stall_hung_ms() */
    char *engine_problem;          /* of the engine test, or NULL */
    bool is_testing_engine;
    uint64_t engine_age_ms; /* since the engine's restart; 0: none was seen */
    int64_t wall_ms;        /* the host's clock; 0: an older version does not tell it */
};

/* Copy at most SUP_TEXT_MAX bytes, with '?' for control characters. */
char *sup_text_copy(const char *text);
/* The same, with SUP_PROBLEM_MAX. */
char *sup_problem_copy(const char *text);
/* Leaves the volume out if the report would get too long. Its usage is then unknown. */
void sup_volumes_add(struct sup_volumes *all,
                     const char *id,
                     uint64_t bytes,
                     dev_t device);
/* Add a consumer to a list that is sorted by size, if it is among the largest. */
void sup_consumers_rank(struct sup_consumer largest[SUP_CONSUMERS_MAX],
                        const char *id,
                        uint64_t bytes);
void sup_volumes_release(struct sup_volumes *all);
void sup_report_release(struct sup_report *r);

#endif
