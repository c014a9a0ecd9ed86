/* See link_table.h. */
#include "master/machine/link_table.h"

#include "base/check.h"
#include "master/machine/effects.h"
#include "master/machine/number_key.h"
#include "master/machine/structs.h"

struct master_peer *master_link_peer(const struct master *m, uint64_t link)
{
    if (link == 0 || m->leadership == NULL) {
        return NULL;
    }
    struct number_key key = number_key(link);
    return mu_map_get(&m->leadership->links, key.s);
}

struct master_agent *master_link_agent(const struct master *m, uint64_t link)
{
    struct master_peer *peer = master_link_peer(m, link);
    return peer != NULL && peer->kind == PEER_AGENT
               ? mu_container_of(peer, struct master_agent, peer)
               : NULL;
}

struct master_framework *master_link_framework(const struct master *m, uint64_t link)
{
    struct master_peer *peer = master_link_peer(m, link);
    return peer != NULL && peer->kind == PEER_FRAMEWORK
               ? mu_container_of(peer, struct master_framework, peer)
               : NULL;
}

void master_link_forget(struct master *m, struct master_peer *peer)
{
    if (peer->link != 0) {
        struct number_key key = number_key(peer->link);
        (void)mu_map_remove(&m->leadership->links, key.s);
        peer->link = 0;
    }
}

void master_link_bind(struct master *m,
                      struct master_peer *peer,
                      uint64_t link,
                      struct mu_msg *last)
{
    MU_PRE(link != 0);
    if (peer->link == link) {
        return;
    }
    /* The peer may notice a broken connection before we do. So the newer link replaces
     * the old link. */
    uint64_t old = peer->link;
    if (old != 0 && last != NULL) {
        master_send(m, old, last);
    }
    master_link_forget(m, peer);
    master_close(m, old);
    struct number_key key = number_key(link);
    void *before = mu_map_put(&m->leadership->links, key.s, peer);
    MU_ASSERT(before == NULL); /* the callers check that the link belongs to no peer */
    peer->link = link;
}
