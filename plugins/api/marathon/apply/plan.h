/* What one POST /muster/apply does to each app and group. The plan is made from the
 * request, from the stored state, and from the result of a dry run. */
#ifndef MRT_PLAN_H
#define MRT_PLAN_H

#include <muster/json_writer.h>
#include <muster/kind/api.h>

#include "apps/applying/stop_timeout.h"
#include "definitions/changes/codec_batch.h"
#include "definitions/changes/codec_shown.h"
#include "rights/viewer.h"

enum mrt_fate {
    MRT_STAYS,
    MRT_CREATED,
    MRT_UPDATED,
    /* The definition stays, but a deployment that was stopped has left older tasks,
     * or jobs that have not succeeded. */
    MRT_REDEPLOYED,
    MRT_DELETED,
    MRT_UNLISTED, /* it is in a named group, and the request lacks it */
};

struct mrt_item {
    const char *id;
    enum mrt_fate fate;
    struct mu_app *stored;  /* NULL: none */
    struct mu_app *settled; /* the given one, as the scheduler completes it; NULL: none */
    struct mu_buf replaced; /* ids of tasks, each with its NUL */
    struct mu_buf details;  /* a JSON object with some members of the answer, or empty */
    char *misfit;           /* NULL: none */
    uint32_t misfit_kind;   /* enum mu_misfit */
    int64_t token_ms;       /* the version of `stored` that the token stands for */
    /* The defaults of `apply` are new to the stored app. mrt_item_confirm() finds out
     * whether nothing else changes. A new owner of a setting counts like a default. */
    bool gains_defaults, gains_only_defaults;
};

enum { MRT_TOKEN_TEXT = 40, MRT_DETAILS_MAX = 64 * 1024 * 1024 };

struct mrt_plan {
    /* Both are NULL when `batch` is complete. */
    struct mrt_body *body;
    struct mrt_batch_reader *reader;
    struct mrt_batch batch;
    bool is_dry, prunes, forces, warns_of_all, wants_defaults;
    uint32_t allowed; /* enum plug_guard; all of them with `forces` */
    struct plug_stop_timeout timeout;
    /* For POST /muster/releases. A rehearsal is a dry run that a running deployment can
     * refuse. `release` becomes the id of the deployment, unless it is empty. */
    bool rehearses;
    struct mu_uuid release;
    struct mu_strings named_groups; /* sorted */
    /* One for each of batch.apps, in that order. The unlisted ones follow. */
    struct mrt_item *items;
    size_t item_count, item_cap;
    struct mu_strings new_groups, enforcing,
        lenient;                          /* as in struct mu_command_request */
    struct mu_strings retired, unexposed; /* the ids that orphans.h adds to the batch */
    struct mu_pairs dropped; /* app's id -> a manual setting that the request removes */
    /* It stands for the stored versions of all apps that the request could overwrite. */
    char token[MRT_TOKEN_TEXT];
    /* The outcome of the dry run. */
    int trial_status;
    char *trial_text;
    struct mu_buf hazards; /* a JSON list */
    /* The progress of mrt_report_prepare(). */
    size_t prepared, replaced_at;
    struct mu_jw w;
    struct mrt_shown shown, shown_keys;
};

/* Add the definitions of orphans, and what all definitions inherit from the stored ones.
 * Set the members up to named_groups first. Call this once, before permissions are
 * checked: a deployer may repeat an administrator's app only if it is unchanged. It may
 * add faults to p->batch. Returns 0, or the error of a view. */
int mrt_plan_complete(struct mrt_plan *p, const struct plug_viewer *v);
/* Look up the stored state, after mrt_plan_complete(). Returns 0, or the
 * error of a view. */
int mrt_plan_begin(struct mrt_plan *p, const struct plug_viewer *v);
/* Take the result of the dry run, which had all of batch.apps. */
void mrt_plan_settle(struct mrt_plan *p, const struct mu_command_result *r);
/* An update may turn out to change nothing. Finding that out is slow, so call this for
 * one item at a time after mrt_plan_settle(). */
void mrt_item_confirm(struct mrt_plan *p, struct mrt_item *item);
bool mrt_item_changes(const struct mrt_item *item);
bool mrt_plan_changes(const struct mrt_plan *p);
/* Return the id of an app that has changed since this token was made, or NULL if the
 * token does not tell. */
const char *mrt_plan_newer_than(const struct mrt_plan *p, const char *token);
void mrt_plan_destroy(struct mrt_plan *p);

#endif
