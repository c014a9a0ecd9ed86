/* The interface "seats": the masters that the cluster has, and which of them shall vote.
 * The extension `masters` offers it. The replicated log moves its members and its quorum
 * towards these values, and the status leaves out masters that were removed. The values
 * are wishes, like --quorum, so the safety of the log does not depend on them.
 *
 * The values change only between two callbacks of the loop. Loop thread only. */
#ifndef PLUG_SEATS_H
#define PLUG_SEATS_H

#include <string.h>

#include <muster/host.h>

#define PLUG_SEATS_INTERFACE "seats"

enum { PLUG_SEATS_MAX = 16 };

struct plug_seats {
    uint32_t quorum;
    uint32_t count;  /* 0: the cluster has no list of its masters */
    uint32_t voters; /* how many of them shall vote */
    struct {
        char address[64]; /* as master_address() of struct mu_host */
        bool votes;
        const char *client_address; /* see join/roster.h; NULL: none */
    } v[PLUG_SEATS_MAX];
};

struct plug_seats_calls {
    uint32_t struct_size;
    /* The result is valid until the plugins are destroyed. */
    const struct plug_seats *(*get)(void *instance);
};

/* Return NULL if the cluster has no list of its masters. */
static inline const struct plug_seats *plug_seats_find(const struct mu_host *host)
{
    void *instance = NULL;
    const struct plug_seats_calls *calls =
        host->find_interface != NULL
            ? host->find_interface(host, PLUG_SEATS_INTERFACE, &instance)
            : NULL;
    const struct plug_seats *seats = calls != NULL ? calls->get(instance) : NULL;
    return seats != NULL && seats->count > 0 ? seats : NULL;
}

/* NULL: clients use the master's own address. The later row of a replaced host counts. */
static inline const char *plug_seats_client_address(const struct plug_seats *s,
                                                    const char *address)
{
    for (uint32_t i = s != NULL && address != NULL ? s->count : 0; i-- > 0;) {
        if (strcmp(s->v[i].address, address) == 0) {
            return s->v[i].client_address;
        }
    }
    return NULL;
}

/* Without a list, every master may vote. */
static inline bool plug_seats_may_vote(const struct plug_seats *s, const char *address)
{
    for (uint32_t i = 0; s != NULL && i < s->count; i++) {
        if (s->v[i].votes && strcmp(s->v[i].address, address) == 0) {
            return true;
        }
    }
    return s == NULL;
}

#endif
