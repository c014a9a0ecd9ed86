/* See send.h. */
#include "send.h"

#include <muster/log.h>

#include "../machine.h"
#include "kit/alloc.h"
#include "peers.h"

uint64_t paxos_own_log(const struct paxos *p)
{
    bool has_one = p->status == PAXOS_VOTING || p->status == PAXOS_RECOVERING;
    return has_one ? p->members.log : 0;
}

static void emit_send(struct paxos *p, uint64_t to, const struct paxos_message *m)
{
    struct mu_buf bytes;
    struct paxos_message named = *m;
    /* A replica drops messages of another log. But it should answer STATUS_ASK, so that
     * both masters notice that they have different logs. Therefore STATUS_ASK does not
     * name a log. */
    named.log = m->type == PAXOS_MSG_STATUS_ASK ? 0 : paxos_own_log(p);
    mu_buf_init(&bytes, PAXOS_MESSAGE_MAX);
    paxos_message_encode(&bytes, &named);
    if (!mu_buf_ok(&bytes)) { /* cannot happen: everything in a message has a limit */
        paxos_log(p, MU_ERROR, "a message is too long: type=%u records=%zu", m->type,
                  m->count);
        mu_buf_release(&bytes);
        return;
    }
    struct paxos_effect *e = paxos_emit(p, PAXOS_FX_SEND);
    e->peer = to;
    e->bytes = bytes;
}

void paxos_send(struct paxos *p, uint64_t to, struct paxos_message *m)
{
    if (to == p->id) {
        struct paxos_local *l = plug_alloc(sizeof(*l));
        l->m = *m;
        l->m.log = paxos_own_log(p);
        m->members = NULL;
        m->records = NULL;
        m->count = 0;
        *p->local_end = l;
        p->local_end = &l->next;
    } else if (peers_is_up(p, to)) {
        emit_send(p, to, m);
    }
}

void paxos_send_all(struct paxos *p, const struct paxos_message *m)
{
    for (size_t i = 0; i < p->peer_count; i++) {
        if (p->peers[i].up) {
            emit_send(p, p->peers[i].id, m);
        }
    }
}
