/* The defaults of earlier versions that a service may keep. Their names are stored, so a
 * name never changes. docs/reference/versions.md lists them for users. */
#ifndef MU_CLI_TRANSLATE_DEFAULTS_TABLE_H
#define MU_CLI_TRANSLATE_DEFAULTS_TABLE_H

#include "cli/translate/stack.h"

/* The list of names, in an app or in a job's `run`. */
#define CMP_KEPT_FIELD "keptDefaults"

enum cmp_old_default {
    CMP_OLD_MARATHON_CHECKS,
    CMP_OLD_REPLACE_UNHEALTHY,
    CMP_OLD_CHECK_DELAY,
    CMP_OLD_LONG_GRACE,
    CMP_OLD_PORT_CHECK,
    CMP_OLD_CAUTIOUS_ORDER,
    CMP_OLD_REQUIRED_JOBS,
    CMP_OLD_UNLIMITED_RESTARTS,
    CMP_OLD_UNLIMITED_RETRIES,
    CMP_OLD_NO_RERUN,
    CMP_OLD_MUSTER_STOP,
    CMP_OLD_STOP_LABEL,
    CMP_OLD_CLOSED_STDIN,
    CMP_OLD_IMAGE_VARIABLE,
    CMP_OLD_NO_ENGINE_LABELS,
    CMP_OLD_NO_CONTAINER_NAME,
    CMP_OLD_PROXIED_PEERS,
    CMP_OLD_PROXIED_CLIENTS,
    CMP_OLD_DIRECT_CLIENTS,
    CMP_OLD_UNSHARED_NETWORK,
    CMP_OLD_NO_FIXED_ADDRESS,
    CMP_OLD_NO_SHARED_ALIAS,
    CMP_OLD_ONLY_OWN_DNS,
    CMP_OLD_LARGE_MEMORY,
    CMP_OLD_LARGE_CPU,
    CMP_OLD_CPU_WEIGHT,
    CMP_OLD_NO_ROLLBACK_OVER_DATA,
    CMP_OLD_PLAIN_COPY,
    CMP_OLD_VISIBLE_KEY,
    CMP_OLD_NO_IGNORED_FILES,
    CMP_OLD_DEFAULT_COUNT
};

/* When a service loses an old default, apart from --drop-kept-defaults. */
enum cmp_default_end {
    CMP_ENDS_ON_REQUEST,   /* the service may rely on it */
    CMP_ENDS_WITH_RESTART, /* the new default is not worth a restart of its own */
    CMP_ENDS_UNLESS_RERUN, /* at once, unless that runs a job or an exited service */
    CMP_ENDS_AT_ONCE,
};

struct cmp_default_row {
    const char *name;
    const char *meaning;
    enum cmp_default_end end;
    /* The new default needs this version on `hosts`. NULL: any version. */
    const char *version;
    enum cmp_hosts hosts;
    /* An app's field that only this correction changes, or NULL. If no other field
     * changes and nothing restarts, `muster diff` exits with 0. */
    const char *field;
    bool changes_files;       /* which makes a job run */
    bool ends_in_bridge_form; /* that form keeps all others */
    /* The definition decides, even if the service has a list. */
    bool is_always_derived;
};

extern const struct cmp_default_row cmp_default_rows[CMP_OLD_DEFAULT_COUNT];

/* What an entry of the list means, which is NAME or NAME:SUBJECT. "" if it is unknown. */
const char *cmp_default_meaning(const char *entry);

#endif
