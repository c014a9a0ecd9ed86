/* See volume_views.h. */
#include "master/driver/volume_views.h"

#include <stdlib.h>

#include "apps/home_keys.h"
#include "base/alloc.h"
#include "codec/kept_json.h"
#include "master/machine/master.h"

struct report {
    uint64_t link;
    struct kept_report kept;
};

static void forget(struct volume_views *v, const char *agent_id)
{
    struct report *r = mu_map_remove(&v->reports, agent_id);
    if (r != NULL) {
        kept_report_release(&r->kept);
        free(r);
    }
}

static bool is_link_of(const struct master *m, const char *agent_id, uint64_t link)
{
    uint32_t can = 0;
    return master_agent_link(m, agent_id, &can) == link;
}

void volume_views_take(struct volume_views *v,
                       const struct master *m,
                       uint64_t link,
                       const struct mu_msg *msg)
{
    /* An agent may report only about itself. */
    if (!is_link_of(m, msg->agent_id.s, link)) {
        return;
    }
    forget(v, msg->agent_id.s);
    struct report r = {.link = link};
    struct mu_error err;
    /* Without a readable report, the agent has no row in MU_Q_RETENTION. The API then
     * tells users that the volumes of this host are not known. */
    if (kept_report_decode(msg->data, msg->data_len, &r.kept, &err) == 0) {
        (void)mu_map_put(&v->reports, msg->agent_id.s, mu_xmemdup(&r, sizeof(r)));
    }
}

struct query {
    const struct volume_views *of;
    const struct master *m;
    const char *word; /* of PLUG_VOLUMES_WITH, or NULL */
    mu_row_cb cb;
    void *arg;
    int count;
};

static const struct kept_report *report_of(const struct query *q, const char *agent_id)
{
    const struct report *r = mu_map_get(&q->of->reports, agent_id);
    return r != NULL && is_link_of(q->m, agent_id, r->link) ? &r->kept : NULL;
}

static void show(struct query *q, const struct mu_agent_row *a, struct mu_volume_row *row)
{
    row->agent_id = a->id;
    row->host = a->hostname;
    q->cb(q->arg, row);
    q->count++;
}

static void show_volumes(void *arg, const void *data)
{
    struct query *q = arg;
    const struct mu_agent_row *a = data;
    for (size_t i = 0; a->total_detailed != NULL && i < a->total_detailed->count; i++) {
        const struct mu_resource *r = &a->total_detailed->v[i];
        struct resource_details d;
        if (plug_has_word(r->role, q->word) && reservation_is_volume(r->role) &&
            resource_details_parse(r->role, &d, NULL) == 0) {
            struct mu_volume_row row = kept_source_row(&d, r->scalar_milli);
            row.role = r->role;
            row.is_used = mu_resources_find(a->used_detailed, r->name, r->role) != NULL;
            show(q, a, &row);
            resource_details_release(&d);
        }
    }
    const struct kept_report *kept = report_of(q, a->id);
    for (size_t i = 0; kept != NULL && i < kept->count; i++) {
        struct mu_volume_row row = kept_volume_row(&kept->v[i]);
        show(q, a, &row);
    }
}

static void show_retention(void *arg, const void *data)
{
    struct query *q = arg;
    const struct mu_agent_row *a = data;
    const struct kept_report *kept = report_of(q, a->id);
    if (kept != NULL) {
        const struct mu_retention_row row = {.agent_id = a->id,
                                             .retention_ms = kept->retention_ms};
        q->cb(q->arg, &row);
        q->count++;
    }
}

int volume_views_query(struct volume_views *v,
                       const struct master *m,
                       uint32_t type,
                       const char *key,
                       mu_row_cb cb,
                       void *arg)
{
    const char *word = plug_word_of_key(key), *agent_id = word == NULL ? key : NULL;
    /* A query about all agents also drops the reports of agents that have left. */
    if (agent_id == NULL) {
        mu_map_foreach_safe (e, &v->reports) {
            if (!is_link_of(m, e->key, ((const struct report *)e->value)->link)) {
                forget(v, e->key);
            }
        }
    }
    struct query q = {.of = v, .m = m, .word = word, .cb = cb, .arg = arg};
    int rc = master_query(m, MU_Q_AGENTS, agent_id,
                          type == MU_Q_VOLUMES ? show_volumes : show_retention, &q);
    return rc < 0 ? rc : q.count;
}

void volume_views_release(struct volume_views *v)
{
    mu_map_foreach_safe (e, &v->reports) {
        forget(v, e->key);
    }
    mu_map_release(&v->reports);
}
