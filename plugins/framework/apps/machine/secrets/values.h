/* The table of stored secrets. Each value has a version and a record of its own, and
 * never changes. The version is that of the command that has stored the value. So no two
 * values have the same version, even if one belongs to a deleted secret of the same name.
 *
 * The current value of a secret is the one that was set or selected last. A release
 * stages its values, and selects them all in one commit. Its rollback selects the earlier
 * ones again, so that they keep the versions that the apps pin.
 *
 * Only commands change the table, after the registry has stored them. */
#ifndef MU_APPS_MACHINE_SECRETS_VALUES_H
#define MU_APPS_MACHINE_SECRETS_VALUES_H

#include "base/omap.h"
#include "machine/scheduler.h"

struct record_list;

/* The selected_ms of a value that has never been current. */
enum { SECRET_STAGED_MS = 1 };

struct secret_value {
    int64_t version_ms;
    /* When it last became current. 0: no release has stored or replaced this value. */
    int64_t selected_ms;
    char version[24]; /* version_ms in decimal, as in a pin */
    char *sealed;
};

struct sched_secret { /* at least one value; the current one is first */
    struct secret_value *v;
    size_t count, cap;
};

struct sched_secrets {
    struct mu_omap by_name; /* name -> struct sched_secret */
    size_t sealed_bytes;    /* of all values */
    bool may_sweep;         /* look for old values that nothing pins */
};

/* `source` may be spelled as in a definition. NULL: no such secret is stored. */
const struct sched_secret *secret_of_source(const struct scheduler *s,
                                            const char *source);
/* Return the value with this version, or NULL. Both arguments may be NULL. */
const struct secret_value *secret_value_get(const struct sched_secret *secret,
                                            const char *version);
/* Add the value of a stored record to the table, or remove it. */
void secrets_take_record(struct scheduler *s, const struct scheduler_record *r);
/* Append the record of a value. If sealed is NULL, append its removal. */
void secrets_record(struct record_list *out,
                    const char *name,
                    int64_t version_ms,
                    int64_t selected_ms,
                    const char *sealed);
int secrets_query(const struct scheduler *s, const char *key, mu_row_cb cb, void *arg);
void secrets_clear(struct scheduler *s);

#endif
