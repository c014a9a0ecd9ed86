/* See stores.h. */
#include "stores.h"

#include <errno.h>

#include "kit/alloc.h"
#include "kit/list.h"
#include "privacy.h"
#include "recovery.h"
#include "search.h"
#include "store.h"
#include "writer.h"

struct zkr {
    const struct mu_host *host;
    struct zks_url url;
    uint64_t timeout_ms;
    char *root; /* "<path>/registry" */
    struct zks *session;
    struct mu_registry_store *stores;
    struct zkr_privacy privacy;
    bool is_stopping;
    mu_cb stopped_cb;
    void *stopped_arg;
};

/* ---- the session ---- */

static void on_ready(void *arg, bool fresh)
{
    struct zkr *r = arg;
    /* A new session changes nothing, because only the epoch stops old writers. */
    (void)fresh;
    zkr_privacy_resume(&r->privacy);
    for (struct mu_registry_store *s = r->stores, *next; s != NULL; s = next) {
        next = s->next;
        if (s->phase == ZKR_RECOVERING) {
            zkr_recovery_resume(s);
        } else {
            zkr_writer_resume(s);
        }
    }
}

static void on_out_of_touch(void *arg)
{
    /* The session answers the open requests, and their callbacks do the rest. */
    (void)arg;
}

static void on_expired(void *arg, const char *why)
{
    (void)arg;
    (void)why;
}

static void on_changed(void *arg, int type, const char *path)
{
    const struct zkr *r = arg;
    (void)type;
    for (struct mu_registry_store *s = r->stores; s != NULL; s = s->next) {
        size_t len = strlen(s->root);
        /* A watch of ZooKeeper fires only once. This call reads the fence and sets the
         * watch again. */
        if (strncmp(path, s->root, len) == 0 && strcmp(path + len, "/fence") == 0) {
            zkr_writer_watch(s);
        }
    }
}

static const struct zks_events session_events = {on_ready, on_out_of_touch, on_expired,
                                                 on_changed};

/* ---- stores ---- */

static int open_store(void *instance,
                      const char *name,
                      const struct mu_registry_events *events,
                      void *arg,
                      struct mu_registry_store **out,
                      struct mu_error *err)
{
    struct zkr *r = instance;
    if (r->session == NULL || r->is_stopping) {
        return mu_fail(err, MU_E_INVALID, "registry zk: it is not started");
    }
    /* The name becomes one part of a path in ZooKeeper. */
    if (name[0] == '\0' || name[0] == '.' || strchr(name, '/') != NULL) {
        return mu_fail(err, MU_E_INVALID, "registry zk: '%s' is not a valid store name",
                       name);
    }
    struct mu_registry_store *s = zkr_store_create(r, r->host, r->session, r->root, name);
    s->privacy = r->url.auth != NULL ? &r->privacy : NULL;
    s->events = events;
    s->arg = arg;
    s->next = r->stores;
    r->stores = s;
    *out = s;
    return 0;
}

static void on_session_closed(void *arg)
{
    struct zkr *r = arg;
    r->stopped_cb(r->stopped_arg);
}

static void close_session(struct zkr *r)
{
    struct zks *session = r->session;
    /* From now on open_store() refuses new stores. */
    r->session = NULL;
    zks_close(session, on_session_closed, r);
}

static void arm_turn(struct mu_registry_store *s);

static void end_store(struct mu_registry_store *s)
{
    /* First make sure that no answer of ZooKeeper reaches the store. Then fail the
     * pending requests of the core. The store is freed before the last two callbacks,
     * because these callbacks may open the store again. */
    zkr_store_new_round(s);
    zkr_recovery_end(s, -ECANCELED, "the store is being closed");
    zkr_store_enter(s, ZKR_IDLE);
    zkr_writer_fail_all(s, -ECANCELED, "the store is being closed");
    if (!zkr_store_forget(s)) {
        arm_turn(s);
        return;
    }
    struct zkr *r = s->instance;
    PLUG_UNLINK(&r->stores, s);
    mu_cb cb = s->closed_cb;
    void *arg = s->closed_arg;
    mu_registry_done_cb recovered = s->wanted_cb;
    void *recovered_arg = s->wanted_arg;
    zkr_store_destroy(s);
    if (recovered != NULL) {
        recovered(recovered_arg, -ECANCELED, "the store is being closed");
    }
    if (cb != NULL) {
        cb(arg);
    }
    /* If that callback has called stop, the session is closed already. */
    if (r->is_stopping && r->stores == NULL && r->session != NULL) {
        close_session(r);
    }
}

/* Carry out a recover or close in a later iteration of the event loop, so that no
 * callback runs inside the core's call. */
static void on_turn(void *arg)
{
    struct mu_registry_store *s = arg;
    s->turn = NULL;
    if (s->is_closing) {
        end_store(s);
        return;
    }
    mu_registry_entry_cb on_entry = s->wanted_entry;
    mu_registry_done_cb cb = s->wanted_cb;
    void *cb_arg = s->wanted_arg;
    s->epoch = s->wanted_epoch;
    s->wanted_cb = NULL;
    zkr_store_new_round(s); /* ignore the answers that an earlier leadership waits for */
    zkr_recovery_end(s, -ECANCELED, "it is being recovered again");
    zkr_writer_fail_all(s, MU_E_UNKNOWN_OUTCOME,
                        "the leadership that asked for it is over");
    if (s->turn != NULL) { /* one of these callbacks has called recover or close */
        cb(cb_arg, -ECANCELED, "it is being recovered again or closed");
        return;
    }
    zkr_recovery_begin(s, on_entry, cb, cb_arg);
}

static void arm_turn(struct mu_registry_store *s)
{
    if (s->turn == NULL) {
        s->turn = s->host->timer_start(s->host, 0, on_turn, s);
    }
}

static int recover_store(struct mu_registry_store *s,
                         uint64_t epoch,
                         mu_registry_entry_cb on_entry,
                         mu_registry_done_cb cb,
                         void *arg,
                         struct mu_error *err)
{
    if (s->wanted_cb != NULL || s->is_closing) {
        return mu_fail(err, -EALREADY, "registry zk: '%s' is being recovered or closed",
                       s->name);
    }
    /* Change the phase at once, so that commits are refused even before on_turn()
     * runs. */
    zkr_store_enter(s, ZKR_RECOVERING);
    s->rival_epoch = 0;
    s->wanted_epoch = epoch;
    s->wanted_entry = on_entry;
    s->wanted_cb = cb;
    s->wanted_arg = arg;
    arm_turn(s);
    return 0;
}

static void close_store(struct mu_registry_store *s, mu_cb closed_cb, void *arg)
{
    s->is_closing = true;
    s->closed_cb = closed_cb;
    s->closed_arg = arg;
    arm_turn(s);
}

static uint64_t rival_epoch(struct mu_registry_store *s, uint32_t *out_state)
{
    /* The election uses the same ensemble. So a fence of another election was copied from
     * another ensemble, and its writer cannot reach this copy. */
    *out_state = MU_REGISTRY_RIVAL_ENDED;
    return s->rival_epoch;
}

static int next_entry(struct mu_registry_store *s,
                      const char *after,
                      struct mu_registry_op *out,
                      struct mu_error *err)
{
    /* In the other phases, the entries are incomplete or have changes that failed. */
    if (s->is_closing || (s->phase != ZKR_OPEN && s->phase != ZKR_UNSURE)) {
        return mu_fail(err, s->phase == ZKR_FENCED ? MU_E_FENCED : MU_E_UNAVAILABLE,
                       "registry zk: this master is not the writer of '%s'", s->name);
    }
    const struct zkr_entry *e = zkr_entries_next(&s->entries, after);
    if (e != NULL) {
        *out = (struct mu_registry_op){e->key, e->value, e->ref.len};
    }
    return e != NULL;
}

const struct mu_registry_ops zkr_ops = {
    .struct_size = sizeof(struct mu_registry_ops),
    .open = open_store,
    .recover = recover_store,
    .commit = zkr_writer_commit,
    .close = close_store,
    .rival_epoch = rival_epoch,
    .search = zkr_search,
    .search_cancel = zkr_search_cancel,
    .next = next_entry,
};

/* ---- life ---- */

struct zkr *
zkr_create(const struct mu_host *host, struct zks_url url, uint64_t timeout_ms)
{
    struct zkr *r = plug_alloc(sizeof(*r));
    r->host = host;
    r->url = url;
    r->timeout_ms = timeout_ms;
    r->root = plug_format("%s/registry", url.path);
    return r;
}

void zkr_name_place(void *instance, struct mu_buf *out)
{
    const struct zkr *r = instance;
    (void)mu_buf_printf(out, "--zk=zk://...%s", r->url.path);
}

void zkr_start(struct zkr *r)
{
    r->session = zks_open(r->host, &r->url, r->timeout_ms, &session_events, r);
    zks_make_path(r->session);
    zks_create_private_nodes(r->session);
    r->privacy =
        (struct zkr_privacy){.host = r->host, .session = r->session, .root = r->root};
}

void zkr_stop(struct zkr *r, mu_cb stopped_cb, void *arg)
{
    r->is_stopping = true;
    r->stopped_cb = stopped_cb;
    r->stopped_arg = arg;
    if (r->stores == NULL) {
        close_session(r);
        return;
    }
    for (struct mu_registry_store *s = r->stores; s != NULL; s = s->next) {
        if (!s->is_closing) { /* the core has not closed it */
            close_store(s, NULL, NULL);
        }
    }
}

void zkr_destroy(struct zkr *r)
{
    if (r != NULL) {
        zkr_privacy_release(&r->privacy);
        zks_url_release(&r->url);
        free(r->root);
        free(r);
    }
}
