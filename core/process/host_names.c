/* See host_names.h. */
#include "process/host_names.h"

#include <string.h>
#include <unistd.h>

#include "base/alloc.h"
#include "flags/defaults.h"
#include "http/http_server.h"
#include "system/file.h"

#define NAMES_MARK "safe_host_names"
#define NAMES_FLAG "safe_names_on_loopback"

int host_names_check(const struct mu_flags *core, struct mu_buf *errors)
{
    const char *const *names = NULL;
    size_t count = mu_flags_list(core, "http_host_names", &names);
    int status = 0;
    for (size_t i = 0; i < count; i++) {
        if (strcmp(names[i], "*") != 0 &&
            (names[i][0] == '.' || strpbrk(names[i], "*?;@ \t") != NULL)) {
            (void)mu_buf_printf(errors,
                                "--http_host_names: '%.80s' is no host name. Give whole "
                                "names with commas between them, or * alone\n",
                                names[i]);
            status = MU_E_INVALID;
        }
    }
    return status;
}

static bool work_dir_has(const struct options *o, const char *name)
{
    mu_auto_free char *path = mu_xasprintf("%s/%s", o->work_dir, name);
    return access(path, F_OK) == 0;
}

/* Mark a work_dir without a cluster. Returns false for that of an earlier version. */
static bool mark_if_new(const struct options *o, struct mu_buf *warnings)
{
    if (work_dir_has(o, NAMES_MARK)) {
        return true;
    }
    if (work_dir_has(o, "meta") || work_dir_has(o, plugin_defaults.disk_registry)) {
        return false;
    }
    struct mu_error err;
    mu_auto_free char *path = mu_xasprintf("%s/" NAMES_MARK, o->work_dir);
    if (file_write_text(path, "See --http_host_names.\n", 0644, &err) < 0) {
        (void)mu_buf_printf(warnings,
                            "the next start needs --http_host_names=localhost to refuse "
                            "foreign host names: %s\n",
                            err.text);
    }
    return true;
}

static bool asks_for_passwords(const struct mu_flags *core)
{
    /* "user:password" makes everybody sign in, and the path of a file does not. */
    const char *pair = mu_flags_string(core, "http_credentials");
    return mu_flags_bool(core, "authenticate_http_readonly") ||
           (pair != NULL && pair[0] != '\0' && pair[0] != '/');
}

void host_names_choose(struct flags *flags,
                       const struct options *o,
                       struct mu_buf *warnings)
{
    if (o->command != OPTIONS_LOCAL || !mark_if_new(o, warnings) ||
        asks_for_passwords(o->flags) || mu_flags_is_set(o->flags, NAMES_FLAG)) {
        return;
    }
    struct mu_error err;
    if (flags_assign(flags, NAMES_FLAG, "true", &err) < 0) {
        (void)mu_buf_printf(warnings, "--" NAMES_FLAG ": %s\n", err.text);
    }
}

void host_names_apply(const struct options *o, struct http_server *http)
{
    const char *const *names = NULL;
    size_t count = mu_flags_list(o->flags, "http_host_names", &names);
    if (count > 0 ||
        (o->command == OPTIONS_LOCAL && mu_flags_bool(o->flags, NAMES_FLAG))) {
        http_server_limit_names(http, names, count);
    }
}
