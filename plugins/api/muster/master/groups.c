/* See groups.h. */
#include "master/groups.h"

#include <stdlib.h>
#include <string.h>

#include "common/alloc.h"

void mst_groups_add_parents(struct mu_strings *groups, const char *id)
{
    char *parent = plug_strdup(id);
    char *slash;
    /* Remove one segment after the other, and stop at the leading slash. The root is not
     * in the list, because it always exists. */
    while ((slash = strrchr(parent, '/')) != NULL && slash != parent) {
        *slash = '\0';
        mu_strings_add(groups, parent);
    }
    free(parent);
}

static int compare(const void *a, const void *b)
{
    return strcmp(*(char *const *)a, *(char *const *)b);
}

void mst_groups_write(struct mu_jw *w, struct mu_strings *groups)
{
    if (groups->count > 1) {
        qsort(groups->v, groups->count, sizeof(*groups->v), compare);
    }
    mu_jw_array_begin(w);
    for (size_t i = 0; i < groups->count; i++) {
        /* A group is in the list once for each app or group below it. After sorting, the
         * duplicates are neighbours, so skip an id that equals the previous id. */
        if (i == 0 || strcmp(groups->v[i], groups->v[i - 1]) != 0) {
            mu_jw_string(w, groups->v[i]);
        }
    }
    mu_jw_array_end(w);
}
