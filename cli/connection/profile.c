/* See profile.h. */
#include "cli/connection/profile.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include <jansson.h>

#include "base/alloc.h"
#include "system/file.h"

enum { FILE_MAX = 64 * 1024 };

static char *copy_member(const json_t *file, const char *name)
{
    const char *text = json_string_value(json_object_get(file, name));
    return text != NULL ? mu_xstrdup(text) : NULL;
}

/* Returns whether the file exists and may be read. */
static bool
read_file(const char *path, struct cli_profile *out, int *status, struct mu_error *err)
{
    mu_auto_free char *text = NULL;
    *status = file_read_text(path, FILE_MAX, &text, err);
    /* Skip a file that is missing or unreadable, such as a file that only root may
     * read. */
    if (*status == -ENOENT || *status == -EACCES || *status == -ENOTDIR) {
        *status = 0;
        return false;
    }
    if (*status < 0) {
        return true;
    }
    json_error_t where;
    json_t *file = json_loads(text, JSON_REJECT_DUPLICATES, &where);
    if (!json_is_object(file)) {
        *status = mu_fail(err, MU_E_INVALID, "file '%s', line %d: %s", path,
                          file == NULL ? where.line : 1,
                          file == NULL ? where.text : "not a JSON object");
    } else {
        out->url = copy_member(file, "url");
        out->ca = copy_member(file, "ca");
        out->user = copy_member(file, "user");
        out->password = copy_member(file, "password");
    }
    json_decref(file);
    return true;
}

int cli_profile_read(struct cli_profile *out, struct mu_error *err)
{
    /* NOLINTBEGIN(concurrency-mt-unsafe): the commands for users have one thread */
    const char *home = getenv("HOME");
    const char *config = getenv("XDG_CONFIG_HOME");
    const char *ca = getenv("MUSTER_CA");
    /* NOLINTEND(concurrency-mt-unsafe) */
    *out = (struct cli_profile){0};
    int status = 0;
    mu_auto_free char *own =
        config != NULL && config[0] != '\0'
            ? mu_xasprintf("%s/muster/client.json", config)
            : mu_xasprintf("%s/.config/muster/client.json", home != NULL ? home : "");
    out->is_of_user = read_file(own, out, &status, err);
    if (!out->is_of_user) {
        (void)read_file("/etc/muster/client.json", out, &status, err);
    }
    if (ca != NULL && ca[0] != '\0') {
        free(out->ca);
        out->ca = mu_xstrdup(ca);
    }
    return status;
}

void cli_profile_release(struct cli_profile *p)
{
    free(p->url);
    free(p->ca);
    free(p->user);
    free(p->password);
    *p = (struct cli_profile){0};
}
