/* Compose's variables: `${NAME:-default}` in values, and files such as `.env`.
 * No message quotes the value of a variable, because it may be a password. */
#ifndef MU_CLI_TRANSLATE_VARIABLES_H
#define MU_CLI_TRANSLATE_VARIABLES_H

#include "cli/translate/tree.h"

/* Where names are looked up: first in `outer`, then in `map`. */
struct cmp_scope {
    const struct cmp_scope *outer;
    struct cmp_node *map;
};

/* The variables of the process. */
struct cmp_node *cmp_process_variables(struct cmp_run *r);
/* The value, or NULL if the variable is not set. */
const char *cmp_variable(const struct cmp_scope *scope, const char *name);
/* The same, and note the use at `user` (provenance.h). A variable that only the cluster
 * has gives a reference (references.h), unless it is scoped (imports.h). */
const char *cmp_use_variable(struct cmp_run *r,
                             const struct cmp_scope *scope,
                             const char *name,
                             struct cmp_node *user);
/* Add the name to r->local_variables. It is not copied. */
void cmp_note_local(struct cmp_run *r, const char *name);
/* Replace the variables in the scalar. */
void cmp_interpolate(struct cmp_run *r,
                     const struct cmp_scope *scope,
                     struct cmp_node *n);
/* Add each variable of the text to the object `out`, under its name and with the fields
 * of `docker compose config --variables --format json`. */
void cmp_variables_list(const char *text, json_t *out);
/* Put the NAME=VALUE lines of a file into scope->map. With is_raw, quotes and variables
 * in values mean nothing. `at` is the value that names the file, or NULL. */
void cmp_env_file_read(struct cmp_run *r,
                       const struct cmp_scope *scope,
                       const struct cmp_node *at,
                       const char *path,
                       bool is_raw);

#endif
