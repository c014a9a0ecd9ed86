/* Decides whether an app is down, and writes the sentence with which the status and the
 * alerts begin: the effect, its cause, the last backup and what to do. The sentence
 * quotes no task. The functions are pure, and all strings are borrowed. */
#ifndef MST_OUTAGE_H
#define MST_OUTAGE_H

#include "verdict/app_verdict.h"

/* In the order of the status. */
enum mst_outage {
    MST_DATA_DOWN, /* no instance can start without the lost host */
    MST_SITE_DOWN,
    MST_NO_GATEWAY,
    MST_NO_PRIMARY,
    MST_FAILS_REQUESTS, /* see error_rate.h; or all instances of a site crash */
    MST_APP_DOWN,
    MST_NO_OUTAGE
};

/* How a dependency may be failing an app. A later one explains more. */
enum mst_need {
    MST_NEED_MET,
    MST_NEED_JUST_STARTED,
    MST_NEED_NOT_HEALTHY,
    MST_NEED_NO_PRIMARY,
    MST_NEED_STOPPING,
    MST_NEED_NOT_RUNNING,
    MST_NEED_AWAY
};

struct mst_outage_facts {
    const struct mst_app_facts *app;
    /* A lost host without which the app finds no room. NULL: none. */
    const char *missed_host;
    /* A lost host, if no gateway serves the app. NULL: none. */
    const char *gateway_host;
    /* The other members are only for the sentence. */
    int64_t backup_ms;          /* of app->stranded, as in interfaces/last_backup.h */
    const char *dependent_site; /* NULL: none */
    /* The dependency with the worst trouble. */
    enum mst_need need;
    const char *needed_app;
    const char *needed_host; /* with MST_NEED_AWAY */
    bool omits_last_resort;  /* name no command that discards data */
};

/* `crowd` has the tasks of the dependency `row`. NULL: there are none. */
enum mst_need
mst_need_of(const struct mu_app_row *row, const struct mst_crowd *crowd, int64_t now_ms);
enum mst_outage mst_outage_of(const struct mst_outage_facts *o);
/* Return the host that has taken the app down, or NULL. */
const char *mst_outage_host(const struct mst_outage_facts *o);
void mst_put_outage(const struct mst_outage_facts *o, struct mu_buf *out);
/* Append only what the clients get, for the line of another cause. */
void mst_put_outage_effect(const struct mst_outage_facts *o, struct mu_buf *out);
#define MST_REJOIN_ADVICE "Check again in a few seconds"
/* Append a clause such as "host1 does not answer". */
void mst_put_absence(enum mst_absence absence, const char *host, struct mu_buf *out);
bool mst_is_site(const struct mu_app *app);
/* Append the app's id, with its public address. Returns false if it has no address. */
bool mst_put_site(const struct mu_app *app, struct mu_buf *out);

#endif
