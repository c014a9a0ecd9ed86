/* The ways in which a user gets a token: a password, another plugin's word, or the code
 * of `muster login`. A user gets a password through an invitation. Loop thread. */
#ifndef PEOPLE_SIGN_IN_H
#define PEOPLE_SIGN_IN_H

#include "driver.h"

/* As in authenticator.h, on the leader. */
void ppl_sign_in(struct people *p,
                 const char *name,
                 const char *password,
                 mu_session_cb cb,
                 void *arg);
void ppl_sign_out(struct people *p, const char *token, mu_session_cb cb, void *arg);
void ppl_start_session(void *instance, const char *name, mu_session_cb cb, void *arg);

/* End the password and the sessions in a new record of a user, and return the link. */
json_t *ppl_invite(struct people *p, json_t *user);

/* Handlers of routes. They run in a turn. */
void ppl_welcome(struct ppl_call *c);
void ppl_login(struct ppl_call *c);
void ppl_approve(struct ppl_call *c);

#endif
