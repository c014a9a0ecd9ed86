/* See exposure.h. */
#include "verdict/exposure.h"

#include <string.h>

#include "base/password_flags.h"
#include "kit/alloc.h"

static bool has_passwords(const struct mu_core *core)
{
    static const char *const names[] = {PASSWORD_FLAGS};
    for (size_t i = 0; i < PLUG_COUNT_OF(names); i++) {
        if (mu_core_flag(core, names[i]).is_set) {
            return true;
        }
    }
    return false;
}

static bool checks_certificates(const struct mu_core *core)
{
    return mu_core_flag(core, "ssl_require_client_cert").is_on &&
           !mu_core_flag(core, "ssl_enabled").is_off &&
           !mu_core_flag(core, "ssl_support_downgrade").is_on;
}

static void advise_checks(const struct mu_core *core, struct mu_strings *out)
{
    static const struct {
        const char *flag, *effect;
    } checks[] = {
        {"authenticate_http_readonly", "read definitions and logs"},
        {"authenticate_http_readwrite", "run commands as root"},
        {"authenticate_agents", "join as an agent and receive tasks"},
        {"authenticate_http_frameworks", "run tasks as a framework"},
        {"authenticate_frameworks", "run tasks through libmesos"},
    };
    for (size_t i = 0; i < PLUG_COUNT_OF(checks); i++) {
        struct mu_flag_value_row flag = mu_core_flag(core, checks[i].flag);
        /* `muster scheduler` lacks some of these flags. */
        if (flag.type == MU_FLAG_BOOL && !flag.is_on) {
            mu_auto_free char *text =
                plug_format("Everybody who reaches this cluster can %s without a "
                            "password, because --%s is off.",
                            checks[i].effect, checks[i].flag);
            mu_strings_add(out, text);
        }
    }
}

static void on_registry(void *is_in_zookeeper, const void *row)
{
    *(bool *)is_in_zookeeper |=
        strcmp(((const struct mu_registry_row *)row)->plugin, "zk") == 0;
}

static void advise_zookeeper(const struct mu_core *core, struct mu_strings *out)
{
    const char *url = mu_core_flag(core, "zk").text;
    bool holds_state = false;
    (void)core->query(core, MU_Q_REGISTRY, NULL, on_registry,
                      &holds_state); /* failed: false */
    if (holds_state && url != NULL && strchr(url, '@') == NULL) {
        mu_strings_add(
            out, "ZooKeeper holds this cluster's state without credentials, so everybody "
                 "who reaches it can read the apps and change their commands. Give the "
                 "masters --zk=zk://USER:SECRET@HOST:PORT/PATH.");
    }
}

void mst_exposure_advise(const struct plug_viewer *v, struct mu_strings *out)
{
    advise_zookeeper(v->core, out);
    if (checks_certificates(v->core)) {
        return;
    }
    if (has_passwords(v->core)) {
        advise_checks(v->core, out);
    } else if (mu_core_flag(v->core, "open_cluster").is_on) {
        mu_strings_add(
            out, "This cluster is open (--open_cluster): everybody who reaches its ports "
                 "can run commands as root on its hosts. Secure it with 'muster init'.");
    }
}
