/* Splits a metric's name into its variable parts, such as a framework, a role or a
 * principal. Most names have no variable parts. The functions are pure: they do no I/O
 * and keep no state. */
#ifndef PLUG_METRIC_NAME_H
#define PLUG_METRIC_NAME_H

#include <stdbool.h>
#include <stddef.h>

enum { PLUG_METRIC_PARTS_MAX = 4 };

struct plug_metric_part {
    const char *key; /* such as "framework_id"; no NUL at the end */
    size_t key_len;
    const char *value; /* points into the name; no NUL at the end */
    size_t len;
};
struct plug_metric_name {
    /* "master/frameworks/{framework}/{framework_id}/calls/{type}" */
    const char *pattern;
    struct plug_metric_part parts[PLUG_METRIC_PARTS_MAX];
    size_t count;
};

/* Returns false if the name has no variable parts. *out points into name. */
bool plug_metric_parse(const char *name, struct plug_metric_name *out);
/* Return the part with this key, or NULL if the name has no such part. */
const struct plug_metric_part *plug_metric_part(const struct plug_metric_name *n,
                                                const char *key);

#endif
