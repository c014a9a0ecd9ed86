/* The directories of persistent volumes on the agents. They behave as
 * core/agent/driver/disk/volumes.h promises: if the agent repeats a DESTROY after a
 * crash, a new volume with the same id is not removed. */
#include "sim.h"

#include <errno.h>
#include <string.h>

#include "domain/reservation.h"

static void on_done(struct sim *s, struct event *e)
{
    if (sim_agent_runs(s, e)) {
        struct mu_uuid operation = {{0}};
        (void)snprintf(operation.s, sizeof(operation.s), "%s", mu_buf_str(&e->bytes));
        struct agent_event ev = {.type = AGENT_EV_VOLUMES,
                                 .operation = &operation,
                                 .status = e->status,
                                 .text = e->status < 0 ? "the disk is broken" : ""};
        sim_agent_step(s, e->agent, &ev);
    }
}

static void make(struct sim *s, struct agent_node *n, const char *id, const char *from)
{
    if (mu_omap_get(&n->volumes, id) == NULL) {
        struct sim_volume *v =
            from != NULL ? mu_omap_remove(&n->kept, from) : MU_NEW(struct sim_volume);
        if (v == NULL) {
            sim_fail(s, "volume %s should get the data of %s, which is not kept", id,
                     from);
            return;
        }
        *v = (struct sim_volume){.has_data = v->has_data};
        mu_omap_put(&n->volumes, id, v);
        sim_note(s, "agent %zu has a new volume: %s", (size_t)(n - s->agents), id);
    }
}

static void destroy(struct sim *s, struct agent_node *n, const char *id, bool keeps)
{
    struct sim_volume *v = mu_omap_remove(&n->volumes, id);
    if (v != NULL) {
        sim_note(s, "agent %zu destroys a volume: %s", (size_t)(n - s->agents), id);
        sim_check_destroyed(s, id, v, keeps);
        free(keeps && v->has_data ? mu_omap_put(&n->kept, id, v) : v);
    }
}

static void note_failed_destroy(struct agent_node *n, const struct mu_operation *o)
{
    for (size_t k = 0; k < o->resources.count; k++) {
        struct resource_details d = {0};
        if (resource_details_parse(o->resources.v[k].role, &d, NULL) == 0 &&
            d.volume_id != NULL) {
            struct sim_volume *v = mu_omap_get(&n->volumes, d.volume_id);
            if (v != NULL) {
                v->open_destroy = o->uuid;
            }
        }
        resource_details_release(&d);
    }
}

void sim_disk_apply(struct sim *s, size_t i, const struct mu_operation *o)
{
    struct agent_node *n = &s->agents[i];
    bool makes = o->type == MU_OPERATION_CREATE;
    bool was_done = mu_omap_get(&n->destroyed, o->uuid.s) != NULL;
    int status = sim_chance(s, makes ? s->faults.prepare_fails : s->faults.destroy_fails)
                     ? -EIO
                     : 0;
    for (size_t k = 0; status == 0 && !was_done && k < o->resources.count; k++) {
        struct resource_details d = {0};
        if (resource_details_parse(o->resources.v[k].role, &d, NULL) == 0 &&
            d.volume_id != NULL) {
            if (makes) {
                make(s, n, d.volume_id, mu_pairs_get(&o->restore, d.container_path));
            } else {
                destroy(s, n, d.volume_id, o->keep_for != NULL);
            }
        }
        resource_details_release(&d);
    }
    if (status == 0 && !makes) {
        mu_omap_put(&n->destroyed, o->uuid.s, s);
    } else if (!makes) {
        note_failed_destroy(n, o);
    }
    struct event *e = sim_agent_later(s, i, sim_rand(s, 1, 100), "volumes", on_done);
    e->status = status;
    mu_buf_init(&e->bytes, sizeof(o->uuid.s) + 1);
    (void)mu_buf_puts(&e->bytes, o->uuid.s);
}

bool sim_disk_has(const struct sim *s, size_t i, const struct mu_resources *r)
{
    bool has = true;
    for (size_t k = 0; k < r->count; k++) {
        struct resource_details d = {0};
        if (resource_details_parse(r->v[k].role, &d, NULL) == 0 && d.volume_id != NULL) {
            has = has && mu_omap_get(&s->agents[i].volumes, d.volume_id) != NULL;
        }
        resource_details_release(&d);
    }
    return has;
}

bool sim_disk_claim(struct sim *s,
                    const char *app_id,
                    const char *home,
                    struct mu_strings *ids)
{
    for (size_t i = 0; i < s->agent_count && ids->count == 0; i++) {
        const char *instance = NULL; /* the end of its volumes' ids: APP#PATH#HOME */
        mu_omap_foreach (e, &s->agents[i].kept) {
            struct sim_volume *v = e->value;
            const char *path = strchr(e->key, '#') + 1, *end = strrchr(e->key, '#');
            if (v->is_claimed || s->agents[i].a == NULL ||
                (instance != NULL && strcmp(instance, end) != 0)) {
                continue;
            }
            if (instance == NULL) {
                mu_auto_free char *host = mu_xasprintf("agent%zu", i);
                struct mu_agent_id agent = sim_agent_id(s, i);
                mu_strings_add(ids, app_id);
                mu_strings_add(ids, agent.s);
                mu_strings_add(ids, host);
                mu_strings_add(ids, home);
            }
            instance = end;
            v->is_claimed = true;
            mu_auto_free char *own = mu_xstrndup(path, (size_t)(end - path));
            mu_strings_add(ids, own);
            mu_strings_add(ids, e->key);
            mu_strings_add(ids, "");
        }
    }
    return ids->count > 0;
}

void sim_disk_forget(struct sim *s, size_t i, const struct mu_uuid *operation)
{
    (void)mu_omap_remove(&s->agents[i].destroyed, operation->s);
    mu_omap_foreach (e, &s->agents[i].volumes) {
        struct sim_volume *v = e->value;
        if (strcmp(v->open_destroy.s, operation->s) == 0) {
            v->open_destroy = (struct mu_uuid){0};
        }
    }
}

void sim_disk_release(struct agent_node *n)
{
    mu_omap_foreach (e, &n->volumes) {
        free(e->value);
    }
    mu_omap_release(&n->volumes);
    mu_omap_foreach (e, &n->kept) {
        free(e->value);
    }
    mu_omap_release(&n->kept);
    mu_omap_release(&n->destroyed);
}
