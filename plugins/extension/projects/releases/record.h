/* The record of a release: what it changes, what that replaces, and how far it has come.
 * A record owns its texts and references. It names the versions of secrets, and never
 * holds a value. Loop thread. */
#ifndef REL_RECORD_H
#define REL_RECORD_H

#include "app_command.h"
#include "releases/machine.h"
#include "releases/subrequest.h"

struct rel_job {
    struct job *before, *after; /* before is NULL for a new job */
    bool was_stopped;           /* `before` was paused together with its project */
};

struct rel_changes {
    /* All apps and jobs, and all secrets of the release, also the unchanged ones. Sorted.
     */
    struct mu_strings ids, secret_names;
    struct mu_strings deleted_apps;
    struct prj_secret_changes secrets;
    MU_VEC(struct rel_job) jobs;
    struct mu_pairs origins; /* id -> see struct prj_member; "" removes it */
};

/* An apply repeats its request to POST /muster/apply. A rollback has a command instead.
 */
struct rel_apps {
    char *query, *body;
    struct prj_app_command command;
};

/* What a leader knows about a record beside its stored form. */
struct rel_progress {
    uint64_t store_version; /* of struct prj, when the phase was written */
    uint64_t
        commit_version; /* the same, when the apps changed; 0: not under this leader */
    uint64_t retry_ms;  /* no action before this time */
    uint64_t phase_since_ms;
    enum rel_action in_flight;
    bool was_refused[REL_ACTION_COUNT];
    bool may_have_changed_apps, has_changed_apps;
    bool plans_no_app_change; /* known before `is_adopted` of the record */
    size_t changes_bytes;     /* in their stored form */
    bool lacks_space;         /* in the store, so the record is only in memory */
    bool is_abandoned;        /* the leadership has ended while a command was in flight */
    char *why;                /* what it waits for; NULL: only for its next commit */
    /* The results of the last command and of the refused one, and the waiting request. */
    struct rel_response response, refusal;
    rel_response_cb respond;
    void *respond_arg;
};

struct rel_record {
    struct prj *p;
    struct prj_label label;
    char *peer;
    int64_t at_ms, ended_ms;
    bool forces;
    uint32_t allowed; /* enum plug_guard; all of them with `forces` */
    struct rel_state state;
    struct rel_changes changes; /* until the release is done */
    struct rel_apps apps;       /* until they have changed */
    struct mu_pairs pruned;     /* the jobs to delete at the end: id -> version */
    struct mu_pairs watched;    /* app -> the version whose fate decides */
    bool is_adopted;            /* see struct rel_history */
    char *reason;               /* why the release was refused */
    char *problem;              /* why it could not prune or revert everything */
    struct rel_progress progress;
};

/* The record gets a new id. `author` may be NULL. */
struct rel_record *rel_record_create(struct prj *p,
                                     enum prj_kind kind,
                                     const char *author,
                                     const char *peer);
void rel_record_destroy(struct rel_record *r);
void rel_changes_release(struct rel_changes *c);
void rel_apps_release(struct rel_apps *a);

/* Find a record of the runner. NULL: there is none. */
struct rel_record *rel_record_get(const struct prj *p, const char *id);
/* The oldest record that concerns the project and is in one of these phases, or NULL. */
const struct rel_record *
rel_record_in(const struct prj *p, const char *project, uint64_t phases);
/* What the unfinished records of one user take up. */
struct rel_usage {
    size_t count, bytes;
};
struct rel_usage rel_usage_of(const struct prj *p, const char *author);
/* Do the releases name the same app, job or secret? */
bool rel_records_overlap(const struct rel_record *a, const struct rel_record *b);
/* Do they both change the same job or secret? */
bool rel_records_collide(const struct rel_record *a, const struct rel_record *b);
const struct rel_job *rel_record_job(const struct rel_record *r, const char *id);

#endif
