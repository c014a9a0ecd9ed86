/* Checks, stores and lists the secrets that hold a project's variables, for the verbs in
 * stored.h and import.h. `directory` is one of apps/project_secrets.h. */
#ifndef MU_CLI_COMPOSE_VARIABLES_H
#define MU_CLI_COMPOSE_VARIABLES_H

#include "cli/compose/project.h"

/* v owns the result. */
const char *verb_stored_name(struct verb *v, const char *directory, const char *key);
/* All rows of GET /muster/secrets. The caller owns *out. */
int verb_stored_list(struct verb *v, json_t **out);
/* Lend the project's row of that list, or return NULL. */
const json_t *verb_stored_row(struct verb *v,
                              const json_t *secrets,
                              const char *directory,
                              const char *key);
/* Return a new list with the project's rows in this directory. */
json_t *verb_stored_rows(struct verb *v, const json_t *secrets, const char *directory);
int verb_stored_delete(struct verb *v, const json_t *row);

/* Both print an error if they return false. */
bool verb_check_variable_name(struct verb *v, const char *name);
bool verb_check_variable_value(struct verb *v,
                               const char *name,
                               const char *value,
                               size_t len);
/* Ask the leader whether this entry of a map differs from the stored variable. */
int verb_compare_variable(struct verb *v,
                          const struct cmp_node *value,
                          bool *out_differs);
/* `values` is a map of checked variables. This obeys --dry-run. */
int verb_store_variables(struct verb *v,
                         const json_t *secrets,
                         const struct cmp_node *values);

#endif
