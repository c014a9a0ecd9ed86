/* Decides whether a run of `muster apply` may change its apps and jobs. A run's ticket is
 * the time at which it has begun. All times are of the leader's wall clock. The functions
 * are pure, and the structs own nothing. */
#ifndef TRN_RULE_H
#define TRN_RULE_H

#include <muster/app.h>

/* The hash of an app's id or of a job's path, in hexadecimal digits without a NUL. */
struct trn_name {
    char digits[16];
};

struct trn_turn {
    int64_t ticket;
    int64_t since_ms, until_ms;
    const struct trn_name *names; /* sorted */
    size_t name_count;
};

struct trn_turns {
    struct trn_turn *v; /* by ticket */
    size_t count, cap;
};

enum trn_verdict {
    TRN_FREE,
    TRN_OVERTAKEN, /* a later run has had a turn */
    TRN_STALE,     /* another run has written since this one has read the cluster */
    TRN_BUSY,      /* another run has the turn */
};

struct trn_version {
    const struct mu_app *app;
    bool was_given_up; /* its release has failed, or was cancelled */
    bool is_rollback;  /* known to undo the version before it */
};

struct trn_name trn_name_of(const char *path);
int trn_name_compare(const void *a, const void *b);
bool trn_has_name(const struct trn_turn *t, const struct trn_name *name);
size_t trn_shared_names(const struct trn_turn *a, const struct trn_turn *b);
bool trn_is_open(const struct trn_turn *t, int64_t now_ms);

/* The run has read the cluster at seen_ms. */
enum trn_verdict trn_judge(const struct trn_turns *all,
                           const struct trn_turn *wanted,
                           int64_t seen_ms,
                           int64_t now_ms);
/* The run may overwrite the versions of this app up to the returned time. */
int64_t trn_known_until(const struct trn_turns *all, int64_t ticket, const char *app_id);
/* Has somebody chosen another configuration after known_ms? The newest version comes
 * first. */
bool trn_is_changed(const struct trn_version *versions,
                    size_t count,
                    int64_t known_ms,
                    int64_t now_ms);

#endif
