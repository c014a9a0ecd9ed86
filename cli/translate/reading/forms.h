/* Walks a tree along the table of keys (keys.h). */
#ifndef MU_CLI_TRANSLATE_FORMS_H
#define MU_CLI_TRANSLATE_FORMS_H

#include "cli/translate/keys.h"
#include "cli/translate/tree.h"

/* Check the keys and values of one file, and rewrite each value into its long form. If
 * this adds no error, later steps can rely on the forms of keys.h. */
void cmp_forms_settle(struct cmp_run *r, struct cmp_node *root);
/* Add the warnings and refusals of the table, for the project as it will run. */
void cmp_forms_judge(struct cmp_run *r, const struct cmp_node *root);
/* Merge the map `over` into `base` (Compose specification, "Merge and override"). `row`
 * is their row, or NULL for whole files. `over` stays as it is. */
void cmp_forms_merge(struct cmp_run *r,
                     const struct cmp_key *row,
                     struct cmp_node *base,
                     const struct cmp_node *over);

#endif
