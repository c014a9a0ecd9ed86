/* The host name that leads to the leading master's page and API. The name is part of
 * HAProxy's frame, and the leader's address changes without a reload. The calls block. */
#ifndef HAP_CONSOLE_H
#define HAP_CONSOLE_H

#include <muster/buf.h>

#include "services/table.h"

/* Zero it, and set ca_path. It owns its strings. */
struct hap_console {
    char *ca_path; /* NULL: the agent has no CA */
    bool has_ca;   /* HAProxy's directory has a usable copy */
    uint64_t ca_hash;
    char *name;    /* NULL: there is no console */
    char *address; /* "IP:PORT"; NULL: the leader takes no visitors */
    char *pass;    /* of muster/visitors.h, or NULL */
};

static inline bool hap_console_is_open(const struct hap_console *c)
{
    return c->has_ca && c->address != NULL;
}

/* Take the new entry of a site, or NULL. These three return true if the frame changes. */
bool hap_console_follow(struct hap_console *c,
                        const char *name,
                        const struct svc_node *site);
bool hap_console_copy_ca(struct hap_console *c, int dir);
bool hap_console_blame(struct hap_console *c, const char *alert);

void hap_console_write_backend(const struct hap_console *c, struct mu_buf *out_config);
/* Append the commands that give a worker the present address. */
void hap_console_write_move(const struct hap_console *c, struct mu_buf *out);
void hap_console_release(struct hap_console *c);

#endif
