/* Reads the files and folders of -f into the definitions of POST /muster/apply, and
 * the jobs of POST /muster/jobs. */
#ifndef MU_CLI_APPLY_SOURCES_H
#define MU_CLI_APPLY_SOURCES_H

#include <jansson.h>

#include "base/vec.h"
#include "cli/apply/job_list.h"
#include "cli/images/images.h"
#include "cli/translate/compose.h"

struct cli_node;
struct cli_session;
struct cli_source_file;

struct cli_sources { /* zeroed: none */
    json_t *definitions;
    /* For each definition; NULL for the group of the Compose files. */
    MU_VEC(const struct cli_node *) nodes;
    struct cli_job_list jobs;
    struct cli_stack stack; /* zeroed: no Compose file */
    struct cli_images images;
    json_t *inputs;           /* for cli_compose_read() */
    const json_t *restarting; /* the same; borrowed */
    MU_VEC(struct cli_source_file *) files;
};

/* Prints all errors, and returns the exit status. The caller releases `out` in any case.
 */
int cli_sources_read(struct cli_session *s, struct cli_sources *out);
/* Make the definitions again, because they depend on what the cluster stores. No image is
 * built twice. */
int cli_sources_renew(struct cli_session *s, struct cli_sources *all);
void cli_sources_release(struct cli_sources *all);

#endif
