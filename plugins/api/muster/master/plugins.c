/* See plugins.h. */
#include "master/plugins.h"

#include <string.h>

#include "base/map.h"
#include "kit/alloc.h"
#include "kit/json_members.h"
#include "kit/leadership.h"
#include "kit/master_calls.h"
#include "master/codec_plugins.h"
#include "master/leader.h"
#include "requests/answers.h"

enum { ROUND_MS = 2000, RETRY_MS = 30 * 1000, DIFFERENCES_MAX = 5 };

struct standby {
    json_t *plugins; /* NULL: not known yet */
    bool is_asked, is_listed;
    uint64_t retry_ms;
};

struct mst_plugins {
    struct mst *m;
    struct plug_calls calls;
    struct mu_timer *timer;
    struct mu_map standbys; /* a master's id -> struct standby */
};

/* ---- asking the standby masters ---- */

static void on_standby_answer(void *arg, const struct mu_http_answer *answer)
{
    struct standby *s = arg;
    s->is_asked = false;
    s->plugins = answer->status == 200 ? mst_plugins_decode(answer->body) : NULL;
}

static void visit_standby(void *arg, const char *address, const struct mu_member_row *row)
{
    static const struct plug_question question = {.path = "/muster/own-plugins"};
    struct mst_plugins *p = arg;
    if (row->state == MU_MEMBER_AWAY || row->member->id == NULL) {
        return;
    }
    struct standby *s = mu_map_get(&p->standbys, row->member->id);
    if (s == NULL) {
        s = PLUG_NEW(struct standby);
        (void)mu_map_add(&p->standbys, row->member->id, s);
    }
    s->is_listed = true;
    uint64_t now_ms = p->m->host->now_ms(p->m->host);
    if (s->plugins == NULL && !s->is_asked && now_ms >= s->retry_ms) {
        s->is_asked = true;
        s->retry_ms = now_ms + RETRY_MS;
        (void)plug_ask_master(&p->calls, address, &question, on_standby_answer, s);
    }
}

static void forget_unlisted(struct mst_plugins *p)
{
    mu_map_foreach_safe (e, &p->standbys) {
        struct standby *s = e->value;
        if (s->is_listed || s->is_asked) {
            s->is_listed = false;
            continue;
        }
        (void)mu_map_remove(&p->standbys, e->key);
        json_decref(s->plugins);
        free(s);
    }
}

static void on_round(void *arg)
{
    struct mst_plugins *p = arg;
    struct plug_leadership now;
    plug_leadership_note(&now, p->m->core);
    if (now.leads) {
        plug_each_other_master(&p->calls, visit_standby, p);
    }
    forget_unlisted(p);
    p->timer = p->m->host->timer_start(p->m->host, ROUND_MS, on_round, p);
}

void mst_plugins_start(struct mst *m)
{
    if ((m->roles & MU_ROLE_MASTER) == 0) {
        return;
    }
    struct mst_plugins *p = m->plugins = PLUG_NEW(struct mst_plugins);
    p->m = m;
    p->calls = (struct plug_calls){.host = m->host, .core = m->core, .jobs = &m->jobs};
    p->timer = m->host->timer_start(m->host, ROUND_MS, on_round, p);
}

void mst_plugins_stop(struct mst *m)
{
    if (m->plugins != NULL) {
        m->host->timer_cancel(m->host, mu_steal(&m->plugins->timer));
        plug_calls_stop(&m->plugins->calls);
    }
}

void mst_plugins_release(struct mst *m)
{
    if (m->plugins != NULL) {
        forget_unlisted(m->plugins);
        mu_map_release(&m->plugins->standbys);
        free(m->plugins);
    }
}

/* ---- results ---- */

struct listing {
    const struct mst *m;
    json_t *own;
    struct mu_jw *w;
    struct mu_strings *advice;
};

/* NULL: the master is away, has not answered yet, or is too old. */
static const json_t *plugins_of(const struct listing *l, const struct mu_member_row *r)
{
    if (r->state == MU_MEMBER_LEADS) {
        return l->own;
    }
    const struct standby *s = l->m->plugins != NULL && r->member->id != NULL
                                  ? mu_map_get(&l->m->plugins->standbys, r->member->id)
                                  : NULL;
    return s != NULL ? s->plugins : NULL;
}

static void put_difference(const char *verb,
                           const char *name,
                           const char *version,
                           size_t *count,
                           struct mu_buf *out)
{
    /* A master's process may also run an agent, whose runtimes are the host's own. */
    if (strncmp(name, "containerizer_", strlen("containerizer_")) != 0 &&
        (*count)++ < DIFFERENCES_MAX) {
        (void)mu_buf_printf(out, "%s%s %s %s", *count > 1 ? ", " : "", verb, name,
                            version);
    }
}

static void compare_master(void *arg, const void *row)
{
    const struct listing *l = arg;
    const struct mu_member_row *r = row;
    const json_t *plugins = plugins_of(l, r);
    if (plugins == NULL) {
        return;
    }
    struct mu_pairs ours = {0}, theirs = {0};
    mst_plugins_versions(l->own, &ours);
    mst_plugins_versions(plugins, &theirs);
    MU_AUTO_BUF(list, 4096);
    size_t count = 0;
    for (size_t i = 0; i < ours.count; i++) {
        if (mu_pairs_get(&theirs, ours.v[i].key) == NULL) {
            put_difference("lacks", ours.v[i].key, ours.v[i].value, &count, &list);
        }
    }
    for (size_t i = 0; i < theirs.count; i++) {
        const char *own = mu_pairs_get(&ours, theirs.v[i].key);
        if (own == NULL || strcmp(own, theirs.v[i].value) != 0) {
            put_difference("has", theirs.v[i].key, theirs.v[i].value, &count, &list);
        }
    }
    mu_pairs_release(&ours);
    mu_pairs_release(&theirs);
    if (count > 0) {
        mu_auto_free char *address = plug_master_address(r->member);
        mu_auto_free char *text = plug_format(
            "the plugins of the master %s differ from the leader's, so a failover "
            "changes what the cluster does: it %s%s. See 'muster plugin list'",
            address != NULL ? address : r->member->id, mu_buf_str(&list),
            count > DIFFERENCES_MAX ? ", ..." : "");
        mu_strings_add(l->advice, text);
    }
}

void mst_plugins_advise(const struct mst *m, struct mu_strings *out)
{
    json_auto_t *own = mst_plugins_encode(m->core, m->roles);
    struct listing l = {.m = m, .own = own, .advice = out};
    (void)m->core->query(m->core, MU_Q_MASTERS, NULL, compare_master, &l);
}

static void write_master(void *arg, const void *row)
{
    const struct listing *l = arg;
    const struct mu_member_row *r = row;
    const json_t *plugins = plugins_of(l, r);
    mu_jw_object_begin(l->w);
    plug_kv_optional(l->w, "hostname", r->member->hostname);
    mu_jw_kv_int(l->w, "port", r->member->port);
    if (plugins != NULL) {
        mst_plugins_write(l->w, plugins);
    }
    mu_jw_object_end(l->w);
}

void mst_on_plugins(void *arg,
                    struct mu_http_exchange *x,
                    const struct mu_http_request *req)
{
    struct mst *m = arg;
    (void)req;
    if (!mst_lead(m, x, mst_on_plugins)) {
        return;
    }
    struct mst_object o;
    mst_object_begin(&o);
    json_auto_t *own = mst_plugins_encode(m->core, m->roles);
    struct listing l = {.m = m, .own = own, .w = &o.w};
    plug_kv_array(&o.w, "masters");
    (void)m->core->query(m->core, MU_Q_MASTERS, NULL, write_master, &l);
    mu_jw_array_end(&o.w);
    mst_object_reply(&o, m, x);
}

void mst_on_own_plugins(void *arg,
                        struct mu_http_exchange *x,
                        const struct mu_http_request *req)
{
    const struct mst *m = arg;
    json_auto_t *own = mst_plugins_encode(m->core, m->roles);
    struct mst_object o;
    (void)req;
    mst_object_begin(&o);
    mst_plugins_write(&o.w, own);
    mst_object_reply(&o, arg, x);
}
