/* References to stored variables. The client knows only the names of these variables, so
 * the interpolation leaves a reference (apps/project_secrets.h) in place of the value.
 * ../stored/README.md has the design. */
#ifndef MU_CLI_TRANSLATE_REFERENCES_H
#define MU_CLI_TRANSLATE_REFERENCES_H

#include "apps/project_secrets.h"
#include "cli/translate/tree.h"

/* Returns NULL if the project stores no such variable. */
const char *cmp_reference_to(struct cmp_run *r, const char *name);
/* Find the first reference to a variable that the project stores. `text` may be NULL. */
bool cmp_reference_find(struct cmp_run *r, const char *text, struct plug_reference *out);
/* The first value in `n` that has such a reference, or NULL. `n` may be NULL. */
const struct cmp_node *cmp_reference_below(struct cmp_run *r,
                                           const struct cmp_node *n,
                                           struct plug_reference *out);
/* Refuse the references in settings whose values the client needs. With
 * r->client_variables, only collect the variables of these settings. */
void cmp_references_check(struct cmp_run *r, const struct cmp_node *document);

#endif
