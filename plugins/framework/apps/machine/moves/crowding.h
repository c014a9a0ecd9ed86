/* Finds the apps whose instances all share one host, for the advice of the status. An app
 * counts only if it is steady, another host could take an instance, and a command can
 * bring the instance there with its data. It changes nothing. */
#ifndef MU_APPS_MACHINE_MOVES_CROWDING_H
#define MU_APPS_MACHINE_MOVES_CROWDING_H

#include <muster/app.h>

struct scheduler;

enum crowding_remedy {
    CROWDING_STAYS,
    CROWDING_REBALANCE,
    CROWDING_RESTART,
    CROWDING_MOVE_VOLUME
};

struct crowded_app { /* valid during the callback */
    const struct mu_app *def;
    const char *host, *other_host;
    enum crowding_remedy remedy; /* never CROWDING_STAYS */
};
typedef void (*crowded_cb)(void *arg, const struct crowded_app *app);

void crowding_each(const struct scheduler *s, crowded_cb cb, void *arg);

#endif
