/* See runtime.h. */
#include "cli/host/runtime.h"

#include <string.h>
#include <unistd.h>

#include "base/alloc.h"
#include "cli/host/local.h"
#include "cli/session.h"
#include "join/secure_dir.h"

static const char *runtime_option(const struct cli_session *s)
{
    return cli_value(&s->args, CLI_CONTAINERIZERS);
}

bool cli_runtime_wants_native(const struct cli_session *s)
{
    return runtime_option(s) != NULL && strcmp(runtime_option(s), "native") == 0;
}

bool cli_runtime_is_valid(struct cli_session *s)
{
    const char *option = runtime_option(s);
    if (option == NULL || cli_runtime_wants_native(s) || strcmp(option, "docker") == 0) {
        return true;
    }
    cli_error(s, "--containerizers takes docker or native, not '%.80s'.", option);
    return false;
}

/* Does the option ask for another runtime than the agent's flags? */
static bool changes_runtime(const struct cli_local *h)
{
    const char *flag = cli_local_flag(h, CLI_AGENT, "containerizers", "docker");
    bool has_docker = strstr(flag, "docker") != NULL;
    if (cli_runtime_wants_native(h->s)) {
        return has_docker || strstr(flag, "native") == NULL;
    }
    return runtime_option(h->s) != NULL && !has_docker;
}

void cli_runtime_check(struct cli_local *h)
{
    if (runtime_option(h->s) == NULL) {
        return;
    }
    if (h->flags[CLI_AGENT] == NULL && cli_local_has_package()) {
        cli_local_read_flags(h, CLI_AGENT);
    }
    const char *work_dir = cli_local_flag(h, CLI_AGENT, "work_dir", NULL);
    if (work_dir != NULL && changes_runtime(h)) {
        mu_auto_free char *records = mu_xasprintf("%s/meta", work_dir);
        if (access(records, F_OK) == 0) {
            cli_local_lack(h, "The agent has run with another runtime. Leave out "
                              "--containerizers, and then follow "
                              "/usr/share/doc/muster/docs/how-to/switch-runtime.md.");
        }
    }
}

int cli_runtime_adopt(const struct cli_local *h, struct mu_error *err)
{
    const char *flag = cli_runtime_wants_native(h->s) ? "native" : "docker,mesos";
    return changes_runtime(h)
               ? secure_dir_set_flag(h->config, false, "containerizers", flag, err)
               : 0;
}
