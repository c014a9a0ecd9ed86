/* Whether gateways may lead visitors to this master's page and API. Loop thread. */
#ifndef PLUG_CONSOLE_H
#define PLUG_CONSOLE_H

#include <string.h>

#include <muster/kind/api.h>

struct plug_console_flags {
    bool guards_reads, guards_changes, has_certificate, is_plain, wants_certificates;
};

static inline void plug_console_note(void *arg, const void *data)
{
    struct plug_console_flags *f = arg;
    const struct mu_flag_row *row = data;
    bool is_on = strcmp(row->value, "true") == 0;
    f->guards_reads |= is_on && strcmp(row->name, "authenticate_http_readonly") == 0;
    f->guards_changes |= is_on && strcmp(row->name, "authenticate_http_readwrite") == 0;
    f->has_certificate |= strcmp(row->name, "ssl_cert_file") == 0;
    f->is_plain |= !is_on && strcmp(row->name, "ssl_enabled") == 0;
    f->wants_certificates |= is_on && strcmp(row->name, "ssl_require_client_cert") == 0;
}

/* Return a phrase that says why they may not, or NULL. */
static inline const char *plug_console_obstacle(const struct mu_core *core)
{
    struct plug_console_flags f = {0};
    (void)core->query(core, MU_Q_FLAGS, NULL, plug_console_note, &f);
    if (!f.guards_reads || !f.guards_changes) {
        return "the page and the API must ask everybody to sign in. Give the masters "
               "--authenticate_http_readonly and --authenticate_http_readwrite";
    }
    if (!f.has_certificate || f.is_plain) {
        return "passwords would reach the masters unencrypted. Give them --ssl_cert_file";
    }
    return f.wants_certificates ? "the masters have --ssl_require_client_cert, and a "
                                  "gateway lends its certificate to no visitor"
                                : NULL;
}

#endif
