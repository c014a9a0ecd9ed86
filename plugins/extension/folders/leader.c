/* See leader.h. */
#include "leader.h"

#include <muster/notices.h>

#include "apps/app_borrows.h"
#include "codec.h"
#include "interfaces/folders.h"
#include "kit/codec_channel.h"
#include "rights/viewer.h"
#include "rights/walls.h"

#define UNABLE_AGENT "the agent lacks the extension folders, or is older than the masters"

enum {
    LOOK_MS = 250,
    RETRY_MS = 3000,
    SILENCE_MS = 300000,
    OWN_ORDERS_MAX = 16,
    BODY_MAX = 256 * 1024
};

enum folder_step { STEP_FOLLOW, STEP_BEGIN, STEP_STORE };

static const struct folder_step_rule {
    const char *name, *path, *failure;
} folder_steps[] = {
    [STEP_FOLLOW] = {"follow", FLD_ORDER_PATH, "files cannot be put in place"},
    [STEP_BEGIN] = {"begin", FLD_UPLOAD_PATH, "files cannot be kept for a rollback"},
    [STEP_STORE] = {"store", FLD_UPLOAD_PATH, "files cannot be stored"},
};

struct due_volume {
    char *owner;
    uint64_t from_ms;
};

struct fld_order {
    struct fld_leader *leader;
    char *owner, *volume_id;
    char *name, *agent_id; /* NULL: the owner has no such volume */
    struct fld_wishes wishes;
    struct plug_channel *channel;
    struct mu_http_exchange *x; /* NULL: no client waits */
    enum folder_step step;
    bool is_held, is_answered;
    struct mu_strings deployments; /* of the apps that mount the volume */
    bool awaits_migration;
};

static void on_look(void *arg);

static void look_soon(struct fld_leader *l)
{
    l->host->timer_cancel(l->host, l->timer);
    l->timer = l->host->timer_start(l->host, 0, on_look, l);
}

static void mark_due(struct fld_leader *l,
                     const char *owner,
                     const char *volume_id,
                     uint64_t delay_ms)
{
    struct due_volume *due = mu_map_get(&l->due, volume_id);
    if (due == NULL) {
        due = MU_NEW(struct due_volume);
        (void)mu_map_put(&l->due, volume_id, due);
    }
    mu_text_set(&due->owner, owner);
    due->from_ms = l->host->now_ms(l->host) + delay_ms;
    look_soon(l);
}

static void unmark(struct fld_leader *l, const char *volume_id)
{
    struct due_volume *due = mu_map_remove(&l->due, volume_id);
    free(due->owner);
    free(due);
}

/* ---- orders ---- */

static void locate_volume(void *arg, const void *row)
{
    struct fld_order *o = arg;
    const struct mu_home_row *h = row;
    for (size_t i = 0; i < h->volume_count && !h->is_lost; i++) {
        if (strcmp(h->volumes[i].persistence_id, o->volume_id) == 0 &&
            strcmp(h->app_id, o->owner) == 0) {
            mu_text_set(&o->name, h->volumes[i].container_path);
            mu_text_set(&o->agent_id, h->agent_id);
            o->is_held = h->quiet != 0;
        }
    }
}

static struct fld_order *
create_order(struct fld_leader *l, const char *owner, const char *volume_id)
{
    struct fld_order *o = MU_NEW(struct fld_order);
    *o = (struct fld_order){
        .leader = l, .owner = mu_xstrdup(owner), .volume_id = mu_xstrdup(volume_id)};
    (void)l->core->query(l->core, MU_Q_HOMES, owner, locate_volume, o);
    return o;
}

static void destroy_order(struct fld_order *o)
{
    plug_channel_close(o->channel);
    fld_wishes_release(&o->wishes);
    mu_strings_release(&o->deployments);
    free(o->owner);
    free(o->volume_id);
    free(o->name);
    free(o->agent_id);
    free(o);
}

static void tell_of_merge(const struct fld_order *o, const json_t *answer)
{
    bool lacks = strcmp(plug_text(answer, "state"), "lacks") == 0;
    long long left = plug_number(answer, "left_count");
    MU_AUTO_BUF(text, 4096);
    (void)mu_buf_printf(&text, "The volume %s of %s %s", o->name, o->owner,
                        lacks ? "keeps its files, because those of the services' version "
                                "are not kept. Apply the checkout of that version."
                              : "has got the files of the services' version back.");
    if (!lacks && left > 0) {
        (void)mu_buf_printf(&text,
                            " Files that stay, because a service has changed them or no "
                            "copy is kept: %lld.",
                            left);
    }
    const struct mu_notice notice = {.struct_size = sizeof(notice),
                                     .kind = "release",
                                     .text = mu_buf_str(&text),
                                     .app_id = o->owner,
                                     .is_urgent = lacks};
    mu_notice_tell(o->leader->host, &notice);
}

static void on_agent_answer(void *arg, const json_t *answer, bool is_last)
{
    struct fld_order *o = arg;
    struct fld_leader *l = o->leader;
    if (!is_last) {
        return;
    }
    const char *reason = plug_text(answer, "reason");
    bool is_done = json_is_true(json_object_get(answer, "ok"));
    bool is_unable = strcmp(reason, UNABLE_AGENT) == 0;
    o->is_answered = true;
    if (o->x != NULL && is_done) {
        json_t *reply = json_deep_copy(answer);
        json_object_set_new(reply, "awaits_migration", json_boolean(o->awaits_migration));
        plug_reply(l->host, mu_steal(&o->x), 200, reply);
    } else if (o->x != NULL) {
        int status = json_is_true(json_object_get(answer, "attempted")) ? 409 : 502;
        plug_refuse(l->host, mu_steal(&o->x), is_unable ? 501 : status, "The %s: %s.",
                    folder_steps[o->step].failure, reason);
    }
    if (json_is_true(json_object_get(answer, "news"))) {
        tell_of_merge(o, answer);
    }
    /* A conflict stays until somebody deploys again. */
    bool may_pass =
        !is_done && !is_unable && !json_is_true(json_object_get(answer, "conflict"));
    if (o->step == STEP_FOLLOW && (may_pass || o->awaits_migration)) {
        mark_due(l, o->owner, o->volume_id, RETRY_MS);
    }
    look_soon(l);
}

static void gather_wishes(void *arg, const void *row)
{
    struct fld_order *o = arg;
    const struct mu_app_row *r = row;
    const struct mu_app *app = r->app;
    if (strcmp(app->id, o->owner) == 0 || plug_borrows_from(app, o->owner, o->name)) {
        fld_wishes_add(&o->wishes, app->id, &app->labels, app->version_ms, false);
        for (size_t i = 0; i < r->deployment_count; i++) {
            mu_strings_add(&o->deployments, r->deployments[i]);
        }
    }
}

static void note_migration(void *arg, const void *row)
{
    ((struct fld_order *)arg)->awaits_migration |=
        ((const struct mu_app_row *)row)->app->jobs_before.count > 0;
}

/* Old instances must not serve new files on the old schema. So in a release with a
 * migration, the first launch that needs the files brings them. */
static void look_for_migration(void *arg, const void *row)
{
    struct fld_order *o = arg;
    const struct mu_core *core = o->leader->core;
    const struct mu_deployment_row *d = row;
    bool is_relevant = false;
    for (size_t i = 0; i < o->deployments.count; i++) {
        is_relevant |= strcmp(o->deployments.v[i], d->id) == 0;
    }
    for (size_t i = 0; is_relevant && d->undoes == NULL && i < d->affected_count; i++) {
        (void)core->query(core, MU_Q_APPS, d->affected[i], note_migration, o);
    }
}

/* Takes `body`. On success, the leader owns the order. */
static bool send_order(struct fld_order *o, json_t *body)
{
    struct fld_leader *l = o->leader;
    json_auto_t *owned = body;
    /* A move or a backup is copying a held volume. */
    if (o->is_held || l->core->query(l->core, MU_Q_APPS, NULL, gather_wishes, o) < 0 ||
        (o->deployments.count > 0 &&
         l->core->query(l->core, MU_Q_DEPLOYMENTS, NULL, look_for_migration, o) < 0)) {
        return false;
    }
    if (!o->awaits_migration) {
        json_object_set_new(owned, "wishes", fld_wishes_encode(&o->wishes));
    }
    json_object_set_new(owned, "step", json_string(folder_steps[o->step].name));
    json_object_set_new(owned, "volume", json_string(o->volume_id));
    const struct plug_order order = {o->agent_id, folder_steps[o->step].path, owned,
                                     UNABLE_AGENT, SILENCE_MS};
    o->channel = plug_channel_open(l->host, l->core, &order, on_agent_answer, o);
    if (o->channel != NULL) {
        MU_VEC_PUSH(&l->orders, o);
    }
    return o->channel != NULL;
}

static bool has_order_for(const struct fld_leader *l, const char *volume_id)
{
    bool has = false;
    for (size_t i = 0; i < l->orders.count; i++) {
        has |= strcmp(l->orders.v[i]->volume_id, volume_id) == 0;
    }
    return has;
}

static void on_look(void *arg)
{
    struct fld_leader *l = arg;
    uint64_t now_ms = l->host->now_ms(l->host);
    for (size_t i = l->orders.count; i-- > 0;) {
        if (l->orders.v[i]->is_answered) {
            destroy_order(l->orders.v[i]);
            MU_VEC_REMOVE(&l->orders, i);
        }
    }
    mu_map_foreach_safe (e, &l->due) {
        struct due_volume *due = e->value;
        if (due->from_ms > now_ms || l->orders.count >= OWN_ORDERS_MAX ||
            has_order_for(l, e->key)) {
            continue;
        }
        struct fld_order *o = create_order(l, due->owner, e->key);
        due->from_ms = now_ms + RETRY_MS;
        if (o->agent_id == NULL || send_order(o, json_object())) {
            unmark(l, o->volume_id);
        }
        if (o->channel == NULL) {
            destroy_order(o);
        }
    }
    l->timer =
        l->due.count > 0 ? l->host->timer_start(l->host, LOOK_MS, on_look, l) : NULL;
}

/* ---- the scheduler's events ---- */

static void mark_home(void *arg, const void *row)
{
    const struct mu_home_row *h = row;
    for (size_t i = 0; i < h->volume_count; i++) {
        mark_due(arg, h->app_id, h->volumes[i].persistence_id, 0);
    }
}

static void mark_folders_of(void *arg, const void *row)
{
    struct fld_leader *l = arg;
    const struct mu_app *app = ((const struct mu_app_row *)row)->app;
    bool has_files = false;
    for (size_t i = 0; i < app->labels.count; i++) {
        has_files |= plug_is_files_label(&app->labels.v[i]);
    }
    if (!has_files) {
        return;
    }
    (void)l->core->query(l->core, MU_Q_HOMES, app->id, mark_home, l);
    for (size_t i = 0; i < app->borrows.count; i++) {
        const struct plug_borrow borrow = plug_borrow_at(app, i);
        (void)l->core->query(l->core, MU_Q_HOMES, borrow.lender, mark_home, l);
    }
}

static void forget_orders(struct fld_leader *l)
{
    mu_map_foreach_safe (e, &l->due) {
        unmark(l, e->key);
    }
    mu_map_release(&l->due);
    for (size_t i = 0; i < l->orders.count; i++) {
        if (l->orders.v[i]->x != NULL) {
            plug_refuse(l->host, l->orders.v[i]->x, 503,
                        "The master has stopped leading.");
        }
        destroy_order(l->orders.v[i]);
    }
    MU_VEC_RELEASE(&l->orders);
    l->host->timer_cancel(l->host, mu_steal(&l->timer));
}

static void on_scheduler_event(void *arg, const struct mu_event *ev)
{
    struct fld_leader *l = arg;
    if (ev->type == MU_EV_SCHEDULER_REGISTERED) {
        (void)l->core->query(l->core, MU_Q_APPS, NULL, mark_folders_of, l);
    } else if (ev->type == MU_EV_LEADERSHIP_LOST) {
        forget_orders(l);
    } else if (ev->type == MU_EV_DEPLOYMENT_SUCCESS ||
               (ev->type == MU_EV_DEPLOYMENT_INFO && ev->deployment->current_step <= 1)) {
        for (size_t i = 0; i < ev->deployment->affected_count; i++) {
            (void)l->core->query(l->core, MU_Q_APPS, ev->deployment->affected[i],
                                 mark_folders_of, l);
        }
    }
}

/* ---- POST /muster/folders ---- */

/* The same rights as for the files of a volume. False: the request has been answered. */
static bool
may_change_files(struct fld_leader *l, struct mu_http_exchange *x, const char *owner)
{
    MU_AUTO_BUF(why, 4096);
    struct plug_viewer viewer;
    plug_viewer_init(&viewer, l->host, l->core, l->host->http_request_of(x));
    if (!plug_may(&viewer, MU_ACTION_VIEW_APPS, owner) ||
        !plug_may(&viewer, MU_ACTION_CHANGE_APPS, owner)) {
        plug_refuse(l->host, x, 403,
                    "You may not change the volumes of %s: your role or --acls does not "
                    "allow it.",
                    owner);
        return false;
    }
    int status = plug_wall_data_refusal(&viewer, owner, &why);
    if (status != 0) {
        plug_refuse(l->host, x, status, "%s", mu_buf_str(&why));
    }
    return status == 0;
}

static void on_client_left(void *arg)
{
    ((struct fld_order *)arg)->x = NULL;
}

static bool send_requested(struct fld_order *o, const json_t *body)
{
    return send_order(o, json_pack("{s:O*, s:O*, s:O*}", "number",
                                   json_object_get(body, "upload"), "fills",
                                   json_object_get(body, "fills"), "overwritten",
                                   json_object_get(body, "overwritten")));
}

static bool parse_folder_step(const char *name, enum folder_step *out)
{
    for (size_t i = 0; i < MU_COUNT_OF(folder_steps); i++) {
        if (strcmp(folder_steps[i].name, name) == 0) {
            *out = (enum folder_step)i;
            return true;
        }
    }
    return false;
}

static void on_folder_request(void *arg,
                              struct mu_http_exchange *x,
                              const struct mu_http_request *req)
{
    struct fld_leader *l = arg;
    json_auto_t *body =
        req->body_len <= BODY_MAX ? json_loadb(req->body, req->body_len, 0, NULL) : NULL;
    const char *owner = plug_text(body, "app");
    enum folder_step step;
    if (strcmp(plug_text(body, "step"), "stage") == 0) {
        plug_refuse(l->host, x, 409, PLUG_OLD_CLI_REFUSAL);
        return;
    }
    if (owner[0] != '/' || strlen(owner) >= MU_APP_ID_MAX ||
        !parse_folder_step(plug_text(body, "step"), &step)) {
        plug_refuse(l->host, x, 400,
                    "The body needs an 'app', a 'volume', and the 'step' begin, store "
                    "or follow, in at most 256 KiB.");
        return;
    }
    if (!may_change_files(l, x, owner)) {
        return;
    }
    struct fld_order *o = create_order(l, owner, plug_text(body, "volume"));
    o->step = step;
    if (o->agent_id == NULL) {
        plug_refuse(l->host, x, 422, "%s has no such volume.", owner);
    } else if (send_requested(o, body)) {
        o->x = x;
        l->host->http_on_close(x, on_client_left, o);
        return;
    } else {
        plug_refuse(l->host, x, 502,
                    "The volume is being copied, or its agent is not connected.");
    }
    destroy_order(o);
}

int fld_leader_add_routes(struct fld_leader *l,
                          struct plug_routes *routes,
                          struct mu_error *err)
{
    static const struct plug_route rows[] = {
        {"POST", "/muster/folders", MU_ACTION_CHANGE_APPS, PLUG_AT_LEADER,
         on_folder_request},
    };
    const struct plug_route_table table = {PLUG_ROWS(rows), .arg = l};
    return plug_routes_add(routes, &table, err);
}

void fld_leader_start(struct fld_leader *l)
{
    l->watch = l->core->watch(l->core, on_scheduler_event, l);
}

void fld_leader_stop(struct fld_leader *l)
{
    if (l->watch != NULL) {
        l->core->unwatch(mu_steal(&l->watch));
    }
    forget_orders(l);
}
