/* See passwords.h. */
#include "flags/passwords.h"

#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/password_flags.h"
#include "flags/flags.h"
#include "flags/options.h"

bool passwords_are_given(uint32_t command, const struct mu_flags *core)
{
    static const char *const names[] = {PASSWORD_FLAGS};
    for (size_t i = 0; i < MU_COUNT_OF(names); i++) {
        bool exists = command != OPTIONS_AGENT || strcmp(names[i], "credentials") != 0;
        const char *value = exists ? mu_flags_string(core, names[i]) : NULL;
        if (value != NULL && value[0] != '\0') {
            return true;
        }
    }
    return false;
}

bool passwords_are_optional(const struct mu_flags *core)
{
    return mu_flags_bool(core, "open_cluster") &&
           !mu_flags_bool(core, "require_security");
}

/* Returns the flag's value. */
static bool
set_default(struct flags *all, const struct mu_flags *core, const char *name, bool is_on)
{
    if (!flags_has(all, name)) {
        return false; /* only masters check agents and frameworks */
    }
    if (is_on && !mu_flags_is_set(core, name)) {
        int status = flags_assign(all, name, "true", NULL);
        MU_ASSERT(status == 0); /* the flag is a boolean */
    }
    return mu_flags_bool(core, name);
}

void passwords_set_checks(struct flags *all,
                          uint32_t command,
                          const struct mu_flags *core)
{
    bool checks_all = passwords_are_given(command, core) && !passwords_are_optional(core);
    /* As in Marathon, all clients must sign in if the value is USER:PASSWORD. */
    const char *users = mu_flags_string(core, "http_credentials");
    bool has_pair = users != NULL && users[0] != '\0' && users[0] != '/';
    (void)set_default(all, core, "authenticate_http_readonly", checks_all || has_pair);
    (void)set_default(all, core, "authenticate_agents", checks_all);
    bool checks_changes =
        set_default(all, core, "authenticate_http_readwrite", checks_all || has_pair);
    /* A framework can run commands on all hosts, through either protocol. */
    bool checks_frameworks = set_default(all, core, "authenticate_http_frameworks",
                                         checks_all || checks_changes);
    (void)set_default(all, core, "authenticate_frameworks",
                      checks_all || checks_frameworks);
}
