/* See scheduler_id.h. */
#include "master/scheduler_id.h"

#include <stdio.h>
#include <string.h>

static void on_scheduler(void *arg, const void *row)
{
    const struct mu_scheduler_row *s = row;
    struct mst_scheduler_id *out = arg;
    (void)snprintf(out->s, sizeof(out->s), "%s",
                   s->framework_id != NULL ? s->framework_id : "");
}

static void on_framework(void *arg, const void *row)
{
    bool *has_former = arg;
    *has_former = *has_former || ((const struct mu_framework_row *)row)->is_former;
}

void mst_scheduler_id_read(const struct plug_viewer *v, struct mst_scheduler_id *out)
{
    *out = (struct mst_scheduler_id){0};
    (void)plug_view(v, MU_Q_FRAMEWORKS, NULL, on_framework, &out->has_formers);
    (void)plug_view(v, MU_Q_SCHEDULER, NULL, on_scheduler, out);
}

bool mst_scheduler_has(const struct plug_viewer *v,
                       const struct mst_scheduler_id *id,
                       const char *framework_id)
{
    bool has = strcmp(framework_id, id->s) == 0;
    if (!has && id->has_formers) {
        (void)plug_view(v, MU_Q_FRAMEWORKS, framework_id, on_framework, &has);
    }
    return has;
}
