/* Handlers of the routes for users and tokens. They run in a turn on the leader. routes.c
 * has checked who calls, and the names and types of the body's members. Loop thread. */
#ifndef PEOPLE_MANAGE_H
#define PEOPLE_MANAGE_H

#include "driver.h"
#include "interfaces/supplies.h"

bool ppl_may_manage_users(const struct people *p, const char *principal);
bool ppl_may_make_tokens(const struct people *p, const char *principal);
/* Tell of the limits of users and tokens, if they are near. */
void ppl_tell_of_limits(const struct people *p, const struct mu_problem_reader *reader);

void ppl_show_me(struct ppl_call *c);
void ppl_list_users(struct ppl_call *c);
void ppl_add_user(struct ppl_call *c);
void ppl_change_user(struct ppl_call *c);
void ppl_remove_user(struct ppl_call *c);
void ppl_list_tokens(struct ppl_call *c);
void ppl_create_token(struct ppl_call *c);
void ppl_revoke_token(struct ppl_call *c);
void ppl_resume(struct ppl_call *c);

#endif
