/* The descriptor, and the facts that masters.c and record.c need. See README.md. */
#include <stdio.h>
#include <string.h>

#include <muster/kind/extension.h>

#include "interfaces/app_registry.h"
#include "kit/alloc.h"
#include "masters.h"
#include "record.h"

struct state_check {
    const struct mu_host *host;
    const struct mu_core *core;
    struct sharing *sharing; /* NULL: this master has no frameworks */
    struct stc_record record;
};

/* ---- the masters ---- */

/* In the form of host->master_address(). */
static void format_address(const struct mu_member *m, char out[SHARING_ADDRESS_MAX])
{
    const char *host = m->ip != NULL && m->ip[0] != '\0' ? m->ip : m->hostname;
    host = host != NULL ? host : "";
    (void)snprintf(out, SHARING_ADDRESS_MAX,
                   strchr(host, ':') != NULL ? "[%.255s]:%u" : "%.255s:%u", host,
                   (unsigned)m->port);
}

static void on_master(void *arg, const void *data)
{
    const struct mu_master_row *row = data;
    struct sharing_view *view = arg;
    view->is_leading = row->leading;
    view->has_loaded = row->leading && row->recovered;
    if (!row->leading && row->leader != NULL && row->leader->id != NULL) {
        format_address(row->leader, view->leader_address);
        (void)snprintf(view->leader_id, sizeof(view->leader_id), "%s", row->leader->id);
    }
}

static void on_scheduler(void *arg, const void *data)
{
    const struct mu_scheduler_row *row = data;
    struct sharing_view *view = arg;
    view->has_loaded = view->has_loaded && row->recovered;
}

static void on_member(void *arg, const void *data)
{
    const struct mu_member_row *row = data;
    struct sharing_view *view = arg;
    if (row->state == MU_MEMBER_STANDS_BY) {
        format_address(row->member, view->standby_address);
    }
}

static void on_look(void *arg, struct sharing_view *out)
{
    const struct state_check *c = arg;
    const char *self = c->host->master_address(c->host);
    /* A query that fails leaves the view as it is. */
    (void)c->core->query(c->core, MU_Q_MASTER, NULL, on_master, out);
    if (out->is_leading) {
        (void)c->core->query(c->core, MU_Q_SCHEDULER, NULL, on_scheduler, out);
        (void)c->core->query(c->core, MU_Q_MASTERS, NULL, on_member, out);
    }
    /* After a crash, the election may still name this master's earlier process. */
    if (strcmp(out->leader_address, self) == 0) {
        out->leader_address[0] = out->leader_id[0] = '\0';
    }
    if (strcmp(out->standby_address, self) == 0) {
        out->standby_address[0] = '\0';
    }
}

static void on_in_use(void *arg)
{
    struct state_check *c = arg;
    struct sharing_view view = {0};
    if (c->record.former != NULL || c->record.notice != NULL) {
        on_look(c, &view);
        stc_record_confirm(&c->record, view.has_loaded);
    }
}

static void on_split(void *arg)
{
    stc_record_split(&((struct state_check *)arg)->record);
}

static const char *on_former(void *arg)
{
    return stc_record_former(&((struct state_check *)arg)->record);
}

static bool on_misses(void *arg, const char *address, const char *former)
{
    return stc_record_misses(&((struct state_check *)arg)->record, address, former);
}

/* ---- interfaces ---- */

static void tell_problems(void *instance, const struct mu_problem_reader *reader)
{
    const struct state_check *c = instance;
    sharing_tell(c->sharing, reader);
    if (c->record.notice != NULL) {
        const struct mu_finding finding = {.key = "registry/changed",
                                           .text = c->record.notice,
                                           .command = "muster status"};
        reader->tell(reader->arg, &finding, NULL);
    }
}

static const char *find_former_state(void *instance)
{
    return stc_record_find(&((struct state_check *)instance)->record);
}

/* ---- life ---- */

static int check_create(const struct mu_host *host,
                        const struct mu_flags *values,
                        void **out_instance,
                        struct mu_error *err)
{
    struct state_check *c = PLUG_NEW(struct state_check);
    (void)values;
    (void)err;
    c->host = host;
    *out_instance = c;
    return 0;
}

static void check_attach(void *instance, uint32_t roles, const struct mu_core *core)
{
    (void)roles;
    ((struct state_check *)instance)->core = core;
}

static int check_start(void *instance, struct mu_error *err)
{
    struct state_check *c = instance;
    struct sharing_config cfg = {
        .host = c->host,
        .flag =
            mu_core_flag(c->core, "app_registry").is_set ? "app_registry" : "registry",
        .look = on_look,
        .in_use = on_in_use,
        .split = on_split,
        .former = on_former,
        .misses = on_misses,
        .arg = c,
    };
    cfg.registry =
        c->host->find_interface(c->host, PLUG_APP_REGISTRY_INTERFACE, &cfg.instance);
    c->record =
        (struct stc_record){.host = c->host, .core = c->core, .registry = cfg.registry};
    stc_record_open(&c->record);
    return sharing_open(&cfg, &c->sharing, err);
}

static void check_stop(void *instance, mu_cb stopped_cb, void *arg)
{
    const struct state_check *c = instance;
    if (c->sharing != NULL) {
        sharing_stop(c->sharing, stopped_cb, arg);
    } else {
        (void)c->host->timer_start(c->host, 0, stopped_cb, arg);
    }
}

static void check_destroy(void *instance)
{
    struct state_check *c = instance;
    sharing_destroy(c->sharing);
    stc_record_release(&c->record);
    free(c);
}

static const struct mu_problem_calls problem_calls = {sizeof(problem_calls), NULL,
                                                      tell_problems};
static const struct plug_former_state_calls former_calls = {sizeof(former_calls),
                                                            find_former_state};
static const struct mu_interface check_offers[] = {
    {MU_PROBLEMS_INTERFACE, &problem_calls},
    {PLUG_FORMER_STATE_INTERFACE, &former_calls},
    {0}};
static const struct mu_api_ops check_ops = {.struct_size = sizeof(check_ops),
                                            .attach = check_attach};
static const struct mu_need check_needs[] = {{PLUG_APP_REGISTRY_INTERFACE, 0}, {0}};

MU_PLUGIN_DEFINE(extension_state_check) = {
    MU_PLUGIN_HEAD,
    .kind = MU_KIND_EXTENSION,
    .name = "state_check",
    .version = MU_PLUGIN_VERSION,
    .summary = "warns if a failover or a changed --registry would lose the apps",
    .ops = &check_ops,
    .create = check_create,
    .start = check_start,
    .stop = check_stop,
    .destroy = check_destroy,
    .interfaces = check_offers,
    .roles = MU_ROLE_MASTER,
    .needs = check_needs,
};
