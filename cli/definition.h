/* Creates and changes definitions from arguments such as "cpus=0.5". These functions
 * do no I/O. */
#ifndef MU_CLI_DEFINITION_H
#define MU_CLI_DEFINITION_H

#include <jansson.h>

#include <muster/error.h>

#include "cli/arguments.h"

/* Apply "KEY=VALUE" to `change`, the body of a partial update. KEY may have dots, as in
 * "upgradeStrategy.minimumHealthCapacity", and indexes, as in "healthChecks[0].path".
 * "image" is short for
 * "container.docker.image". An update replaces whole top-level members. So to change a
 * value inside such a member, the function first copies the member from `current`, the
 * present definition. */
MU_NODISCARD int cli_definition_set(json_t *change,
                                    const json_t *current,
                                    const char *assignment,
                                    struct mu_error *err);
/* Set a variable or label: member is "env" or "labels". "KEY-" removes it. */
MU_NODISCARD int cli_definition_set_pair(json_t *change,
                                         const json_t *current,
                                         const char *member,
                                         const char *assignment,
                                         struct mu_error *err);

/* The definition for `muster run`. *out_note tells the user how the arguments were
 * understood, such as "the image redis". The caller owns *out and *out_note.
 *
 * A port of -p that none of the `nodes` offers becomes a public port. nodes is the list
 * of GET /muster/nodes, or NULL if the cluster has no public ports. */
MU_NODISCARD int cli_definition_of_run(const struct cli_arguments *args,
                                       const json_t *nodes,
                                       json_t **out,
                                       char **out_note,
                                       struct mu_error *err);

/* Return the id of a job that the user has typed: "/shop/backup" becomes "shop.backup".
 * The caller frees the result. */
char *cli_job_id(const char *text);
/* The definition for `muster job run` and `job create`. The caller owns *out. */
MU_NODISCARD int cli_definition_of_job(const struct cli_arguments *args,
                                       json_t **out,
                                       struct mu_error *err);

/* The word as the user must type it into a shell. The caller frees the result. */
char *cli_shell_word(const char *word);

/* Return a size such as "512" or "2GB" in MB, or NULL if the text is not a size. */
json_t *cli_parse_megabytes(const char *text);

#endif
