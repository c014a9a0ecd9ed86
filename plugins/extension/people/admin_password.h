/* Changes the password of `admin` on all masters. README.md has the design.
 *
 * That password must work without a leader and without the state store, so it stays in
 * each master's credentials.json. Loop thread. */
#ifndef PEOPLE_ADMIN_PASSWORD_H
#define PEOPLE_ADMIN_PASSWORD_H

#include "driver.h"

#define PPL_ASK_ADMIN_PASSWORD "admin-password"

void ppl_admin_start(struct people *p);
/* Send a changed password to masters that have appeared. Call this regularly. */
void ppl_admin_tick(struct people *p);
/* Is this the `admin` of `muster init`? */
bool ppl_is_file_admin(const struct people *p, const char *principal);
/* The caller has checked the lengths, and limits guesses. */
void ppl_admin_change(struct ppl_call *c);
/* Handle another master's request. Without a serial, it only asks for support. */
void ppl_admin_receive(struct ppl_call *c);

#endif
