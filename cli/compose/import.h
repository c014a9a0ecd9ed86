/* `muster compose variables import`, and the records that tell which variables came from
 * which file (cli/translate/reading/imports.h). `secrets` is from verb_stored_list(). */
#ifndef MU_CLI_COMPOSE_IMPORT_H
#define MU_CLI_COMPOSE_IMPORT_H

#include "cli/compose/project.h"

/* Without names, import all variables that can be stored. */
int verb_import(struct verb *v, const char *path, const char *const *names, size_t count);
/* Return a new list of the files from which this variable's value was imported. */
json_t *verb_import_paths(struct verb *v, const json_t *secrets, const char *name);
/* Whether a record has the name, also as that of an empty or skipped variable. */
bool verb_import_has_name(struct verb *v, const json_t *secrets, const char *name);
/* For `variables set`, with the secrets from before it: let a new variable fill the empty
 * one of an imported file. Otherwise name the files that do not pass the value on, or
 * that alone do. */
int verb_import_adopt(struct verb *v, const json_t *secrets, const char *name);
/* Take the names out of the records. A record without stored variables is deleted. */
int verb_import_forget(struct verb *v,
                       const json_t *secrets,
                       const char *const *names,
                       size_t count);

#endif
