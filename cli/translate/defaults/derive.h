/* Finds out which old defaults a stored service keeps.
 *
 * The stored list decides. Only for a service without a list does the definition decide,
 * which cannot tell an old default from a line that has left the file. An entry that the
 * definition contradicts does not count, because the API can change a field by itself. */
#ifndef MU_CLI_TRANSLATE_DEFAULTS_DERIVE_H
#define MU_CLI_TRANSLATE_DEFAULTS_DERIVE_H

#include "cli/translate/apps.h"
#include "cli/translate/defaults/table.h"

enum cmp_default_state {
    CMP_LIKE_NEW, /* it gets the new default if the hosts support that */
    CMP_HAS_NEW,  /* an older host that joins does not take the new default away */
    CMP_KEEPS_OLD,
};

/* One place where a service gets either an old default or the new one. */
struct cmp_default {
    enum cmp_old_default old;
    const char *subject;  /* a variable, path, network or name. NULL: the whole service */
    json_int_t old_value; /* of a default that is a number */
    bool is_unused;       /* it makes no difference to this service */
    bool is_minor;        /* it hardly matters here, so it ends with a restart */
    bool is_requested;    /* the file asks for the new default, so an app does not wait */
    /* The next three may be NULL. A warning at `at` has the sentence `instead` if a host
     * is too old. `muster diff` prints `correction` when the old default ends. */
    const struct cmp_node *at;
    const char *instead, *correction;
};

enum cmp_default_state cmp_default_state(const struct cmp_apps *all,
                                         const struct cmp_app *a,
                                         struct cmp_default d);
/* NAME or NAME:SUBJECT */
const char *cmp_default_entry(struct cmp_run *r, struct cmp_default d);
/* Whether the leader has stored a list for the service. */
bool cmp_defaults_are_listed(const struct cmp_apps *all, const struct cmp_app *a);

/* What new instances or new files would run, although an unchanged file does not. */
enum cmp_rerun_risk { CMP_RERUNS_NOTHING, CMP_RERUNS_ITSELF, CMP_RERUNS_JOBS };
enum cmp_rerun_risk cmp_rerun_risk(const struct cmp_apps *all, const struct cmp_app *a);

#endif
