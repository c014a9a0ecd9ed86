/* The command that creates and changes apps. */
#ifndef MU_APPS_MACHINE_COMMANDS_PUT_APPS_H
#define MU_APPS_MACHINE_COMMANDS_PUT_APPS_H

#include <muster/app.h>

struct outcome;
struct proposal;
struct scheduler;

/* Add the given apps to p, or fill o with the reason why one of them is refused. */
void put_apps(struct scheduler *s, struct proposal *p, struct outcome *o);
/* Is app the same as old, except for its timestamps? old may be NULL. */
bool put_apps_changes_nothing(const struct mu_app *old, const struct mu_app *app);
/* Fill o with why the app, which has `everyHost`, is not scaled. Returns the status. */
int put_apps_refuse_scaling(const char *id, struct outcome *o);

#endif
