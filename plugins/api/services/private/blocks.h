/* Decides which host has which block of the private network, and which hosts are peers.
 *
 * No block and no key ever has two holders. A host's word about the blocks that it has
 * counts at once, because it uses them anyway. A new block counts when it is stored.
 * plugins/api/services/private/README.md has the rules. The machine is pure: the owner
 * reads `changed`, publishes prl_blocks_peer(), and stores what prl_blocks_take() gives.
 */
#ifndef PRL_BLOCKS_H
#define PRL_BLOCKS_H

#include <muster/error.h>

#include "services/table.h"

#define PRL_REST_MS                                                                      \
    ((int64_t)60 * 1000) /* before the block of a removed host is reused */
/* The default of --registry_max_agent_age, after which an absent agent is forgotten. */
#define PRL_TOLD_MS ((int64_t)14 * 24 * 3600 * 1000)

/* Addresses are in host byte order. */
struct prl_range {
    uint32_t first, bits;
};
struct prl_text {
    char s[24];
};
struct prl_text prl_format_ip(uint32_t address);
struct prl_text prl_format_range(struct prl_range range);
int prl_parse_range(const char *text, struct prl_range *out, struct mu_error *err);

enum prl_state {
    PRL_PEERED,
    PRL_BARRED, /* it claims a key or a block of another host */
    PRL_TOLD,   /* the registry lacks its agent, but it may still run */
    PRL_REMOVED /* its blocks rest */
};
struct prl_holder {
    const char *id; /* of the agent */
    uint32_t state;
    int64_t since_ms;      /* of PRL_TOLD and PRL_REMOVED, by the wall clock */
    struct svc_node *node; /* with the blocks that are not stored yet */
    /* The rest is not stored. */
    size_t wanted;
    char *rival;       /* PRL_BARRED: the other agent */
    uint32_t disputed; /* PRL_BARRED: the block; 0: the key */
};

struct prl_blocks {
    /* Whether the agent `id` may be running, so that it is not the host at `ip`. */
    bool (*is_alive)(void *arg, const char *id, const char *ip);
    void *arg;
    struct prl_range range;
    struct mu_map holders; /* an agent's id -> struct prl_holder */
    struct mu_map changed; /* the ids whose peers may differ. The owner empties it */
    bool is_full;          /* the last prl_blocks_grant() has found no block */

    /* Private. */
    struct prl_slot *slots;
    struct mu_map keys, needy, unstored, storing;
};

/* Set is_alive and arg of a zeroed struct first. */
void prl_blocks_init(struct prl_blocks *b, struct prl_range range);
void prl_blocks_release(struct prl_blocks *b);
/* Take in a value of prl_blocks_take(). Returns false if it is damaged. */
bool prl_blocks_load(struct prl_blocks *b, const char *value);

/* A host speaks about itself. Repeat the report of a barred host from time to time. */
void prl_blocks_report(struct prl_blocks *b,
                       const struct svc_node *report,
                       int64_t now_ms);
/* Another host has this peer. It takes nothing from anybody. A new holder is PRL_TOLD. */
void prl_blocks_told(struct prl_blocks *b, const struct svc_node *peer, int64_t now_ms);
void prl_blocks_move(struct prl_blocks *b,
                     struct prl_holder *h,
                     enum prl_state state,
                     int64_t now_ms);
/* Give blocks to some of the hosts that want them. No commit may be under way. */
void prl_blocks_grant(struct prl_blocks *b, int64_t now_ms);

/* Add the entries that must be stored in one commit: an agent's id, and its value or ""
 * to delete it. If there are any, prl_blocks_stored() must follow before the next call.
 */
void prl_blocks_take(struct prl_blocks *b, struct mu_pairs *out);
void prl_blocks_stored(struct prl_blocks *b, bool has_succeeded);

/* The node for the table, or NULL. The caller owns it. */
struct svc_node *prl_blocks_peer(const struct prl_blocks *b, const char *id);
/* Count the blocks that hosts hold, and all that they can get. */
void prl_blocks_count(const struct prl_blocks *b, size_t *out_used, size_t *out_all);
bool prl_blocks_cover(const struct prl_blocks *b, uint32_t address);
/* NULL: nobody has the address' block. */
const struct prl_holder *prl_blocks_owner(const struct prl_blocks *b, uint32_t address);

#endif
