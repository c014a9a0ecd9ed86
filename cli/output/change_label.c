/* See change_label.h. */
#include "cli/output/change_label.h"

#include "apps/project_secrets.h"
#include "base/alloc.h"

/* Returns the rest behind `start`, or NULL unless the member has that start and end. */
static const char *member_between(const char *member, const char *start, const char *end)
{
    size_t len = strlen(member);
    bool has = len > strlen(start) + strlen(end) &&
               strncmp(member, start, strlen(start)) == 0 &&
               strcmp(member + len - strlen(end), end) == 0;
    return has ? member + strlen(start) : NULL;
}

char *cli_change_label(const char *member)
{
    if (member_between(member, "env." PLUG_VARIABLE_PREFIX, ".secret") != NULL ||
        member_between(member, "secrets." PLUG_VARIABLE_PREFIX, ".source") != NULL) {
        return NULL;
    }
    const char *pinned = member_between(member, "secretVersions.", "");
    const struct plug_project_secret secret =
        plug_project_secret_parse(pinned != NULL ? pinned : "");
    if (secret.kind == PLUG_SECRET_VARIABLE_COPY) {
        return mu_xasprintf("variable %s", secret.key);
    }
    return mu_xstrdup(member);
}
