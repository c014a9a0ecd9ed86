/* See driver.h. */
#include "driver.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>

#include "codec.h"
#include "ensemble.h"
#include "epochs.h"
#include "machine.h"
#include "marathon_leader.h"
#include "peers/member.h"
#include "probes.h"

#define INFO_MAX_BYTES (64u * 1024)
#define PATH_SIZE 512 /* zks_url allows 255 bytes, and a name follows */

struct withdrawal {
    struct withdrawal *next;
    mu_cb cb;
    void *arg;
};

/* A call from the core that waits for the next iteration of the event loop. */
struct call {
    struct call *next;
    int type;              /* of the event */
    struct mu_member self; /* for CONTEND: this master */
    struct mu_buf info;    /* for CONTEND: the data of its znode */
};

struct zke {
    const struct mu_host *host;
    struct zks_url url;
    uint64_t timeout_ms;
    uint64_t raised_offset; /* the highest that this leadership has written */
    const struct mu_election_events *events;
    void *arg;
    mu_members_cb members_cb; /* NULL: the core does not watch the members */
    void *members_arg;
    struct zks *session; /* NULL: not started, or closed */
    struct zke_machine *machine;
    struct zke_marathon *marathon; /* NULL: --zk_marathon_path is not given */
    struct zke_ensemble *ensemble; /* NULL: nothing is checked */
    struct mu_buf info;            /* the data of this master's znode */
    struct zke_probes probes;
    struct call *calls, **calls_end;
    struct withdrawal *withdrawals;
    struct mu_timer *turn, *deadline;
    bool is_stopping, is_closing;
    unsigned closing_others; /* how many of `marathon` and `ensemble` are closing too */
    mu_cb stopped_cb;
    void *stopped_arg;
};

/* A request that ZooKeeper has not answered yet. */
struct question {
    struct zke *e;
    int type; /* the answer becomes an event of this type */
    uint64_t asked_ms;
    /* For ASK: the offset of the epochs, and the result of reading it. */
    uint64_t offset;
    int offset_rc;
    char name[ZKE_NAME_MAX];
};

static void arm(struct zke *e);

/* ---- telling the core ---- */

static void tell_withdrawn(struct zke *e)
{
    struct withdrawal *w = e->withdrawals;
    /* Detach the list first, because a callback may add another withdrawal. */
    e->withdrawals = NULL;
    while (w != NULL) {
        struct withdrawal done = *w;
        free(w);
        w = done.next;
        done.cb(done.arg);
    }
}

/* ---- asking ZooKeeper ---- */

static int outcome_of(int rc)
{
    return rc == ZOK            ? ZKE_OK
           : rc == ZNONODE      ? ZKE_GONE
           : zks_is_unknown(rc) ? ZKE_LOST
                                : ZKE_REFUSED;
}

static void step(struct zke *e, struct zke_event *ev);

/* "<path>/json.info_0000000003" -> "json.info_0000000003" */
static const char *name_in(const char *path)
{
    const char *slash = path != NULL ? strrchr(path, '/') : NULL;
    return slash != NULL ? slash + 1 : path;
}

static bool
decode(struct zke *e, const char *name, const struct zks_answer *a, struct mu_member *out)
{
    enum zke_label label;
    int32_t number;
    struct mu_error err;
    if (!zke_name_parse(name, &label, &number)) {
        return false;
    }
    if (zke_member_decode(label, a->data, a->len, out, &err) < 0) {
        e->host->log(e->host, MU_WARN, "the data of a master's znode is invalid",
                     "znode=%s error=%s", name, err.text);
        return false;
    }
    if (label != ZKE_LABEL_JSON) {
        e->host->log(e->host, MU_WARN, "a master is an old version of Mesos", "znode=%s",
                     name);
    }
    /* Warn only if this process is a candidate. A scheduler may follow the masters of
     * Mesos without harm. */
    if (zke_stands(e->machine) && zke_member_is_mesos(label, a->data, a->len)) {
        e->host->log(e->host, MU_WARN,
                     "a master of Mesos stands in the same election, so agents may "
                     "follow the wrong leader: give Muster another path in --zk",
                     "path=%s znode=%s master=%s:%u", e->url.path, name, out->hostname,
                     out->port);
    }
    return true;
}

static void on_answer(void *arg, const struct zks_answer *a)
{
    struct question *q = arg;
    struct zke *e = q->e;
    struct mu_member member = {0};
    bool understood =
        q->type == ZKE_EV_DATA && a->rc == ZOK && decode(e, q->name, a, &member);
    int rc = a->rc != ZOK ? a->rc : q->offset_rc;
    struct zke_event ev = {
        .type = q->type,
        .outcome = outcome_of(rc),
        .text = zks_error_text(rc),
        /* Only the answer to CREATE contains the name, because ZooKeeper has chosen the
         * number. */
        .name = q->type == ZKE_EV_CREATED ? name_in(a->path) : q->name,
        .names = a->children,
        .count = a->child_count,
        .owner = a->stat.ephemeral_owner,
        .czxid = a->stat.czxid,
        .asked_ms = q->asked_ms,
        .offset = q->offset,
        .member = understood ? &member : NULL,
    };
    step(e, &ev);
    plug_member_release(&member);
    free(q);
}

static void on_removed(void *arg, const struct zks_answer *a)
{
    struct question *q = arg;
    if (a->rc != ZOK && a->rc != ZNONODE) { /* ZNONODE: it was deleted already */
        q->e->host->log(q->e->host, MU_WARN, "a znode could not be deleted",
                        "path=%s znode=%s error=%s", q->e->url.path, q->name,
                        zks_error_text(a->rc));
    }
    free(q);
}

static struct question *question(struct zke *e, const char *name, int type)
{
    struct question *q = plug_alloc(sizeof(*q));
    q->e = e;
    q->type = type;
    q->asked_ms = e->host->now_ms(e->host);
    (void)snprintf(q->name, sizeof(q->name), "%s", name);
    return q;
}

static void on_offset(void *arg, const struct zks_answer *a)
{
    struct question *q = arg;
    q->offset = a->rc == ZOK ? zke_offset_parse(a->data, a->len) : 0;
    q->offset_rc = a->rc == ZNONODE ? ZOK : a->rc;
    if (outcome_of(a->rc) == ZKE_REFUSED) {
        q->e->host->log(q->e->host, MU_ERROR, "the offset of the epochs cannot be read",
                        "path=%s/" ZKE_OFFSET_NAME " error=%s", q->e->url.path,
                        zks_error_text(a->rc));
    }
}

static void ask_for_lease(struct zke *e, const char *path, struct question *q)
{
    /* The answers come in order, so on_answer() finds the offset in q. */
    if (zke_own_znode(e->machine) == NULL) {
        char offset_path[PATH_SIZE];
        (void)snprintf(offset_path, sizeof(offset_path), "%s/" ZKE_OFFSET_NAME,
                       e->url.path);
        zks_get(e->session, offset_path, false, on_offset, q);
    }
    /* ZooKeeper treats a multi-operation as a write, even if it only checks something.
     * machine.h explains why this request must be a write. */
    const struct zks_op check = {.kind = ZKS_OP_CHECK, .path = path, .version = -1};
    zks_multi(e->session, &check, 1, on_answer, q);
}

static void ask(struct zke *e, const struct zke_action *a)
{
    struct zks *s = e->session;
    const char *base = e->url.path;
    char path[PATH_SIZE];
    (void)snprintf(path, sizeof(path), "%s/%s", base,
                   a->type == ZKE_DO_CREATE ? ZKE_LABEL : a->name);
    switch ((enum zke_action_type)a->type) {
    case ZKE_DO_CREATE:
        /* As in Mesos: ZooKeeper adds a number to the name, and deletes the znode when
         * the session ends. */
        zks_create(s, path, e->info.data, e->info.len, ZOO_EPHEMERAL | ZOO_SEQUENCE,
                   on_answer, question(e, a->name, ZKE_EV_CREATED));
        break;
    case ZKE_DO_LEAVE:
        zks_delete(s, path, -1, on_answer, question(e, a->name, ZKE_EV_LEFT));
        break;
    case ZKE_DO_SYNC:
        zks_sync(s, base, on_answer, question(e, a->name, ZKE_EV_SYNCED));
        break;
    case ZKE_DO_LIST:
        zks_children(s, base, true, on_answer, question(e, a->name, ZKE_EV_LISTED));
        break;
    case ZKE_DO_LOOK:
        zks_exists(s, path, false, on_answer, question(e, a->name, ZKE_EV_OWNER));
        break;
    case ZKE_DO_ASK:
        ask_for_lease(e, path, question(e, a->name, ZKE_EV_ASKED));
        break;
    case ZKE_DO_DATA:
        zks_get(s, path, false, on_answer, question(e, a->name, ZKE_EV_DATA));
        break;
    case ZKE_DO_WHOSE:
        zks_exists(s, path, false, on_answer, question(e, a->name, ZKE_EV_WHOSE));
        break;
    case ZKE_DO_REMOVE:
        zks_delete(s, path, -1, on_removed, question(e, a->name, 0));
        break;
    case ZKE_DO_RESTART:
    case ZKE_TELL_ELECTED:
    case ZKE_TELL_LOST:
    case ZKE_TELL_LEADER:
    case ZKE_TELL_MEMBERS:
    case ZKE_TELL_WITHDRAWN:
    case ZKE_TELL_LOG:
        break; /* nothing to ask */
    }
}

/* ---- stepping ---- */

static void apply(struct zke *e, const struct zke_action *a)
{
    switch ((enum zke_action_type)a->type) {
    case ZKE_TELL_ELECTED:
        e->raised_offset = 0;
        e->events->elected(e->arg, a->epoch);
        if (e->marathon != NULL) {
            zke_marathon_on_elected(e->marathon, a->epoch);
        }
        break;
    case ZKE_TELL_LOST:
        e->events->lost(e->arg, a->text);
        if (e->marathon != NULL) {
            zke_marathon_on_lost(e->marathon);
        }
        break;
    case ZKE_TELL_LEADER:
        e->events->leader(e->arg, a->member);
        break;
    case ZKE_TELL_MEMBERS:
        zke_probes_update(&e->probes, a->members, a->member_count);
        e->members_cb(e->members_arg, a->members, a->member_count);
        break;
    case ZKE_TELL_WITHDRAWN:
        tell_withdrawn(e);
        break;
    case ZKE_TELL_LOG:
        if (a->error != NULL) {
            e->host->log(e->host, a->level, a->text, "path=%s znode=%s error=%s",
                         e->url.path, a->name, a->error);
        } else {
            e->host->log(e->host, a->level, a->text, "path=%s znode=%s", e->url.path,
                         a->name);
        }
        break;
    case ZKE_DO_CREATE:
    case ZKE_DO_LEAVE:
    case ZKE_DO_SYNC:
    case ZKE_DO_LIST:
    case ZKE_DO_LOOK:
    case ZKE_DO_ASK:
    case ZKE_DO_DATA:
    case ZKE_DO_WHOSE:
    case ZKE_DO_REMOVE:
        if (e->session != NULL) {
            ask(e, a);
        }
        break;
    /* zks_restart() calls step() again, which overwrites the actions. So RESTART must be
     * the last action of its step. */
    case ZKE_DO_RESTART:
        if (e->session != NULL) {
            zks_restart(e->session, a->text);
        }
        break;
    }
}

/* The actions are applied in order. So the core is notified that the leadership is lost
 * before the znode is deleted and another master can be elected. */
static void step(struct zke *e, struct zke_event *ev)
{
    ev->now_ms = e->host->now_ms(e->host);
    zke_step(e->machine, ev);
    arm(e);
    size_t count = 0;
    const struct zke_action *actions = zke_actions(e->machine, &count);
    for (size_t i = 0; i < count; i++) {
        apply(e, &actions[i]);
    }
}

static void on_closed(void *arg)
{
    struct zke *e = arg;
    if (e->closing_others > 0) {
        e->closing_others--; /* wait for the other sessions */
        return;
    }
    e->host->timer_cancel(e->host, e->deadline);
    e->host->timer_cancel(e->host, e->turn);
    e->deadline = e->turn = NULL;
    zke_probes_release(&e->probes);
    tell_withdrawn(e);
    e->stopped_cb(e->stopped_arg);
}

/* ZooKeeper deletes this master's znode when the session ends. */
static void close_session(struct zke *e)
{
    struct zks *s = e->session;
    e->session = NULL;
    e->is_closing = true;
    /* First tell the core that this master does not lead any more. As soon as the session
     * ends, another master can be elected. */
    struct zke_event ev = {.type = ZKE_EV_EXPIRED, .text = "the election is stopping"};
    step(e, &ev);
    e->closing_others =
        e->marathon != NULL && zke_marathon_close(e->marathon, on_closed, e);
    if (e->ensemble != NULL) {
        e->closing_others++;
        zke_ensemble_close(e->ensemble, on_closed, e);
        e->ensemble = NULL;
    }
    zks_close(s, on_closed, e);
}

/* Only a master that stands for election creates the path (session.h), and has a znode
 * with which it can check the ensemble. */
static void act_as_candidate(struct zke *e)
{
    zks_make_path(e->session);
    if (e->ensemble == NULL) {
        e->ensemble = zke_ensemble_open(e->host, &e->url, e->session, e->machine);
    }
}

static void call_free(struct call *c)
{
    plug_member_release(&c->self);
    mu_buf_release(&c->info);
    free(c);
}

static void on_turn(void *arg)
{
    struct zke *e = arg;
    e->turn = NULL;
    struct call *c = e->calls;
    e->calls = NULL;
    e->calls_end = &e->calls;
    while (c != NULL) {
        struct call *next = c->next;
        struct zke_event ev = {.type = c->type};
        if (c->type == ZKE_EV_CONTEND) {
            mu_buf_clear(&e->info);
            /* Keep the data, because the znode must be created again when a session
             * expires. */
            (void)mu_buf_append(&e->info, c->info.data, c->info.len);
            zke_machine_set_self(e->machine, &c->self);
            if (e->marathon != NULL) {
                zke_marathon_set_self(e->marathon, &c->self);
            }
            if (e->session != NULL) {
                act_as_candidate(e);
            }
        }
        call_free(c);
        c = next;
        step(e, &ev);
    }
    if (e->is_stopping && e->session != NULL) {
        close_session(e);
    } else if (e->is_stopping && !e->is_closing) {
        on_closed(e); /* there is no session, because start was never called */
    }
}

static void arm_turn(struct zke *e)
{
    if (e->turn == NULL) {
        e->turn = e->host->timer_start(e->host, 0, on_turn, e);
    }
}

static struct call *call_create(int type)
{
    struct call *c = plug_alloc(sizeof(*c));
    c->type = type;
    mu_buf_init(&c->info, INFO_MAX_BYTES);
    return c;
}

static void call_later(struct zke *e, struct call *c)
{
    *e->calls_end = c;
    e->calls_end = &c->next;
    arm_turn(e);
}

static void on_deadline(void *arg)
{
    struct zke *e = arg;
    e->deadline = NULL;
    struct zke_event ev = {.type = ZKE_EV_TICK};
    step(e, &ev);
}

static void arm(struct zke *e)
{
    e->host->timer_cancel(e->host, e->deadline);
    e->deadline = NULL;
    uint64_t at = zke_deadline_ms(e->machine);
    uint64_t now = e->host->now_ms(e->host);
    if (at != UINT64_MAX && e->session != NULL) {
        e->deadline =
            e->host->timer_start(e->host, at > now ? at - now : 0, on_deadline, e);
    }
}

/* ---- the session ---- */

static void on_ready(void *arg, bool fresh)
{
    struct zke *e = arg;
    struct zke_event ev = {
        .type = ZKE_EV_READY,
        .fresh = fresh,
        .owner = zks_id(e->session),
        .timeout_ms = zks_timeout_ms(e->session),
    };
    step(e, &ev);
}

static void on_suspended(void *arg)
{
    struct zke_event ev = {.type = ZKE_EV_SUSPENDED};
    step(arg, &ev);
}

static void on_expired(void *arg, const char *why)
{
    struct zke_event ev = {.type = ZKE_EV_EXPIRED, .text = why};
    step(arg, &ev);
}

static void on_changed(void *arg, int type, const char *path)
{
    (void)type;
    (void)path; /* there is one watch only */
    struct zke_event ev = {.type = ZKE_EV_CHANGED};
    step(arg, &ev);
}

static const struct zks_events session_events = {on_ready, on_suspended, on_expired,
                                                 on_changed};

/* ---- the mark of the leader's znode ---- */

/* The mark is the version of the znode's data in ZooKeeper, so the leader changes the
 * mark by writing the same data again. A standby may depose a silent leader only while
 * the znode still has the mark that the standby knows (core/election/README.md).
 */

/* With this value, zke_mark_delete() deletes the znode without checking its mark. */
#define ZKE_ANY_MARK 0

struct change {
    mu_mark_cb cb;
    void *arg;
};

static void on_mark_changed(void *arg, const struct zks_answer *a)
{
    struct change c = *(struct change *)arg;
    free(arg);
    /* If the answer was lost, the version of the znode is unknown, and cb gets 0. */
    c.cb(c.arg, a->rc == ZOK && a->stat.version > 0 ? (uint64_t)a->stat.version : 0);
}

/* Write data to the znode at path, and call cb with its new mark. */
static void zke_mark_change(
    struct zks *s, const char *path, const struct mu_buf *data, mu_mark_cb cb, void *arg)
{
    struct change *c = plug_alloc(sizeof(*c));
    *c = (struct change){cb, arg};
    const struct zks_op set = {.kind = ZKS_OP_SET,
                               .path = path,
                               .data = data->data,
                               .len = data->len,
                               .version = -1};
    zks_multi(s, &set, 1, on_mark_changed, c);
}

struct removal {
    const struct mu_host *host;
    char *path;
};

static void on_deleted(void *arg, const struct zks_answer *a)
{
    struct removal *r = arg;
    const struct mu_host *host = r->host;
    if (a->rc == ZBADVERSION) {
        host->log(host, MU_INFO, "the leader stays: it is in touch with ZooKeeper",
                  "path=%s", r->path);
    } else if (a->rc != ZOK && a->rc != ZNONODE) { /* ZNONODE: it was deleted already */
        host->log(host, MU_WARN, "a znode could not be deleted", "path=%s error=%s",
                  r->path, zks_error_text(a->rc));
    }
    free(r->path);
    free(r);
}

/* Delete the znode at path if it has this mark. The outcome only appears in the log. */
static void zke_mark_delete(const struct mu_host *host,
                            struct zks *s,
                            const char *path,
                            uint64_t mark)
{
    struct removal *r = plug_alloc(sizeof(*r));
    *r = (struct removal){host, plug_strdup(path)};
    int version = mark == ZKE_ANY_MARK ? -1 : mark > INT_MAX ? INT_MAX : (int)mark;
    zks_delete(s, path, version, on_deleted, r);
}

/* ---- the znode with the offset of the epochs (epochs.h) ---- */

struct write {
    const struct mu_host *host;
    char *path;
    uint64_t offset;
};

static void tell_failure(const struct write *w, int rc)
{
    w->host->log(w->host, MU_ERROR, "the epochs cannot be raised", "path=%s error=%s",
                 w->path, zks_error_text(rc));
}

static void on_created(void *arg, const struct zks_answer *a)
{
    if (a->rc != ZOK && a->rc != ZNODEEXISTS) {
        tell_failure(arg, a->rc);
    }
}

static void on_written(void *arg, const struct zks_answer *a)
{
    struct write *w = arg;
    if (a->rc == ZOK) {
        w->host->log(w->host, MU_WARN,
                     "the epochs were raised above those of another ZooKeeper: if this "
                     "repeats, give all masters the same --zk",
                     "path=%s offset=%" PRIu64, w->path, w->offset);
    } else if (a->rc != ZNONODE) { /* ZNONODE: this master was deposed */
        tell_failure(w, a->rc);
    }
    free(w->path);
    free(w);
}

/* Write the offset below `path`, but only if the leader's znode `own` still exists. The
 * result is logged. ZooKeeper carries the change out before all later requests of the
 * session, so the leader may delete its znode at once. */
static void zke_offset_write(const struct mu_host *host,
                             struct zks *s,
                             const char *path,
                             const char *own,
                             uint64_t offset)
{
    struct write *w = plug_alloc(sizeof(*w));
    *w = (struct write){host, plug_format("%s/" ZKE_OFFSET_NAME, path), offset};
    char *own_path = plug_format("%s/%s", path, own);
    char *text = plug_format("%" PRIu64, offset);
    /* If the leader's znode still exists, this ensemble has elected no successor. So the
     * higher epoch that the leader has seen before came from another ensemble. */
    const struct zks_op ops[] = {
        {.kind = ZKS_OP_CHECK, .path = own_path, .version = -1},
        {.kind = ZKS_OP_SET,
         .path = w->path,
         .data = text,
         .len = strlen(text),
         .version = -1},
    };
    /* The answers come in order, so on_written() is the last user of w. */
    zks_create(s, w->path, "", 0, 0, on_created, w);
    zks_multi(s, ops, 2, on_written, w);
    free(text);
    free(own_path);
}

/* ---- what the core calls ---- */

static void zke_listen(void *instance, const struct mu_election_events *events, void *arg)
{
    struct zke *e = instance;
    e->events = events;
    e->arg = arg;
}

static int zke_contend(void *instance, const struct mu_member *self, struct mu_error *err)
{
    struct zke *e = instance;
    if (e->is_stopping) {
        return mu_fail(err, -ECANCELED, "election zk: stopping");
    }
    bool stands = zke_stands(e->machine);
    /* The machine has not seen the queued calls yet, so take them into account here. */
    for (const struct call *c = e->calls; c != NULL; c = c->next) {
        stands = c->type == ZKE_EV_CONTEND || (stands && c->type != ZKE_EV_WITHDRAW);
    }
    if (stands) {
        return mu_fail(err, -EALREADY, "election zk: already standing for election");
    }
    struct call *c = call_create(ZKE_EV_CONTEND);
    zke_member_encode(&c->info, self);
    /* Decode the data again, as the other masters do. They would ignore a znode that they
     * cannot decode. */
    struct mu_member seen;
    int rc =
        zke_member_decode(ZKE_LABEL_JSON, mu_buf_str(&c->info), c->info.len, &seen, err);
    if (rc < 0) {
        call_free(c);
        return mu_wrap(
            err, MU_E_INVALID,
            "election zk: other masters could not decode this master's id and address");
    }
    plug_member_release(&seen);
    plug_member_copy(&c->self, self);
    call_later(e, c);
    return 0;
}

static void zke_withdraw(void *instance, mu_cb cb, void *arg)
{
    struct zke *e = instance;
    struct withdrawal *w = plug_alloc(sizeof(*w));
    struct withdrawal **end = &e->withdrawals;
    while (*end != NULL) {
        end = &(*end)->next;
    }
    *w = (struct withdrawal){.cb = cb, .arg = arg};
    *end = w;
    call_later(e, call_create(ZKE_EV_WITHDRAW));
}

static int zke_detect(void *instance, struct mu_error *err)
{
    (void)err; /* cannot fail */
    call_later(instance, call_create(ZKE_EV_DETECT));
    return 0;
}

static int
zke_watch_members(void *instance, mu_members_cb cb, void *arg, struct mu_error *err)
{
    (void)err; /* cannot fail */
    struct zke *e = instance;
    e->members_cb = cb;
    e->members_arg = arg;
    call_later(e, call_create(ZKE_EV_WATCH));
    return 0;
}

/* ZooKeeper never assigns a sequence number twice, so the name of the znode still
 * identifies this member. The request cannot delete the znode of a newer candidate. */
static int zke_depose_marked(void *instance,
                             const struct mu_member *member,
                             uint64_t mark,
                             const char *proof,
                             struct mu_error *err)
{
    struct zke *e = instance;
    const char *znode = zke_znode_of(e->machine, member);
    if (znode == NULL) {
        return mu_fail(err, MU_E_NOT_FOUND, "election zk: '%s' is not the leader",
                       member->id);
    }
    if (e->session == NULL || !zks_is_ready(e->session)) {
        return mu_fail(err, MU_E_UNAVAILABLE, "election zk: out of touch with ZooKeeper");
    }
    e->host->log(e->host, MU_WARN, "deposing the leader", "id=%s znode=%s proof=%s",
                 member->id, znode, proof);
    char path[PATH_SIZE];
    (void)snprintf(path, sizeof(path), "%s/%s", e->url.path, znode);
    zke_mark_delete(e->host, e->session, path, mark);
    return 0;
}

static int zke_depose(void *instance,
                      const struct mu_member *member,
                      const char *proof,
                      struct mu_error *err)
{
    return zke_depose_marked(instance, member, ZKE_ANY_MARK, proof, err);
}

static int zke_change_mark(void *instance, mu_mark_cb cb, void *arg, struct mu_error *err)
{
    struct zke *e = instance;
    const char *own = zke_own_znode(e->machine);
    if (own == NULL || e->session == NULL) {
        return mu_fail(err, MU_E_UNAVAILABLE, "election zk: this master does not lead");
    }
    char path[PATH_SIZE];
    (void)snprintf(path, sizeof(path), "%s/%s", e->url.path, own);
    zke_mark_change(e->session, path, &e->info, cb, arg);
    return 0;
}

static int zke_raise_epoch(void *instance, uint64_t epoch, struct mu_error *err)
{
    struct zke *e = instance;
    const char *own = zke_own_znode(e->machine);
    if (own == NULL || e->session == NULL) {
        return mu_fail(err, MU_E_UNAVAILABLE, "election zk: this master does not lead");
    }
    uint64_t offset = zke_raised_offset(e->machine, epoch);
    if (offset == 0) {
        return mu_fail(err, MU_E_INVALID,
                       "election zk: the epochs cannot be raised above %" PRIu64
                       ", so the registry is probably damaged",
                       epoch);
    }
    /* Each store asks for its own epoch, and a later one must not lower the offset. */
    if (offset > e->raised_offset) {
        e->raised_offset = offset;
        zke_offset_write(e->host, e->session, e->url.path, own, offset);
    }
    return 0;
}

static uint64_t zke_lease(void *instance)
{
    const struct zke *e = instance;
    return zke_lease_ms(e->machine);
}

static void each_problem(void *instance, mu_problem_cb cb, void *arg)
{
    const struct zke *e = instance;
    const char *text = e->ensemble != NULL ? zke_ensemble_problem(e->ensemble) : NULL;
    if (text != NULL) {
        cb(arg, text, true);
    }
}

const struct mu_problem_calls zke_problems = {sizeof(zke_problems), each_problem, NULL};

static bool is_probed_host_down(void *instance, const char *hostname)
{
    const struct zke *e = instance;
    return zke_probes_is_down(&e->probes, hostname);
}

const struct plug_host_probe_calls zke_host_probes = {sizeof(zke_host_probes),
                                                      is_probed_host_down};

/* ---- life ---- */

struct zke *
zke_driver_create(const struct mu_host *host, struct zks_url url, uint64_t timeout_ms)
{
    struct zke *e = plug_alloc(sizeof(*e));
    e->host = host;
    e->probes.host = host;
    e->url = url;
    e->timeout_ms = timeout_ms;
    e->calls_end = &e->calls;
    /* The core passes the id of this master when it calls contend. */
    e->machine = zke_machine_create("");
    mu_buf_init(&e->info, INFO_MAX_BYTES);
    return e;
}

int zke_driver_show_as_marathon(struct zke *e, const char *path, struct mu_error *err)
{
    return zke_marathon_create(e->host, &e->url, e->timeout_ms, path, &e->marathon, err);
}

void zke_driver_start(struct zke *e)
{
    e->session = zks_open(e->host, &e->url, e->timeout_ms, &session_events, e);
    if (zke_stands(e->machine)) { /* the core has called contend before start */
        act_as_candidate(e);
    }
}

void zke_driver_stop(struct zke *e, mu_cb stopped_cb, void *arg)
{
    e->is_stopping = true;
    e->stopped_cb = stopped_cb;
    e->stopped_arg = arg;
    arm_turn(e);
}

void zke_driver_destroy(struct zke *e)
{
    if (e == NULL) {
        return;
    }
    while (e->calls != NULL) {
        struct call *c = e->calls;
        e->calls = c->next;
        call_free(c);
    }
    while (e->withdrawals != NULL) {
        struct withdrawal *w = e->withdrawals;
        e->withdrawals = w->next;
        free(w);
    }
    zke_machine_destroy(e->machine);
    zke_marathon_destroy(e->marathon);
    zks_url_release(&e->url);
    mu_buf_release(&e->info);
    free(e);
}

const struct mu_election_ops zke_ops = {
    .struct_size = sizeof(struct mu_election_ops),
    .listen = zke_listen,
    .contend = zke_contend,
    .withdraw = zke_withdraw,
    .detect = zke_detect,
    .depose = zke_depose,
    .lease_ms = zke_lease,
    .watch_members = zke_watch_members,
    .change_mark = zke_change_mark,
    .depose_marked = zke_depose_marked,
    .raise_epoch = zke_raise_epoch,
};
