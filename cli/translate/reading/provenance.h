/* Traces which files and variables each service is made from, for cli/apply/origin.h.
 *
 * The reading notes a use at each value, and merging moves the uses with the values. So a
 * variable does not count for a service if a later file overrides the value that has it.
 * Nothing here holds the value of a variable. All paths are absolute. */
#ifndef MU_CLI_TRANSLATE_PROVENANCE_H
#define MU_CLI_TRANSLATE_PROVENANCE_H

#include <jansson.h>

#include <muster/task.h>

#include "base/vec.h"

struct cmp_apps;
struct cmp_node;
struct cmp_run;

enum { CMP_USES_MAX = 500 }; /* of one value, and of each list of a service */

enum cmp_use_kind {
    CMP_USES_FILE, /* one that the command has selected, as with -f or --env-file */
    CMP_USES_VARIABLE,
    CMP_USES_UNSET,
};

/* An immutable list in the run's arena, which nodes share. */
struct cmp_use {
    enum cmp_use_kind kind;
    const char *name;
    const struct cmp_use *next;
};

/* The name is copied. */
void cmp_note_use(struct cmp_run *r,
                  struct cmp_node *n,
                  enum cmp_use_kind kind,
                  const char *name);
/* Add the uses of `from` and of all values in it. `from` may be NULL. */
void cmp_inherit_uses(struct cmp_run *r, struct cmp_node *n, const struct cmp_node *from);

struct cmp_env_file_source {
    char *path; /* an optional file may be missing */
    struct mu_strings names;
    struct mu_strings imported; /* those of `names` whose values the cluster stores */
};

struct cmp_service_sources {
    char *id;
    bool is_one_off; /* the container of `compose run`, with the id of its service */
    struct mu_strings files, variables;
    struct mu_strings unset;       /* without those that are known to change nothing */
    struct mu_strings environment; /* the names of the container's variables */
    struct mu_strings secrets;     /* the names of its stored secrets */
    /* Stored variables that get a value from this machine: those that the deployed
     * service takes from the cluster, and those that fill one of its secrets. */
    struct mu_strings replaced, replaced_in_secrets;
    /* Local paths of read-only mounts that do not exist, although the deployed service
     * has them as secrets or as files that git ignored. */
    struct mu_strings missing_paths;
    MU_VEC(struct cmp_env_file_source) env_files;
};

struct cmp_provenance { /* zeroed: no Compose project */
    char *folder;
    char *override_file;              /* see struct cmp_project */
    struct mu_strings read_files;     /* also by `include`, `extends` and `env_file` */
    struct mu_strings imported;       /* PATH:NAME of each imported variable */
    struct mu_strings relative_paths; /* that the selected services mount, as keys */
    MU_VEC(struct cmp_service_sources) services; /* the selected ones */
};

/* Call this when the services are translated. */
void cmp_provenance_collect(const struct cmp_apps *all, struct cmp_provenance *out);
void cmp_provenance_release(struct cmp_provenance *p);

#endif
