/* See addresses.h. */
#include "master/machine/agents/addresses.h"

#include <inttypes.h>
#include <string.h>

#include <muster/log.h>

#include "master/machine/effects.h"
#include "master/machine/structs.h"
#include "master/machine/timers.h"

/* The map agents_by_address has two keys for each agent, "NAME/IP:PORT" and "IP:PORT".
 * with_name selects the first form. The key is empty if the agent does not listen on a
 * port. */
static void key_of(const struct mu_agent_info *info, bool with_name, struct mu_buf *out)
{
    mu_buf_init(out, 1024);
    const char *ip = info->ip != NULL ? info->ip : "";
    if (info->port == 0 || (!with_name && ip[0] == '\0')) {
        return;
    }
    if (with_name) {
        (void)mu_buf_printf(out, "%s/", info->hostname != NULL ? info->hostname : "");
    }
    (void)mu_buf_printf(out, "%s:%" PRIu32, ip, info->port);
}

static struct master_agent *
find(const struct master *m, const struct mu_agent_info *info, bool with_name)
{
    struct mu_buf key;
    key_of(info, with_name, &key);
    struct master_agent *a =
        key.len > 0 ? mu_map_get(&m->leadership->agents_by_address, mu_buf_str(&key))
                    : NULL;
    mu_buf_release(&key);
    return a;
}

/* Set shares_address if agent a is known to share its address with another agent. This is
 * known in two cases. Either other agents share the address already, or the registry
 * lists both agents after a failover. In the second case both agents were admitted, so
 * neither has replaced the other. */
static void note_shared(struct master *m, struct master_agent *a)
{
    struct master_agent *other = find(m, &a->info, false);
    if (other == NULL || other == a) {
        return;
    }
    bool are_recovered = other->state == AGENT_RECOVERED && a->state == AGENT_RECOVERED;
    if (other->shares_address || are_recovered) {
        a->shares_address = other->shares_address = true;
    }
}

void master_address_enter(struct master *m, struct master_agent *a)
{
    note_shared(m, a);
    for (int with_name = 0; with_name < 2; with_name++) {
        struct mu_buf key;
        key_of(&a->info, with_name != 0, &key);
        if (key.len > 0) {
            (void)mu_map_put(&m->leadership->agents_by_address, mu_buf_str(&key), a);
        }
        mu_buf_release(&key);
    }
}

void master_address_leave(struct master *m, struct master_agent *a)
{
    for (int with_name = 0; with_name < 2; with_name++) {
        if (find(m, &a->info, with_name != 0) == a) {
            struct mu_buf key;
            key_of(&a->info, with_name != 0, &key);
            (void)mu_map_remove(&m->leadership->agents_by_address, mu_buf_str(&key));
            mu_buf_release(&key);
        }
    }
}

struct master_agent *master_address_find(const struct master *m,
                                         const struct mu_agent_info *info)
{
    return find(m, info, true);
}

/* ---- a second agent at one address ---- */

void master_address_doubt(struct master *m, struct master_agent *a)
{
    a->is_doubted = true;
    /* If the host was restarted, it answers the ping with a TCP reset. That closes the
     * link. */
    struct mu_msg ping;
    mu_msg_init(&ping, MU_MSG_PING);
    master_send(m, a->peer.link, &ping);
}

/* Every host has the loopback addresses, and Debian resolves the host's own name to
 * 127.0.1.1. Docker gives 172.17.0.1 to every host, and older agents may advertise it. */
static bool is_on_every_host(const char *ip)
{
    return strncmp(ip, "127.", 4) == 0 || strcmp(ip, "::1") == 0 ||
           strcmp(ip, "172.17.0.1") == 0;
}

void master_address_on_newcomer(struct master *m, const struct mu_agent_info *newcomer)
{
    struct master_agent *a = find(m, newcomer, false);
    if (a == NULL || a->shares_address || is_on_every_host(newcomer->ip)) {
        return;
    }
    if (a->state == AGENT_ACTIVE) {
        master_address_doubt(m, a);
    } else if (a->state == AGENT_DISCONNECTED) {
        a->is_doubted = true;
        master_timer_set(m, &a->timer, TIMER_AGENT_GRACE, MASTER_REPLACED_WAIT_MS);
    }
    /* Do not shorten the timeout of an agent in AGENT_RECOVERED. Its absence proves
     * nothing, because all agents are away after a failover. */
}

void master_address_confirm(struct master *m, struct master_agent *a)
{
    if (!a->is_doubted) {
        return;
    }
    /* The agent lives, although another process has its address. So both exist. */
    a->is_doubted = false;
    a->shares_address = true;
    /* Find the agent that seemed to have replaced agent a. It is the newest agent at this
     * address, so the map points to it. */
    struct master_agent *other = find(m, &a->info, false);
    if (other == NULL || other == a) {
        return;
    }
    other->shares_address = true;
    master_log(m, MU_WARN,
               "two agents advertise the same address, so links to their sandboxes can "
               "lead to the wrong one. Give each its own --ip, --advertise_ip or --port: "
               "address=%s:%" PRIu32 " agent=%s host=%s other_agent=%s other_host=%s",
               a->info.ip, a->info.port, a->info.id.s, a->info.hostname, other->info.id.s,
               other->info.hostname);
}
