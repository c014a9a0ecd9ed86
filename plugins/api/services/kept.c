/* See kept.h. */
#include "kept.h"

#include "apps.h"
#include "apps/app_of_task.h"
#include "doors.h"
#include "instances.h"
#include "kit/alloc.h"
#include "services/reach.h"

/* ---- instances ---- */

bool svl_kept_instance(struct svl_catalog *c, const struct svc_instance *i)
{
    struct plug_app_id id;
    if (i->task_id == NULL || !plug_app_of_task(i->task_id, &id) ||
        strcmp(id.s, i->service) != 0) {
        return false;
    }
    struct svl_app *a = svl_apps_meet(c, id.s);
    bool is_orphan = !svl_apps_has_record(c, a, i->task_id);
    if (is_orphan && mu_map_get(&a->away, i->id) == NULL) {
        struct mu_map *of_agent = mu_map_get(&c->away, i->agent_id);
        if (of_agent == NULL) {
            of_agent = PLUG_NEW(struct mu_map);
            (void)mu_map_add(&c->away, i->agent_id, of_agent);
        }
        if (mu_map_get(of_agent, i->id) == NULL) {
            struct svc_instance *own = svl_instance_bare(i);
            (void)mu_map_add(of_agent, i->id, own);
            (void)mu_map_add(&a->away, i->id, own);
        }
        if (a->shuns_orphans) {
            svl_instance_shun(c, i);
        }
    }
    if (a->is_deleted) {
        svl_apps_unsettle(c, a); /* it may have been made only for the question */
    }
    svl_apps_settle(c);
    return is_orphan;
}

static void forget_agent(struct svl_catalog *c, struct mu_map *of_agent)
{
    mu_map_foreach (e, of_agent) {
        struct svc_instance *i = e->value;
        struct svl_app *a = mu_map_get(&c->apps, i->service);
        (void)mu_map_remove(&a->away, i->id);
        if (mu_map_get(&c->tasks, i->id) == NULL) {
            svc_table_remove_instance(&c->table, i->id);
        }
        if (a->is_deleted) {
            svl_apps_unsettle(c, a);
        }
        svc_instance_destroy(i);
    }
    mu_map_release(of_agent);
    free(of_agent);
}

void svl_kept_settle_agent(struct svl_catalog *c, const char *agent_id)
{
    struct mu_map *of_agent = mu_map_remove(&c->away, agent_id);
    if (of_agent != NULL) {
        forget_agent(c, of_agent);
        svl_apps_settle(c);
    }
}

void svl_kept_release(struct svl_catalog *c)
{
    mu_map_foreach (e, &c->away) {
        forget_agent(c, e->value);
    }
    mu_map_release(&c->away);
}

/* ---- services ---- */

/* The decoder accepts more than a definition can ask for. */
static bool is_possible(const struct svc_service *s)
{
    struct svc_service *plain = svl_service_of(&(struct mu_app){.id = s->id}, NULL);
    bool is =
        s->name == NULL || (plain->name != NULL && strcmp(plain->name, s->name) == 0);
    svc_service_destroy(plain);
    is = is && (s->member == NULL || (svc_member_id_len(s->member) == strlen(s->id) &&
                                      strncmp(s->member, s->id, strlen(s->id)) == 0));
    size_t doors = 0, segments = 0;
    for (size_t i = 0; i < s->port_count; i++) {
        for (size_t k = 0; k < s->ports[i].door_count; k++, doors++) {
            const struct svc_door *d = &s->ports[i].doors[k];
            is = is && (d->kind != SVC_ROUTE || d->host != NULL);
            for (const char *at = d->path; at != NULL; at = strchr(at + 1, '/')) {
                segments++; /* each becomes a claim */
            }
        }
    }
    return is && s->port_count <= SVL_PORTS_MAX && doors <= SVL_DOORS_MAX &&
           segments <= (size_t)SVL_DOORS_MAX * 8;
}

void svl_kept_service(struct svl_catalog *c, const struct svc_service *s)
{
    struct svl_app *a = mu_map_get(&c->apps, s->id);
    if (a == NULL || a->def != NULL || a->kept != NULL || a->shuns_orphans ||
        !is_possible(s)) {
        return;
    }
    c->host->log(c->host, MU_WARN, "keeping the service of an app that is not defined",
                 "app=%s", a->id);
    a->kept = svc_service_clone(s);
    /* The scheduler stops a task of a deleted app as soon as its agent is back. */
    a->is_confirmed = false;
    for (const struct svl_task *t = a->tasks; t != NULL; t = t->next) {
        a->is_confirmed = a->is_confirmed || t->fitness != MU_DOOMED;
    }
    a->has_new_ports = a->has_new_ports || s->member != NULL; /* see svl_vips_exclude() */
    a->has_new_ports = a->has_new_ports || svc_has_role_check(s);
    a->kept_ms = c->host->wall_ms(c->host);
    free(mu_steal(&a->kept->address)); /* each host chooses its own */
    svl_apps_unsettle(c, a);
    svl_apps_settle(c);
}
