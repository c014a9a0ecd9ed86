/* See deployment_part.h. */
#include "common/deployment_part.h"

#include <stdlib.h>
#include <string.h>

#include "common/alloc.h"

/* Return true if the text begins with the name of an app that is not in the part. The
 * core begins such a text with the app that the deployment waits for, as in "/shop/web: 1
 * of 2 running". */
static bool names_other(const struct plug_deployment_part *p, const char *text)
{
    size_t len = text != NULL && text[0] == '/' ? strcspn(text, ": ") : 0;
    for (size_t i = 0; i < p->row.affected_count; i++) {
        if (strlen(p->affected[i]) == len && strncmp(p->affected[i], text, len) == 0) {
            return false;
        }
    }
    return len > 0;
}

bool plug_deployment_part(const struct mu_deployment_row *d,
                          bool (*is_wanted)(void *arg, const char *app_id),
                          void *arg,
                          struct plug_deployment_part *out)
{
    size_t actions = 0;
    for (size_t i = 0; i < d->step_count; i++) {
        actions += d->steps[i].count;
    }
    *out = (struct plug_deployment_part){
        .row = *d,
        .affected = plug_alloc_array(d->affected_count, sizeof(*out->affected)),
        .steps = plug_alloc_array(d->step_count, sizeof(*out->steps)),
        .actions = plug_alloc_array(actions, sizeof(*out->actions)),
    };
    out->row.affected = out->affected;
    out->row.steps = out->steps;
    out->row.affected_count = 0;
    for (size_t i = 0; i < d->affected_count; i++) {
        if (is_wanted(arg, d->affected[i])) {
            out->affected[out->row.affected_count++] = d->affected[i];
        }
    }
    struct mu_deployment_action *at = out->actions;
    for (size_t i = 0; i < d->step_count; i++) {
        out->steps[i].actions = at;
        for (size_t k = 0; k < d->steps[i].count; k++) {
            if (is_wanted(arg, d->steps[i].actions[k].app_id)) {
                *at++ = d->steps[i].actions[k];
            }
        }
        out->steps[i].count = (size_t)(at - out->steps[i].actions);
    }
    if (names_other(out, d->waiting_for)) {
        out->row.waiting_for = "other apps of this deployment";
    }
    return out->row.affected_count > 0;
}

void plug_deployment_part_release(struct plug_deployment_part *p)
{
    free(p->affected);
    free(p->steps);
    free(p->actions);
}
