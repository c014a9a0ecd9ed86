/* See peer_status.h. */
#include "peer_status.h"

#include "../machine.h"
#include "peers.h"
#include "send.h"

void peer_status_ask(struct paxos *p)
{
    p->asked_status_ms = p->now_ms;
    struct paxos_message m = {.type = PAXOS_MSG_STATUS_ASK, .quorum = p->quorum};
    paxos_send_all(p, &m);
}

void peer_status_on_ask(struct paxos *p, uint64_t from)
{
    /* Do not answer until this replica's id is durable. Otherwise this replica could have
     * another id after a crash, and the asking replica would wait for a replica that does
     * not exist. */
    if (!p->is_named) {
        return;
    }
    struct paxos_message answer = {.type = PAXOS_MSG_STATUS,
                                   .status = p->told_status,
                                   .quorum = p->quorum,
                                   .committed = p->committed};
    if (p->members.count > 0) {
        answer.members = paxos_members_copy(&p->members);
    }
    paxos_send(p, from, &answer);
    paxos_message_release(&answer);
}

void peer_status_on_answer(struct paxos *p, uint64_t from, const struct paxos_message *m)
{
    struct paxos_peer *peer = peers_find(p, from);
    if (peer == NULL) {
        return;
    }
    peer->heard_ms = p->now_ms;
    peer->status = m->status;
    peer->quorum = m->quorum;
    peer->committed = m->committed;
    peer->set = m->members == NULL ? (struct paxos_members){0} : *m->members;
}

bool peer_status_is_fresh(const struct paxos *p, const struct paxos_peer *peer)
{
    return peer->up && peer->heard_ms != 0 &&
           p->now_ms - peer->heard_ms < PAXOS_ANSWER_AGE_MS;
}
