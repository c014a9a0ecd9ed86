/* See exposure.h. */
#include "verdict/exposure.h"

#include <string.h>

static bool is_loopback_or_unset(const char *ip)
{
    return ip == NULL || strncmp(ip, "127.", 4) == 0 || strcmp(ip, "::1") == 0;
}

static bool checks_host_names(const struct mu_core *core)
{
    return mu_core_flag(core, "http_host_names").item_count > 0 ||
           (mu_core_flag(core, "safe_names_on_loopback").is_on &&
            mu_core_flag(core, "ip_discovery_command").text == NULL &&
            is_loopback_or_unset(mu_core_flag(core, "ip").text) &&
            is_loopback_or_unset(mu_core_flag(core, "http_address").text));
}

static bool speaks_only_tls(const struct mu_core *core)
{
    return mu_core_flag(core, "ssl_cert_file").text != NULL &&
           !mu_core_flag(core, "ssl_enabled").is_off &&
           !mu_core_flag(core, "ssl_support_downgrade").is_on;
}

void mst_exposure_advise(const struct plug_viewer *v, struct mu_strings *out)
{
    /* --http_credentials may make readers sign in too, but its value is secret. */
    bool is_open =
        mu_core_flag(v->core, "authenticate_http_readonly").is_off &&
        (v->principal == NULL || !mu_core_flag(v->core, "http_credentials").is_set);
    if (is_open && !checks_host_names(v->core) && !speaks_only_tls(v->core)) {
        mu_strings_add(
            out, "This cluster accepts requests without a password under any host name, "
                 "so a stranger's web page can read its definitions through your "
                 "browser. Secure it with 'muster init', or give masters and agents "
                 "--http_host_names with the names that you use, such as localhost.");
    }
}
