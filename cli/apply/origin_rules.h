/* Compares where a service was deployed from with where this command runs. origin.h
 * gathers the facts. The functions are pure.
 *
 * A file's name is relative to the repository's root, or without git to the project's
 * directory. A variable from an untracked `env_file` has the name FILE:NAME. */
#ifndef MU_CLI_APPLY_ORIGIN_RULES_H
#define MU_CLI_APPLY_ORIGIN_RULES_H

#include <muster/task.h>

/* What a release has recorded for one service. */
struct cli_origin {
    const char *repository; /* borrowed; NULL: unknown */
    struct mu_strings files, variables;
};

/* What this command has for that service. All fields are borrowed. */
struct cli_origin_facts {
    const char *repository; /* NULL: unknown */
    struct mu_strings read_files, deleted_files;
    struct mu_strings variables, unset; /* of those that the service refers to */
    struct mu_strings env_files, environment;
    struct mu_strings imported; /* FILE:NAME of the project's imported variables */
};

struct cli_origin_gaps {
    bool has_other_repository;
    /* The caller releases the lists. */
    struct mu_strings files, variables;
    struct mu_strings imports; /* FILE:NAME, where the service no longer names FILE */
};

/* Returns whether there is any gap. */
bool cli_origin_compare(const struct cli_origin *recorded,
                        const struct cli_origin_facts *now,
                        struct cli_origin_gaps *out);

/* `recorded` has the files of all services. If it is empty, the project is new or its
 * origin is unknown, and no file counts as new. */
bool cli_origin_is_new_file(const struct mu_strings *recorded,
                            const char *name,
                            bool has_same_root);

/* Return "host/path" for the URL of a git remote, the same for SSH and HTTPS, and without
 * credentials. Returns NULL for a local path or an unclear URL. The caller frees it. */
char *cli_origin_repository(const char *url);
/* Return the way from the directory `root` to `path`. Both are absolute and clean. The
 * caller frees it. */
char *cli_origin_file_name(const char *root, const char *path);

#endif
