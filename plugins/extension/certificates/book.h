/* Decides when a name is checked and ordered. Pure: the caller sets the time.
 *
 * An order starts only after its attempt is stored. The attempt counts as a failure
 * until its outcome is stored. So no crash hides an order from the hourly limits. All
 * times are of the wall clock, because other leaders read them. */
#ifndef CERTIFICATES_BOOK_H
#define CERTIFICATES_BOOK_H

#include <jansson.h>

#include "base/map.h"
#include "base/vec.h"
#include "kit/alloc.h"
#include "shapes.h"

enum { CRT_NAMES_MAX = 500, CRT_GATEWAYS_PATIENCE_MS = 30 * 1000 };

/* CRT_ASKING: the leader asks the CA when to renew the certificate. */
enum crt_phase {
    CRT_IDLE,
    CRT_ASKING,
    CRT_CHECKING,
    CRT_CHECKED,
    CRT_STORING,
    CRT_ORDERING
};
enum crt_outcome { CRT_UNKNOWN = 0, CRT_REFUSED = 1, CRT_ISSUED = 2 }; /* stored */
enum crt_verdict { CRT_REACHED, CRT_UNSURE, CRT_WRONG };

struct crt_attempt {
    json_int_t at_ms, authority;
    int outcome;
};

struct crt_name {
    const char *name;

    /* Stored. `certificate` is NULL, or {name, version, from, until, source, sealed}.
     * Only `sealed` ever changes, so others may share it. */
    json_t *certificate;
    MU_VEC(struct crt_attempt) attempts; /* the oldest first */
    json_int_t due_ms, failures;
    int64_t held_ms;      /* the CA's Retry-After, or 0 */
    int is_asked;         /* by `muster certificate renew` */
    char *reason, *quote; /* of the last failure; the quote has lego's words */

    /* Set by crt_settings_apply(). */
    bool is_wanted, may_order, is_impossible;
    bool is_covered; /* an ordered wildcard serves the name, or soon will */
    const char *obstacle;
    char *zone; /* NULL: the challenge goes over HTTP */

    enum crt_phase phase;
    uint64_t version; /* the book's version at the last change */
    int64_t check_ms, checks, waits_since_ms;
    int64_t unsent_orders; /* since the last certificate */
    bool is_unsure, skips_check;

    /* The CA's renewal information and the next question, or 0. A new leader asks again.
     */
    int64_t renew_ms, ask_ms;
};

struct crt_book {
    int64_t retry_ms, per_week, now_ms;
    int64_t authority; /* a hash of the CA's URL; each CA has its own limits */
    bool is_staging;
    struct mu_map names;
    uint64_t version, stored;
};

struct crt_effects {
    /* Return NULL if the gateways answer the name's challenges, or else a text to free.
     * With `is_late`, one gateway is enough. */
    char *(*ask_gateways)(void *arg, const struct crt_name *n, bool is_late);
    /* Begin the work of the phase. At its end, call crt_advised(), crt_checked() or
     * crt_ordered(). */
    void (*begin)(void *arg, struct crt_name *n);
    void *arg;
};

struct crt_name *crt_name_add(struct crt_book *b, const char *name); /* or find it */
void crt_book_release(struct crt_book *b);
/* This takes the reference. NULL removes the certificate. */
void crt_set(struct crt_book *b, struct crt_name *n, json_t *certificate);
/* End the wait after a failure. The limits still hold. */
void crt_hurry(struct crt_book *b, struct crt_name *n);
void crt_checked(struct crt_book *b,
                 struct crt_name *n,
                 enum crt_verdict verdict,
                 const char *reason);
/* After CRT_ISSUED, call crt_set() too. */
void crt_ordered(struct crt_book *b,
                 struct crt_name *n,
                 enum crt_outcome outcome,
                 const char *reason,
                 const char *quote);
/* After crt_ordered(): the CA wants no new order before `until_ms`. */
void crt_defer(struct crt_book *b, struct crt_name *n, int64_t until_ms);
/* After crt_ordered(): the order has not reached the CA, so it counts for no limit. */
void crt_unsent(struct crt_book *b, struct crt_name *n);
/* The CA's renewal information. Each number is 0 if the CA has not given it. */
void crt_advised(struct crt_book *b,
                 struct crt_name *n,
                 int64_t renew_ms,
                 int64_t wait_ms);
void crt_step(struct crt_book *b, const struct crt_effects *effects);

bool crt_is_from(const json_t *certificate, const char *source);
/* True if the name needs no record in the store. */
bool crt_is_blank(const struct crt_name *n);
/* The wildcard that matches the name, or NULL. A wildcard matches no wildcard. */
const struct crt_name *crt_wildcard_of(const struct crt_book *b,
                                       const struct crt_name *n);
/* The name's certificate, or that of its wildcard, or NULL. */
json_t *crt_served(const struct crt_book *b, const struct crt_name *n);
/* The time at which 1/part of the lifetime is left. 0 for NULL. */
int64_t crt_left_ms(const json_t *certificate, int part);
/* NULL lets the gateways keep what they have. So the expired certificate of an old backup
 * replaces no good one. */
const char *crt_version_for_gateways(const struct crt_book *b, const json_t *certificate);
/* When the next try begins. *out_limit names the limit that holds it back, or is NULL. */
int64_t
crt_next_ms(const struct crt_book *b, const struct crt_name *n, const char **out_limit);

#endif
