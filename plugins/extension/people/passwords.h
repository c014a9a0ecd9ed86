/* A user changes the own password. That needs the old one, so that a stolen session is
 * not enough. It ends the user's sessions, but not the tokens of pipelines. Loop thread.
 */
#ifndef PEOPLE_PASSWORDS_H
#define PEOPLE_PASSWORDS_H

#include "driver.h"

/* The handler of the route. It runs in a turn. */
void ppl_change_password(struct ppl_call *c);
void ppl_guesses_release(struct people *p);

#endif
