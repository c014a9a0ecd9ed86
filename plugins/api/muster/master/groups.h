/* Collects the ids of app groups, and writes them as a JSON array without duplicates. */
#ifndef MST_GROUPS_H
#define MST_GROUPS_H

#include <muster/json_writer.h>
#include <muster/task.h>

/* Add all groups above the app or group `id`. For "/a/b/c", these are "/a/b" and "/a".
 * The list may contain duplicates afterwards. */
void mst_groups_add_parents(struct mu_strings *groups, const char *id);
/* Sort the groups, and write them as one array without duplicates. */
void mst_groups_write(struct mu_jw *w, struct mu_strings *groups);

#endif
