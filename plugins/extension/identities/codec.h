/* The record of a credential, the policy of the cluster, and their text: one line of
 * JSON each. The file, the store and the other masters all get the same lines. The
 * functions are pure. */
#ifndef IDENTITIES_CODEC_H
#define IDENTITIES_CODEC_H

#include <muster/error.h>

#include "base/vec.h"
#include "interfaces/identities.h"

enum { IDN_ID_DIGITS = 16, IDN_HASH_DIGITS = 64, IDN_PLACES_MAX = 64 };

struct idn_hash {
    char s[IDN_HASH_DIGITS + 1];
};

/* An agent that belongs to a credential. A host may run several, or get a new id. */
struct idn_place {
    char *agent_id, *hostname;
    uint32_t port;
    bool is_proven; /* the agent signs in with the credential */
};

struct idn_record {
    char id[IDN_ID_DIGITS + 1];
    char *name;           /* of the join token, or of the host when it changed over */
    struct idn_hash hash; /* of the secret */
    struct idn_hash next; /* of a secret that the host is changing to, or empty */
    MU_VEC(struct idn_place) places; /* the newest last */
    bool is_bound;                   /* it has, or has had, a place */
    bool is_of_master;               /* its host has had the keys of a master */
    bool is_revoked;                 /* for good */
    int64_t stamp;                   /* the copy with the higher one wins */

    /* The book sets the rest. */
    char principal[sizeof(PLUG_PRINCIPAL_HOST) + IDN_ID_DIGITS];
    char *line;
    uint64_t serial;
};

/* The numbers of both enums are stored. */
enum idn_masters {
    IDN_MASTERS_UNKNOWN,
    IDN_MASTERS_ABLE, /* a leader has seen that all masters run this plugin */
};
enum idn_shared {
    IDN_SHARED_GIVEN,  /* hosts may know the shared credential */
    IDN_SHARED_UNUSED, /* it has never left the masters */
    IDN_SHARED_ENDED,
};

struct idn_fact {
    int value;
    int64_t stamp;
};

struct idn_policy {
    struct idn_fact masters, shared;
};

void idn_place_release(struct idn_place *p);
void idn_record_destroy(struct idn_record *r);
/* The caller frees the results. The decoders return NULL or false for any other line. */
char *idn_record_encode(const struct idn_record *r);
struct idn_record *idn_record_decode(const char *line, size_t len);
char *idn_policy_encode(const struct idn_policy *p);
bool idn_policy_decode(const char *line, size_t len, struct idn_policy *out);

#endif
