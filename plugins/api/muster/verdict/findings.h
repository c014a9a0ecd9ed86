/* The problems of one survey, merged by their keys and linked to the lost hosts that
 * explain them (<muster/findings.h>). Pure functions. A zeroed list is empty. */
#ifndef MST_FINDINGS_H
#define MST_FINDINGS_H

#include <muster/problems.h>
#include <muster/task.h>

#include "base/map.h"

struct mst_findings {
    struct mu_map by_key;
    struct mu_strings texts; /* owns the strings of the findings */
    const char *lost_master; /* a key; NULL: none */
};
enum mst_loss { MST_NO_LOSS, MST_LOST_AGENT, MST_LOST_MASTER };

/* Copies f. Its cause counts only if that key is added with a loss, earlier or later. */
void mst_findings_add(struct mst_findings *l,
                      const struct mu_finding *f,
                      enum mst_loss loss);
/* Let the finding with this key, if there is one, begin with an app that it takes down.
 * Call this after the last mst_findings_add() of that key. */
void mst_findings_name_victim(struct mst_findings *l,
                              const char *key,
                              const char *app_id);
/* Return the finding of an entry of by_key. */
struct mu_finding mst_findings_get(const struct mst_findings *l,
                                   const struct mu_map_entry *e);
void mst_findings_release(struct mst_findings *l);

#endif
