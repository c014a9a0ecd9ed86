/* Decides the status of an app, and says in one sentence why it is not simply running.
 * The functions are pure. All strings in the structs are borrowed. */
#ifndef MST_APP_VERDICT_H
#define MST_APP_VERDICT_H

#include <muster/kind/api.h>

#include "verdict/room.h"
#include "verdict/symptoms.h"

enum mst_status {
    MST_RUNNING,
    MST_DEPLOYING, /* instances start, end or change */
    MST_WAITING,   /* an instance is missing, and something keeps it from starting */
    MST_FAILING,   /* the next launch is delayed after a failure, or it has a symptom */
    MST_UNHEALTHY, /* instances run and fail their health checks */
    MST_FINISHED,  /* all instances have ended with 0, as mayFinish allows */
    MST_SUSPENDED  /* no instance is wanted */
};
const char *mst_status_name(enum mst_status s); /* "running" */

/* Instances of the app that are not launched yet. */
struct mst_queued {
    const char *app_id;
    uint32_t count;
    uint64_t delay_left_ms;  /* after a failure */
    int64_t since_ms;        /* wall-clock time */
    uint64_t unused;         /* offers that did not fit */
    const char *waiting_for; /* the scheduler's words */
};

/* The number of tasks that are in the same situation, with the host and the text of one
 * such task as an example. */
struct mst_example {
    uint32_t count;
    const char *host;
    const char *text; /* NULL: nothing is known */
};

/* What is known about a host without news. */
enum mst_absence {
    MST_JUST_LEFT, /* its agent has closed the link in the last seconds */
    MST_REJOINING, /* its agent is probably looking for this new leader */
    MST_UNHEARD,   /* its agent may only be restarting */
    MST_SILENT,
    MST_SHUT_DOWN, /* in order */
    MST_REMOVED    /* for good, or the host has lost the volumes */
};

/* The volumes of an instance, on a host without news. */
struct mst_stranded {
    const char *host;  /* NULL: there are none */
    const char *owner; /* the app itself, or its lender */
    uint32_t number;   /* as in struct mu_home_row */
    enum mst_absence absence;
};

/* An instance that crashes at its start counts as running for a moment. */
#define MST_JUST_STARTED_MS 3000

/* The tasks of an app, summed up. */
struct mst_crowd {
    const char *app_id;
    int64_t cpus_milli, mem_milli; /* reserved */
    struct mu_limits limits;       /* sums; MU_UNLIMITED if a task has none */
    struct mst_example starting;   /* text: such as "pulling image 'x'" */
    struct mst_example away;       /* their agent cannot be reached */
    struct mst_example sick;       /* text: why the last check failed */
    struct mst_example unchecked;  /* text: when the first health check runs */
    const char *lost_host;         /* of a task; NULL: all their agents are connected */
    int64_t oldest_config_ms, started_ms; /* started_ms: of the youngest task */
    struct mst_example closed;            /* text: which port is closed */
    /* The tasks of `closed` that are unhealthy only because of their port, and how many
     * of them the scheduler counts as healthy. */
    struct {
        uint32_t all, healthy;
    } refusing;
    uint32_t ending;
    enum mst_absence absence; /* of away.host */
    /* The tasks of `away` that the scheduler still counts in its row. */
    struct {
        uint32_t staged, running, healthy, unhealthy;
    } doubted;
    uint32_t running;                         /* without those */
    uint32_t just_started, serving, stopping; /* of `running` */
    /* The results of the app's first role check. */
    struct mst_example primaries;
    uint32_t standbys;
    uint32_t undecided; /* of `running`, without a result */
    /* measured */
    bool is_measured;
    int64_t used_cpus_milli;
    uint64_t used_mem_bytes;
};

struct mst_deployment {
    const char *id;
    size_t step, step_count; /* the first step is 1; 0: not begun */
    const char *waiting_for; /* the scheduler's words */
    bool is_paused, is_rollback;
    /* As in struct mu_deployment_row. */
    uint32_t wait;
    const char *awaited_app;
};

struct mst_app_facts {
    /* Its numbers leave unknown instances out, and count refusing ones as unhealthy. */
    const struct mu_app_row *row;
    struct mu_app_row own_row; /* room for `row`, so the facts must not move */
    struct mst_stranded stranded;
    /* NULL: there is none. */
    const struct mst_queued *queued;
    const struct mst_crowd *crowd;
    const struct mst_deployment *deployment;
    struct mst_room *room;
    struct mst_symptoms symptoms;
    bool hides_command;
    bool lacks_hosts; /* the app has `everyHost` and is not suspended, but has no host */
    int64_t now_ms;   /* wall-clock time */
};

/* Return the number of instances whose host gives no news. */
uint32_t mst_unknown_count(const struct mst_app_facts *f);
/* The unhealthy instances, without those that only have a closed port. */
uint32_t mst_failing_check_count(const struct mst_app_facts *f);
/* A first release has never served anybody, so its failures are no outage. */
bool mst_is_first_release(const struct mst_app_facts *f);
/* Is a host without news the reason why no instance is known to run? */
bool mst_is_cut_off(const struct mst_app_facts *f);
/* For such an app: what is known about that host. */
enum mst_absence mst_absence_of(const struct mst_app_facts *f);

/* Return the status of the app, and append the reason to `why`. Nothing is appended if
 * the status needs no explanation. */
enum mst_status mst_app_verdict(const struct mst_app_facts *f, struct mu_buf *why);
/* The same without regard to symptoms. */
enum mst_status mst_verdict_now(const struct mst_app_facts *f, struct mu_buf *why);

/* Append the deployment's current step and what the deployment waits for. If
 * d->waiting_for begins with the name of this app, the name is left out. */
void mst_put_deployment(const struct mst_deployment *d,
                        const char *app_id,
                        struct mu_buf *out);
/* Append the part of the verdict's reason that says nothing about this app: the step,
 * and another app that the deployment waits for. */
void mst_put_lead(const struct mst_deployment *d,
                  const struct mu_app *app,
                  struct mu_buf *out);

#endif
