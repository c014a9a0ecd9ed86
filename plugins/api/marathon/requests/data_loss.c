/* See data_loss.h. */
#include "requests/data_loss.h"

#include <stdlib.h>
#include <string.h>

#include "common/alloc.h"
#include "common/retention.h"

/* Proxies limit the size of all headers together. */
#define NAMED_MAX 5u

struct search {
    const struct plug_viewer *v;
    const char *deployment_id; /* that is undone */
    struct mu_strings deleted; /* ids of apps, sorted */
    struct mu_strings *out;
    size_t count; /* of instances whose data is at risk */
};

static int compare(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

/* Undoing a deployment deletes the apps that it has created. */
static void on_deployment(void *arg, const void *row)
{
    struct search *s = arg;
    const struct mu_deployment_row *d = row;
    if (strcmp(d->id, s->deployment_id) != 0) {
        return;
    }
    for (size_t i = 0; i < d->step_count; i++) {
        for (size_t k = 0; k < d->steps[i].count; k++) {
            if (d->steps[i].actions[k].kind == MU_ACTION_START) {
                mu_strings_add(&s->deleted, d->steps[i].actions[k].app_id);
            }
        }
    }
}

static void on_home(void *arg, const void *row)
{
    struct search *s = arg;
    const struct mu_home_row *h = row;
    struct plug_retention r;
    if (h->volume_count == 0 || bsearch(&h->app_id, s->deleted.v, s->deleted.count,
                                        sizeof(*s->deleted.v), compare) == NULL) {
        return;
    }
    plug_retention_of(s->v->core, h->agent_id, h->host, &r);
    if (r.ms > 0 || ++s->count > NAMED_MAX) {
        return;
    }
    char *text = r.is_known ? plug_format("The data of %.100s is destroyed for good. %s",
                                          h->app_id, r.why_not)
                            : plug_format("%.255s is not connected, so it is not known "
                                          "whether it keeps the data of %.100s.",
                                          h->host, h->app_id);
    mu_strings_add(s->out, text);
    free(text);
}

void mrt_data_loss(const struct plug_viewer *v,
                   const struct mu_command_request *cmd,
                   struct mu_strings *out)
{
    struct search s = {.v = v, .out = out};
    if (cmd->type == MU_CMD_DEPLOYMENT_STOP && !cmd->force) {
        s.deployment_id = cmd->ids[0];
        (void)plug_view(v, MU_Q_DEPLOYMENTS, NULL, on_deployment, &s);
    } else if ((cmd->type == MU_CMD_APP_DELETE || cmd->type == MU_CMD_APPS_PUT) &&
               !cmd->dry_run) {
        for (size_t i = 0; i < cmd->id_count; i++) {
            mu_strings_add(&s.deleted, cmd->ids[i]);
        }
    }
    if (s.deleted.count > 0) {
        qsort(s.deleted.v, s.deleted.count, sizeof(*s.deleted.v), compare);
        /* If this query fails, so does the command. */
        (void)plug_view(v, MU_Q_HOMES, NULL, on_home, &s);
    }
    if (s.count > NAMED_MAX) {
        char *text =
            plug_format("Instances with data that may not be kept: %zu in all.", s.count);
        mu_strings_add(out, text);
        free(text);
    }
    mu_strings_release(&s.deleted);
}
