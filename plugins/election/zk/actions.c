/* See actions.h. */
#include "actions.h"

#include <stdio.h>
#include <stdlib.h>

#define RETRY_MAX_MS 60000u

struct zke_action *zke_act(struct zke_machine *m, int type, const char *name)
{
    if (m->count == ZKE_ACTIONS_MAX) {
        /* A bug: one step emits only a few actions, plus at most ZKE_LOOKS_MAX actions of
         * the type ZKE_DO_LOOK. */
        abort();
    }
    struct zke_action *a = &m->actions[m->count++];
    *a = (struct zke_action){.type = type};
    (void)snprintf(a->name, sizeof(a->name), "%s", name != NULL ? name : "");
    return a;
}

void zke_note(struct zke_machine *m,
              int level,
              const char *text,
              const char *znode,
              const char *error)
{
    struct zke_action *a = zke_act(m, ZKE_TELL_LOG, znode);
    a->level = level;
    a->text = text;
    a->error = error;
}

uint64_t zke_next_retry_ms(uint64_t *delay_ms)
{
    uint64_t delay = *delay_ms;
    *delay_ms = delay * 2 > RETRY_MAX_MS ? RETRY_MAX_MS : delay * 2;
    return delay;
}
