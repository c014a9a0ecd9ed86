/* Questions to other masters, which they answer at PPL_PEER_PATH.
 *
 * Only the leader has the book. A standby asks it about each token, and believes the
 * answer for half a second. Such a token is a *guest*. Loop thread. */
#ifndef PEOPLE_PEERS_H
#define PEOPLE_PEERS_H

#include "driver.h"

#define PPL_PEER_PATH "/muster/people/peer"

/* Takes the question. cb runs once, perhaps inside the call. MU_E_UNSUPPORTED: the leader
 * cannot have users. */
void ppl_ask_leader(struct people *p, json_t *question, mu_session_cb cb, void *arg);
/* Call cb with c if all masters that run know users and tokens. Otherwise, refuse c. */
void ppl_check_masters(struct ppl_call *c, mu_cb cb);

/* The calls of struct mu_authenticator_calls, for a master that does not lead. */
int ppl_guest_identify(struct people *p,
                       const char *token,
                       struct mu_identity *out,
                       struct mu_error *err);
void ppl_guest_learn(void *instance, const char *token, mu_cb cb, void *arg);
bool ppl_guest_is_valid(struct people *p, uint64_t ticket);
struct ppl_grant ppl_guest_grant(const struct people *p, const char *principal);
/* The leader's side: describe a token. The caller frees the text. */
int ppl_vouch(struct people *p, const char *token, char **out_text);

/* Ask again about the guests that have open requests, and forget the others. */
void ppl_guests_settle(void *arg);
void ppl_peers_stop(struct people *p);

#endif
