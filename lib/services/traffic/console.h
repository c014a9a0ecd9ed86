/* Whether gateways may lead visitors to this master's page and API. Loop thread. */
#ifndef PLUG_CONSOLE_H
#define PLUG_CONSOLE_H

#include <muster/kind/api.h>

/* Return a phrase that says why they may not, or NULL. */
static inline const char *plug_console_obstacle(const struct mu_core *core)
{
    if (!mu_core_flag(core, "authenticate_http_readonly").is_on ||
        !mu_core_flag(core, "authenticate_http_readwrite").is_on) {
        return "the web UI and the API must require authentication. Give the masters "
               "--authenticate_http_readonly and --authenticate_http_readwrite";
    }
    if (mu_core_flag(core, "ssl_cert_file").text == NULL ||
        mu_core_flag(core, "ssl_enabled").is_off) {
        return "passwords would reach the masters unencrypted. Give them --ssl_cert_file";
    }
    return mu_core_flag(core, "ssl_require_client_cert").is_on
               ? "the masters have --ssl_require_client_cert, and a gateway does not use "
                 "its own certificate for visitors"
               : NULL;
}

#endif
