/* See links.h.
 *
 * A step of the master's state machine can close any link and free that link's struct
 * driver. So a function that needs the driver after a step must look it up again, by its
 * address or by its link. */
#include "scheduler/links.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/map.h"
#include "base/sm.h"
#include "base/vec.h"
#include "mesos/internal.pb-c.h"
#include "scheduler/address_book.h"
#include "scheduler/dial_rules.h"
#include "scheduler/events.h"
#include "wire/outbox.h"

/* Each link needs two open files. Any unknown sender can create an orphan (see enum
 * state), so orphans have a separate limit. */
enum { DRIVERS_MAX = 2048, ORPHANS_MAX = 1024 };

enum state {
    REMEMBERED, /* had a link; waits until the master leads and is ready */
    DIALING,    /* its SUBSCRIBE waits for the connection */
    LINKED,
    /* The driver believes that it has a link, but has none. It gets an error when its
     * timer expires. */
    ORPHAN,
    STATES,
};

#define TO MU_SM_TO
static const struct mu_sm_state states[STATES] = {
    [REMEMBERED] = {"remembered", MU_SM_INITIAL, TO(DIALING) | TO(ORPHAN)},
    [DIALING] = {"dialing", 0, TO(LINKED) | TO(REMEMBERED)},
    [LINKED] = {"linked", 0, TO(DIALING) | TO(REMEMBERED)},
    [ORPHAN] = {"orphan", 0, TO(DIALING) | TO(REMEMBERED)},
};
static const struct mu_sm driver_sm = {"driver of a scheduler", states, STATES};

struct driver {
    struct v0_links *links;
    uint32_t state;
    struct v0_address address;
    struct v0_address master; /* the master's address that the driver uses */
    char source[V0_IP_MAX];   /* of its last SUBSCRIBE */
    const char *principal;    /* NULL: it has not signed in to this process */
    struct v0_call subscribe; /* the last SUBSCRIBE; an orphan may have none */
    /* The master has repeated this SUBSCRIBE on the driver's behalf, and the driver has
     * sent nothing since. */
    bool is_resumed;
    bool is_accepted;       /* the master has accepted this SUBSCRIBE */
    bool was_registered;    /* the driver has subscribed again on an open link */
    bool is_leaving;        /* it has sent TEARDOWN or DEACTIVATE, or has got an error */
    struct v0_peer *peer;   /* DIALING, LINKED */
    uint64_t link;          /* LINKED */
    struct mu_timer *timer; /* ORPHAN */
};

/* An error message that is held back until the driver has been removed from the address
 * book on disk. A driver answers an error with TEARDOWN. If the master crashed while the
 * driver was still in the book, the restarted master would resume the driver's link and
 * accept that TEARDOWN. This would kill the tasks of the scheduler that has replaced the
 * driver. */
struct held_error {
    struct v0_address driver, master;
    char *text;
    bool is_next; /* the book's current write omits the driver */
};

struct v0_links {
    struct v0_links_config cfg;
    struct mu_map by_address, by_link; /* struct driver */
    struct mu_map held;                /* address -> struct held_error */
    size_t orphans;
    struct v0_book *book; /* NULL: none, or closed */
};

/* ---- the table ---- */

struct key {
    char s[24];
};

static struct key key_of(uint64_t link)
{
    struct key k;
    (void)snprintf(k.s, sizeof(k.s), "%" PRIu64, link);
    return k;
}

static struct driver *find_link(const struct v0_links *l, uint64_t link)
{
    /* This also runs for each message to an agent, so skip the look-up if possible. */
    return l->by_link.count > 0 ? mu_map_get(&l->by_link, key_of(link).s) : NULL;
}

/* Set the driver's link, where 0 means no link. Returns the previous link. */
static uint64_t set_link(struct driver *d, uint64_t link)
{
    uint64_t old = d->link;
    (void)mu_map_remove(&d->links->by_link, key_of(old).s);
    d->link = link;
    if (link != 0) {
        (void)mu_map_put(&d->links->by_link, key_of(link).s, d);
    }
    return old;
}

static struct mu_framework_info *framework_of(const struct driver *d)
{
    return d->subscribe.msg.framework;
}

static struct driver *
add(struct v0_links *l, const struct v0_address *address, const struct v0_address *master)
{
    struct driver *d = MU_NEW(struct driver);
    *d = (struct driver){
        .links = l, .state = REMEMBERED, .address = *address, .master = *master};
    (void)mu_map_put(&l->by_address, address->text, d);
    return d;
}

static void leave_state(struct driver *d)
{
    const struct mu_host *h = d->links->cfg.host;
    d->links->orphans -= d->state == ORPHAN ? 1 : 0;
    h->timer_cancel(h, mu_steal(&d->timer));
    (void)set_link(d, 0);
}

static void move(struct driver *d, enum state to)
{
    leave_state(d);
    d->state = mu_sm_move(&driver_sm, d->state, to);
    d->links->orphans += to == ORPHAN ? 1 : 0;
}

/* The address book lists the drivers that a restarted master must reconnect to, because
 * they might not notice the restart and would then wait for ever. */
static bool is_in_book(const struct driver *d)
{
    return framework_of(d) != NULL && !MU_ID_EMPTY(framework_of(d)->id) &&
           !d->is_leaving && (d->state != DIALING || d->is_resumed);
}

static void mark_leaving(struct driver *d)
{
    if (is_in_book(d)) {
        v0_book_changed(d->links->book);
    }
    d->is_leaving = true;
}

static void forget(struct driver *d)
{
    mark_leaving(d);
    leave_state(d);
    v0_peer_close(d->peer);
    (void)mu_map_remove(&d->links->by_address, d->address.text);
    mu_msg_release(&d->subscribe.msg);
    free(d);
}

struct v0_contact v0_links_contact(const struct v0_links *l, const struct v0_address *a)
{
    const struct driver *d = mu_map_get(&l->by_address, a->text);
    if (d == NULL) {
        return (struct v0_contact){.source = ""};
    }
    return (struct v0_contact){
        .is_linked = d->state == LINKED,
        .is_expected = d->is_resumed && (d->state == REMEMBERED || d->state == DIALING),
        .principal = d->principal,
        .source = d->source,
    };
}

/* ---- errors ---- */

/* Send an error, which makes the driver stop. This also works if d has no connection. */
static void send_error(struct driver *d, const char *text)
{
    Mesos__Internal__FrameworkErrorMessage m =
        MESOS__INTERNAL__FRAMEWORK_ERROR_MESSAGE__INIT;
    m.message = mu_xstrdup(text);
    if (d->peer != NULL) {
        v0_peer_send(d->peer, &m.base);
    } else {
        v0_outbox_send_once(d->links->cfg.outbox, &d->master, &d->address, &m.base);
    }
    free(m.message);
    mark_leaving(d);
}

static void drop_held(struct v0_links *l, const struct v0_address *driver)
{
    struct held_error *e = mu_map_remove(&l->held, driver->text);
    if (e != NULL) {
        free(e->text);
        free(e);
    }
}

static void hold_error(struct driver *d, const char *text)
{
    struct held_error *e = MU_NEW(struct held_error);
    *e = (struct held_error){d->address, d->master, mu_xstrdup(text), false};
    drop_held(d->links, &d->address);
    (void)mu_map_put(&d->links->held, d->address.text, e);
    mark_leaving(d);
}

static void on_book_written(void *arg)
{
    struct v0_links *l = arg;
    mu_map_foreach_safe (entry, &l->held) {
        const struct held_error *e = entry->value;
        if (e->is_next) {
            struct driver gone = {.links = l, .address = e->driver, .master = e->master};
            send_error(&gone, e->text);
            drop_held(l, &gone.address);
        }
    }
}

static int admit(struct v0_links *l, const struct v0_message *m, struct mu_error *err)
{
    const struct mu_host *h = l->cfg.host;
    return v0_dial_rules_admit(l->cfg.rules, &m->sender, m->source, h->now_ms(h), err);
}

int v0_links_refuse(struct v0_links *l,
                    const struct v0_message *m,
                    const char *text,
                    struct mu_error *err)
{
    const struct driver *known = mu_map_get(&l->by_address, m->sender.text);
    if (known != NULL && known->state != ORPHAN) {
        return 0;
    }
    int status = admit(l, m, err);
    if (status == 0) {
        struct driver stranger = {
            .links = l, .address = m->sender, .master = m->receiver};
        send_error(&stranger, text);
    }
    return status;
}

static void on_orphan_waited(void *arg)
{
    struct driver *d = arg;
    const struct mu_host *h = d->links->cfg.host;
    d->timer = NULL;
    h->log(h, MU_WARN, "driver has not registered again, and gets an error", "driver=%s",
           d->address.endpoint);
    send_error(d, "Framework disconnected: the master has restarted, or has lost its "
                  "connection to this scheduler. Start the driver again, with the id of "
                  "the framework");
    forget(d);
}

/* A driver that watches ZooKeeper registers again by itself, and an error would stop that
 * driver. So send the error only after reregister_ms. */
static void make_orphan(struct driver *d)
{
    const struct v0_links_config *cfg = &d->links->cfg;
    move(d, ORPHAN);
    d->timer = cfg->host->timer_start(cfg->host, cfg->reregister_ms, on_orphan_waited, d);
}

/* ---- the beginning of a link ---- */

static void tell_closed(const struct v0_links *l, uint64_t link)
{
    if (link != 0) {
        l->cfg.master->closed(l->cfg.master, link);
    }
}

/* As in Mesos, only a forced SUBSCRIBE replaces a connected scheduler. An unforced
 * SUBSCRIBE comes from a scheduler that has lost its master. If another scheduler has
 * taken over the framework meanwhile, that other scheduler stays. */
static bool is_replaced(const struct driver *d)
{
    const struct v0_links *l = d->links;
    uint64_t link = 0;
    const char *principal = NULL;
    /* An unknown framework has no link. */
    (void)l->cfg.master->find_framework(l->cfg.master->state, framework_of(d)->id.s,
                                        &link, &principal);
    const struct driver *other = find_link(l, link);
    /* The driver of a resumed link may have been replaced already. So a resumed link
     * yields to a driver that has sent a SUBSCRIBE itself. */
    bool yields = other != NULL && (other == d || (other->is_resumed && !d->is_resumed));
    return link != 0 && !d->subscribe.is_forced && !yields;
}

/* Give the driver a new link, and pass on its SUBSCRIBE. The driver's old link ends
 * afterwards, so that the framework is never without a scheduler. */
static void begin_link(struct driver *d)
{
    const struct v0_links *l = d->links;
    uint64_t old = d->link;
    if (is_replaced(d)) {
        send_error(d, "Framework failed over");
        forget(d);
    } else {
        if (d->state != LINKED) {
            move(d, LINKED);
        }
        (void)set_link(d, l->cfg.master->new_link(l->cfg.master));
        struct mu_msg msg;
        mu_msg_copy(&msg, &d->subscribe.msg); /* the step can free d */
        l->cfg.master->message(l->cfg.master, d->link, &msg);
        mu_msg_release(&msg);
    }
    tell_closed(l, old);
}

static void dial(struct driver *d);

/* Turn d->subscribe into the SUBSCRIBE that the driver would send if it knew that its
 * link has ended. */
static void prepare_resume(struct driver *d)
{
    d->is_resumed = true;
    d->subscribe.is_forced = false;
    /* Clear the list of suppressed roles, because the driver may have revived these roles
     * since its SUBSCRIBE. Needless offers do less harm than missing offers. */
    mu_strings_release(&d->subscribe.msg.roles);
}

static void on_opened(void *arg)
{
    begin_link(arg);
}

static void on_broken(void *arg, int status, const char *why)
{
    struct driver *d = arg;
    const struct v0_links *l = d->links;
    const struct mu_host *h = l->cfg.host;
    uint64_t link = d->link;
    d->peer = NULL;
    if (d->state == DIALING && !d->is_resumed) {
        v0_dial_log_failure(h, &d->address, d->source, why);
    } else {
        h->log(h, MU_INFO,
               link != 0 ? "connection to a driver ended" : "driver has not come back",
               "framework=%s driver=%s cause=%s", framework_of(d)->id.s,
               d->address.endpoint, why);
    }
    /* Reconnect only once. Otherwise a process that accepts each connection and closes it
     * again would cause an endless loop. */
    if (link != 0 && is_in_book(d) && !d->is_resumed && status != MU_E_NOT_FOUND) {
        prepare_resume(d);
        dial(d);
    } else {
        forget(d);
    }
    tell_closed(l, link);
}

static const struct v0_peer_events peer_events = {on_opened, on_broken};

static void dial(struct driver *d)
{
    move(d, DIALING);
    d->peer =
        v0_peer_open(d->links->cfg.outbox, &d->master, &d->address, &peer_events, d);
    if (d->peer == NULL) {
        forget(d);
    }
}

/* ---- calls ---- */

/* Agents cannot check whether a driver has signed in. They cannot find its user either,
 * because it closes its connection after each message. So they get the driver's address
 * only if neither is checked. */
static void add_address(const struct driver *d, struct mu_framework_info *info)
{
    const struct v0_links_config *cfg = &d->links->cfg;
    bool is_checked = cfg->must_sign_in || cfg->master->core->sign_in.checks_local_users;
    mu_text_set(&info->driver, is_checked ? NULL : d->address.text);
}

static void store_subscribe(struct driver *d, struct v0_call *call)
{
    mu_msg_release(&d->subscribe.msg);
    mu_msg_move(&d->subscribe.msg, &call->msg);
    d->subscribe.is_forced = call->is_forced;
    d->is_resumed = d->is_accepted = d->is_leaving = d->was_registered = false;
    add_address(d, framework_of(d));
}

/* A SUBSCRIBE from an address that has a link. */
static void subscribe_linked(struct driver *d, struct v0_call *call)
{
    const struct v0_links *l = d->links;
    const char *id = call->msg.framework->id.s;
    bool is_same = strcmp(id, framework_of(d)->id.s) == 0;
    /* A driver repeats its first SUBSCRIBE until the answer arrives. Only a driver's
     * first SUBSCRIBE is forced or lacks a framework id. The master's state machine
     * answers each repetition and changes nothing. */
    bool is_repeated = (id[0] == '\0' || (is_same && call->is_forced)) &&
                       !d->is_resumed && !d->is_leaving;
    if (is_repeated) {
        l->cfg.master->message(l->cfg.master, d->link, &call->msg);
        return;
    }
    /* The driver has ignored offers while it looked for its master, and may still hold
     * older offers. DEACTIVATE makes the master rescind all offers to this framework. */
    uint64_t link = d->link;
    bool was_registered = is_same && !call->is_forced && !d->is_resumed;
    struct mu_msg deactivate;
    mu_msg_init(&deactivate, MU_MSG_DEACTIVATE);
    l->cfg.master->message(l->cfg.master, link, &deactivate);
    d = find_link(l, link);
    if (d != NULL) {
        store_subscribe(d, call);
        d->was_registered = was_registered;
        v0_book_changed(l->book);
        begin_link(d);
    }
}

int v0_links_subscribe(struct v0_links *l,
                       const struct v0_message *m,
                       const char *principal,
                       struct v0_call *call,
                       struct mu_error *err)
{
    struct driver *d = mu_map_get(&l->by_address, m->sender.text);
    if (d != NULL && d->state == LINKED) {
        subscribe_linked(d, call);
        return 0;
    }
    bool is_dialing = d != NULL && d->state == DIALING;
    if (!is_dialing && l->by_address.count - l->orphans >= DRIVERS_MAX) {
        return mu_fail(err, MU_E_LIMIT, "this master has %d drivers already",
                       DRIVERS_MAX);
    }
    int status = is_dialing ? 0 : admit(l, m, err);
    if (status < 0) {
        return status;
    }
    d = d != NULL ? d : add(l, &m->sender, &m->receiver);
    mark_leaving(d);           /* its address book entry is out of date */
    drop_held(l, &d->address); /* a new process may have the address */
    d->principal = principal;
    memcpy(d->source, m->source, sizeof(d->source));
    store_subscribe(d, call);
    if (!is_dialing) {
        d->master = m->receiver;
        dial(d);
    }
    return 0;
}

/* A call of a driver without a link. */
static int call_unlinked(struct v0_links *l,
                         const struct v0_message *m,
                         const struct v0_call *call,
                         struct mu_error *err)
{
    struct driver *d = mu_map_get(&l->by_address, m->sender.text);
    /* A replaced scheduler gets an error, and then sends TEARDOWN or DEACTIVATE with the
     * framework id that its successor now uses. The driver of the replaced scheduler is
     * stopping, so it does not become an orphan. */
    bool is_last =
        call->msg.type == MU_MSG_TEARDOWN || call->msg.type == MU_MSG_DEACTIVATE;
    if (d == NULL && !is_last && l->orphans < ORPHANS_MAX) {
        int status = admit(l, m, err);
        if (status < 0) {
            return status;
        }
        make_orphan(add(l, &m->sender, &m->receiver));
    }
    return mu_fail(err, MU_E_NOT_FOUND,
                   "the sender of %s is not the scheduler of the framework %.100s",
                   mu_msg_type_name(call->msg.type), call->msg.framework_id.s);
}

static int update(struct driver *d, struct v0_call *call, struct mu_error *err)
{
    const struct v0_links *l = d->links;
    add_address(d, call->msg.framework);
    int status = l->cfg.master->check_update(l->cfg.master->state, &call->msg, err);
    if (status < 0) {
        send_error(d, err->text); /* v0 has no way to refuse only this call */
        return status;
    }
    mu_msg_release(&d->subscribe.msg);
    mu_msg_copy(&d->subscribe.msg, &call->msg);
    d->subscribe.msg.type = MU_MSG_SUBSCRIBE;
    v0_book_changed(l->book);
    return 0;
}

int v0_links_call(struct v0_links *l,
                  const struct v0_message *m,
                  struct v0_call *call,
                  struct mu_error *err)
{
    struct driver *d = mu_map_get(&l->by_address, m->sender.text);
    if (d == NULL || d->state != LINKED ||
        strcmp(call->msg.framework_id.s, framework_of(d)->id.s) != 0) {
        return call_unlinked(l, m, call, err);
    }
    d->is_resumed = false;
    uint32_t type = call->msg.type;
    int status = type == MU_MSG_UPDATE_FRAMEWORK ? update(d, call, err) : 0;
    if (type == MU_MSG_TEARDOWN || type == MU_MSG_DEACTIVATE) {
        mark_leaving(d);
    }
    if (status == 0 && type != MU_MSG_NONE) {
        l->cfg.master->message(l->cfg.master, d->link, &call->msg);
    }
    return status;
}

void v0_links_revoke(struct v0_links *l)
{
    const struct mu_sign_in *sign_in = &l->cfg.master->core->sign_in;
    MU_VEC(uint64_t) ended = {0};
    mu_map_foreach_safe (e, &l->by_address) {
        struct driver *d = e->value;
        if (sign_in->is_revoked(sign_in->gate, d->principal)) {
            MU_VEC_PUSH(&ended, d->link);
            send_error(d, "The credential of this framework is not valid any more");
            forget(d);
        }
    }
    /* A step of the master's machine can remove drivers, so it must not run in the loop
     * above. */
    for (size_t i = 0; i < ended.count; i++) {
        tell_closed(l, ended.v[i]);
    }
    MU_VEC_RELEASE(&ended);
}

/* ---- from the master ---- */

static void on_event(void *arg, const ProtobufCMessage *m)
{
    const struct driver *d = arg;
    v0_peer_send(d->peer, m);
}

/* The master has accepted the SUBSCRIBE. */
static void note_subscribed(struct driver *d, const struct mu_framework_id *id)
{
    const struct v0_links *l = d->links;
    const struct mu_host *h = l->cfg.host;
    framework_of(d)->id = *id;
    d->is_accepted = true;
    v0_book_changed(l->book);
    h->log(h, MU_INFO, d->is_resumed ? "link to a driver resumed" : "driver registered",
           "framework=%s driver=%s principal=%s", id->s, d->address.endpoint,
           d->principal != NULL ? d->principal : "-");
}

bool v0_links_send(struct v0_links *l, uint64_t link, const struct mu_msg *msg)
{
    struct driver *d = find_link(l, link);
    if (d == NULL) {
        return false;
    }
    if (msg->type == MU_MSG_SUBSCRIBED) {
        note_subscribed(d, &msg->framework_id);
    } else if (msg->type == MU_MSG_ERROR && l->book != NULL && d->is_accepted &&
               is_in_book(d)) {
        hold_error(d, msg->text);
        return true;
    } else if (msg->type == MU_MSG_ERROR) {
        mark_leaving(d);
    }
    /* Send no SUBSCRIBED on a resumed link, because the driver has not asked for it. A
     * new process at the same address would mistake the message for the answer to its own
     * SUBSCRIBE, and so take over the framework of the old process. */
    if (msg->type != MU_MSG_SUBSCRIBED || !d->is_resumed) {
        const struct v0_reader reader = {l->cfg.self, d->master.text, framework_of(d),
                                         d->was_registered};
        v0_events_each(msg, &reader, on_event, d);
    }
    return true;
}

static void stand_by(struct driver *d)
{
    if (!is_in_book(d)) {
        forget(d); /* the driver has left, or will repeat its SUBSCRIBE or call */
    } else if (d->state != REMEMBERED) {
        v0_peer_close(mu_steal(&d->peer));
        move(d, REMEMBERED);
        prepare_resume(d);
    }
}

void v0_links_close(struct v0_links *l, uint64_t link)
{
    struct driver *d = find_link(l, link);
    if (d == NULL) {
        return;
    }
    if (!l->cfg.master->is_open(l->cfg.master)) {
        stand_by(d);
        return;
    }
    /* If the driver is not leaving, an operator has removed the framework. Without an
     * error, the driver would never notice. */
    if (!d->is_leaving) {
        send_error(d, "Framework has been removed");
    }
    forget(d);
}

void v0_links_resume(struct v0_links *l)
{
    mu_map_foreach_safe (e, &l->by_address) {
        struct driver *d = e->value;
        /* The credentials may have changed with the restart, and only the driver can
         * prove that it has valid credentials. So the master does not resume the link,
         * but waits for the driver to sign in and register again. */
        if (d->state == REMEMBERED && l->cfg.must_sign_in && d->principal == NULL) {
            make_orphan(d);
        } else if (d->state == REMEMBERED) {
            dial(d);
        }
    }
}

void v0_links_stand_by(struct v0_links *l)
{
    mu_map_foreach_safe (e, &l->by_address) {
        stand_by(e->value);
    }
}

void v0_links_forget(struct v0_links *l)
{
    mu_map_foreach_safe (e, &l->by_address) {
        struct driver *d = e->value;
        if (d->state == REMEMBERED) {
            forget(d);
        }
    }
}

/* ---- life ---- */

static void on_entry(void *arg, const struct v0_entry *entry)
{
    struct v0_links *l = arg;
    if (mu_map_get(&l->by_address, entry->driver->text) != NULL) {
        return;
    }
    struct driver *d = add(l, entry->driver, entry->master);
    mu_msg_init(&d->subscribe.msg, MU_MSG_SUBSCRIBE);
    add_address(d, mu_msg_set_framework(&d->subscribe.msg, entry->framework));
    prepare_resume(d);
}

static void list_entries(void *arg, v0_entry_cb cb, void *cb_arg)
{
    const struct v0_links *l = arg;
    mu_map_foreach (e, &l->held) {
        ((struct held_error *)e->value)->is_next = true;
    }
    mu_map_foreach (e, &l->by_address) {
        const struct driver *d = e->value;
        /* An entry does not record that its framework is limited. */
        if (is_in_book(d) && d->subscribe.msg.task_user == NULL) {
            cb(cb_arg, &(struct v0_entry){&d->address, &d->master, framework_of(d)});
        }
    }
}

struct v0_links *v0_links_create(const struct v0_links_config *cfg)
{
    struct v0_links *l = MU_NEW(struct v0_links);
    l->cfg = *cfg;
    mu_map_init(&l->by_address, cfg->host->random(cfg->host));
    mu_map_init(&l->held, cfg->host->random(cfg->host));
    return l;
}

void v0_links_start(struct v0_links *l)
{
    l->book = v0_book_open(l->cfg.host, l->cfg.self->port, on_entry, list_entries,
                           on_book_written, l);
}

void v0_links_stop(struct v0_links *l, mu_cb cb, void *arg)
{
    v0_book_close(l->cfg.host, mu_steal(&l->book), cb, arg);
    v0_links_forget(l); /* the drivers stay in the address book's file */
}

void v0_links_destroy(struct v0_links *l)
{
    if (l == NULL) {
        return;
    }
    mu_map_foreach_safe (e, &l->by_address) {
        forget(e->value);
    }
    mu_map_foreach_safe (e, &l->held) {
        drop_held(l, &((struct held_error *)e->value)->driver);
    }
    mu_map_release(&l->held);
    mu_map_release(&l->by_address);
    mu_map_release(&l->by_link);
    free(l);
}
