/* The patterns of a .dockerignore file. The functions are pure.
 *
 * A path that is wrongly excluded would let stale code deploy, while one that is wrongly
 * included only costs a build. So a pattern on which builders may disagree excludes
 * nothing, and such an exception includes everything. */
#ifndef MU_CLI_IMAGES_REUSE_DOCKERIGNORE_H
#define MU_CLI_IMAGES_REUSE_DOCKERIGNORE_H

#include <stdbool.h>

#include "base/vec.h"

struct cli_ignore_rule {
    char *pattern;
    bool is_exception;
};

struct cli_dockerignore { /* zeroed: excludes nothing */
    MU_VEC(struct cli_ignore_rule) rules;
};

void cli_dockerignore_parse(const char *text, struct cli_dockerignore *out);
void cli_dockerignore_release(struct cli_dockerignore *ignore);
/* Paths are relative to the build context. */
bool cli_dockerignore_excludes(const struct cli_dockerignore *ignore, const char *path);
/* Whether an exception might match a path below the directory. */
bool cli_dockerignore_may_reenter(const struct cli_dockerignore *ignore,
                                  const char *directory);

#endif
