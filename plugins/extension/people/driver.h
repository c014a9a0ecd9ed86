/* Connects the book to the store on the leader, and judges tokens there.
 *
 * Changes take turns: each is decided when the one before it is stored. So a decision
 * never rests on a record that may be lost. Loop thread. */
#ifndef PEOPLE_DRIVER_H
#define PEOPLE_DRIVER_H

#include "base/map.h"
#include "book.h"
#include "hashes.h"
#include "kit/master_calls.h"

#define PPL_BURIED_MS (3660 * PPL_DAY_MS)
#define PPL_WRONG_TOKEN "the token is wrong, or has been revoked"
#define PPL_IS_SUSPENDED                                                                 \
    "users and tokens are suspended, because a backup was restored. The admin of "       \
    "--credentials checks both lists, and runs 'muster token resume'"

struct ppl_waiter {
    mu_cb cb;
    void *arg;
};

/* The records behind a principal. It may do what both allow. They are borrowed. */
struct ppl_grant {
    const json_t *own;   /* NULL: it may do nothing */
    const json_t *maker; /* NULL: no further limit */
};

/* The state of admin_password.c. */
struct ppl_admin {
    char *dir;      /* NULL: --credentials is not the file of `muster init` */
    int64_t serial; /* the highest that this master has seen */
    char *informed; /* the ids of the masters that were sent the password */
    uint64_t resend_ms;
    bool is_changing, is_resending;
};

struct people {
    const struct mu_host *host;
    const struct mu_core *core;
    const struct mu_gate_calls *gate; /* NULL: not everybody must sign in */
    void *gate_instance;
    struct plug_records records;
    bool is_running; /* the records are open */
    struct plug_jobs jobs;
    struct plug_routes routes;
    struct ppl_hasher hasher;
    struct mu_timer *timer;
    bool has_open; /* a request with a token may be open */

    struct ppl_book book;
    bool is_in_turn;
    uint64_t forget_ms, tidy_ms;
    MU_VEC(struct ppl_waiter) turns;
    json_t *change; /* the one that is being stored */
    mu_registry_done_cb stored_cb;
    void *stored_arg;
    json_t *makers; /* the latest results of ppl_is_admin() for names of --credentials */
    json_t *uses;   /* times by the ids of tokens, until they are stored */
    char principal[128];
    /* A request asks may() many times. These are the rights of its principal and of the
     * maker. They point into the book, so each change and each tick empties the name. */
    char last_asker[128];
    struct ppl_rights last_rights[2];

    struct ppl_admin admin;
    json_t *approvals;     /* sign_in.c */
    struct mu_map guesses; /* passwords.c */
    struct ppl_hex code_key;
    struct mu_map guests, known; /* peers.c */
    struct plug_calls questions;
    size_t token_questions; /* so many of them are about guests */
    bool has_backlog;       /* an unknown guest waits for its question */
    json_t *able_masters;   /* an id -> true, or the time at which to ask it again */
    struct mu_timer *retry;
    struct ppl_route *route_args; /* routes.c */
};

/* A request to one of the routes. Each of the three ppl_answer functions frees it. */
struct ppl_call {
    struct people *p;
    const struct ppl_route *route;
    struct mu_http_exchange *x;
    const struct mu_http_request *req;
    json_t *body, *answer;
    json_t *user; /* the caller, when the request came */
    int status;
    char *news;
};

void ppl_on_loaded(void *arg, bool is_restored);
void ppl_on_lost(void *arg);
/* Call this several times a second. */
void ppl_tick(struct people *p);
int64_t ppl_now(const struct people *p);
/* Returns 0 if this master leads and has the book. */
int ppl_check_lead(const struct people *p, struct mu_error *err);

/* Call cb when no change is under way, perhaps at once. Only cb may call ppl_commit(). */
void ppl_take_turn(struct people *p, mu_cb cb, void *arg);
/* Takes the change. cb runs once, perhaps inside the call. */
void ppl_commit(struct people *p, json_t *change, mu_registry_done_cb cb, void *arg);
/* Complete a token's record and put it into the change. The caller frees the token. */
char *ppl_mint(struct people *p, json_t *change, json_t *record, int64_t lifetime_ms);

bool ppl_is_admin(const struct people *p, const char *principal);
/* Like ppl_state_of(), but it also asks about a maker of --credentials. */
enum ppl_token_state ppl_state(struct people *p, const json_t *token);
/* Return the record of a token in any state, or NULL. */
json_t *ppl_find(const struct people *p, const char *token);
int ppl_identify(struct people *p,
                 const char *token,
                 struct mu_identity *out,
                 struct mu_error *err);
bool ppl_is_valid(struct people *p, uint64_t ticket);
struct ppl_grant ppl_grant_of(struct people *p, const char *principal);

/* Record a change in the history and the log. */
void ppl_announce(const struct ppl_call *c, const char *news);
/* These take their JSON values, and `news`, which is a sentence for the history. */
void ppl_answer(struct ppl_call *c, int status, json_t *body);
void ppl_answer_no(struct ppl_call *c, int status, const char *fmt, ...) MU_PRINTF(3, 4);
void ppl_answer_stored(
    struct ppl_call *c, json_t *change, int status, json_t *body, char *news);

#endif
