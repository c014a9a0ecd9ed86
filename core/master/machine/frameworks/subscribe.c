/* See subscribe.h. */
#include "master/machine/frameworks/subscribe.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <muster/log.h>

#include "base/parse.h"
#include "base/sm.h"
#include "master/machine/agents/reports.h"
#include "master/machine/counts.h"
#include "master/machine/effects.h"
#include "master/machine/frameworks/former.h"
#include "master/machine/frameworks/frameworks.h"
#include "master/machine/frameworks/roles.h"
#include "master/machine/link_table.h"
#include "master/machine/news.h"
#include "master/machine/offers/allocator/allocator.h"
#include "master/machine/offers/feedback.h"
#include "master/machine/offers/inverse.h"
#include "master/machine/offers/offers.h"
#include "master/machine/permission.h"
#include "master/machine/structs.h"
#include "master/machine/tasks/updates.h"
#include "master/machine/timers.h"

/* The limit of Mesos, which stores the time as nanoseconds in an int64. */
#define FAILOVER_MAX_MS (UINT64_C(9223372036) * 1000)

static void send_error(struct master *m, uint64_t link, const char *text)
{
    struct mu_msg msg;
    mu_msg_init(&msg, MU_MSG_ERROR);
    mu_msg_set_text(&msg, text);
    master_send(m, link, &msg);
    master_close(m, link);
}

/* msg is SUBSCRIBE or UPDATE_FRAMEWORK. */
static int check_info(const struct mu_msg *msg, struct mu_error *err)
{
    const struct mu_framework_info *info = msg->framework;
    if (msg->text != NULL) {
        return mu_fail(err, MU_E_INVALID, "%s", msg->text);
    }
    int status = master_roles_check(info, &msg->roles, err);
    if (status < 0) {
        return status;
    }
    if (info->failover_timeout_ms > FAILOVER_MAX_MS) {
        return mu_fail(err, MU_E_INVALID,
                       "The framework failover_timeout (%" PRIu64 ") is invalid",
                       info->failover_timeout_ms / 1000);
    }
    char id[MU_ID_MAX];
    return MU_ID_EMPTY(info->id)
               ? 0
               : mu_id_parse("framework id", info->id.s, id, sizeof(id), err);
}

/* --acls can limit the roles of each principal. The app scheduler of this process may
 * subscribe as any user, because each app can name its own user. */
static int check_permission(const struct master *m,
                            bool is_own,
                            const struct mu_framework_info *info,
                            struct mu_error *err)
{
    struct master_roles roles = master_framework_roles(info);
    if (m->cfg.refuses_root && !is_own && info->user != NULL && info->user[0] != '\0' &&
        mu_parse_user_is_root(info->user)) {
        return mu_fail(err, -EACCES,
                       "User 'root' is not allowed to run frameworks without "
                       "--root_submissions set");
    }
    for (size_t i = 0; i < roles.count && !is_own; i++) {
        if (!master_may_as(m, master_framework_principal(info->principal),
                           MU_ACTION_REGISTER_FRAMEWORKS, roles.v[i])) {
            return mu_fail(err, -EACCES,
                           "Not authorized to register framework in role '%s'",
                           roles.v[i]);
        }
    }
    return 0;
}

/* Check whether a framework with this id may subscribe. f is the framework with the id in
 * info, or NULL if there is none. As in Mesos, a framework that was removed never comes
 * back. */
static int check_return(const struct master *m,
                        const struct master_framework *f,
                        const struct mu_framework_info *info,
                        struct mu_error *err)
{
    bool removed = mu_map_get(&m->leadership->completed, info->id.s) != NULL ||
                   (f != NULL && f->state == FRAMEWORK_TERMINATING);
    if (removed) {
        return mu_fail(err, MU_E_INVALID, "Framework has been removed");
    }
    /* The principal must not change. After a failover, the master learns the old
     * principal from the agents. The app scheduler of this process is exempt, because it
     * has no principal. It may always subscribe with its id, even if a separate `muster
     * scheduler` process has launched the tasks. */
    if (f != NULL && !m->is_own_event) {
        const char *was = f->info.principal != NULL ? f->info.principal : "";
        const char *is = info->principal != NULL ? info->principal : "";
        if (strcmp(was, is) != 0) {
            return mu_fail(err, MU_E_INVALID,
                           "Changing framework's principal is not allowed.");
        }
    }
    return 0;
}

static bool is_same(const char *a, const char *b)
{
    return strcmp(a != NULL ? a : "", b != NULL ? b : "") == 0;
}

/* Replace the info of f. As in Mesos, its user and its checkpoint flag never change. */
static void update_info(struct master *m,
                        struct master_framework *f,
                        const struct mu_framework_info *info)
{
    struct mu_framework_info updated = {0};
    mu_framework_info_copy(&updated, info);
    updated.id = f->info.id;
    mu_text_set(&updated.user, f->info.user);
    updated.checkpoint = f->info.checkpoint;
    bool has_moved = !is_same(updated.driver, f->info.driver);
    mu_framework_info_release(&f->info);
    f->info = updated;
    if (has_moved) {
        master_driver_address_changed(m, f);
    }
    master_principal_changed(m, f);
    master_roles_changed(m, f);
}

void master_framework_heartbeat(struct master *m, struct master_framework *f)
{
    if (f->state != FRAMEWORK_CONNECTED) {
        return;
    }
    struct mu_msg msg;
    mu_msg_init(&msg, MU_MSG_HEARTBEAT);
    master_send(m, f->peer.link, &msg);
    master_timer_set(m, &f->heartbeat, TIMER_HEARTBEAT, m->cfg.framework_heartbeat_ms);
}

/* Answer SUBSCRIBE, and repeat the updates that the scheduler may have missed. */
static void greet(struct master *m, struct master_framework *f)
{
    struct mu_msg msg;
    mu_msg_init(&msg, MU_MSG_SUBSCRIBED);
    msg.framework_id = f->info.id;
    msg.heartbeat_ms = m->cfg.framework_heartbeat_ms;
    mu_msg_set_text(&msg, m->cfg.id.s);
    master_send(m, f->peer.link, &msg);
    master_framework_heartbeat(m, f);
    /* The scheduler may have ended before it acknowledged all updates of tasks and
     * operations. */
    master_resend_updates(m, f);
    master_feedback_resend(m, f);
}

/* As in Mesos, a framework has one scheduler at a time. If another scheduler is
 * connected, that scheduler gets an ERROR and must stop. */
static void connect_link(struct master *m,
                         struct master_framework *f,
                         uint64_t link,
                         const struct mu_msg *msg)
{
    struct mu_msg last;
    mu_msg_init(&last, MU_MSG_ERROR);
    mu_msg_set_text(&last, "Framework failed over");
    master_link_bind(m, &f->peer, link, &last);
    mu_msg_release(&last);
    f->to_answer = 0; /* the reconciliation was asked for on the old link */
    f->is_own = m->is_own_event;
    f->is_limited = msg->task_user != NULL;
    master_framework_move(m, f, FRAMEWORK_CONNECTED);
    master_timer_stop(m, &f->failover);
    allocator_activate_framework(&m->leadership->allocator, &f->alloc, true);
    master_roles_suppress(m, f, &msg->roles);
    master_constraints_changed(m, f, msg);
    master_formers_find(m, f);
    greet(m, f);
    master_report_on_connect(m, f);
    master_inverse_on_connect(m, f);
    for (struct master_framework *former = master_formers_next(m, f, NULL);
         former != NULL; former = master_formers_next(m, f, former)) {
        master_resend_updates(m, former);
        master_inverse_on_connect(m, former);
    }
}

static void subscribe_new(struct master *m, uint64_t link, const struct mu_msg *msg)
{
    struct mu_framework_info info = {0};
    mu_framework_info_copy(&info, msg->framework);
    bool named = !MU_ID_EMPTY(info.id);
    /* As in Mesos, the id begins with the id of this master. */
    if (!named) {
        (void)snprintf(info.id.s, sizeof(info.id.s), "%s-%04" PRIu64, m->cfg.id.s,
                       m->next_framework++);
    }
    struct master_framework *f = master_framework_create(m, &info, FRAMEWORK_CONNECTED);
    /* A framework that brings its own id may have tasks from an earlier leadership. */
    f->is_new = !named;
    mu_framework_info_release(&info);
    master_log(m, MU_INFO, "framework subscribed: framework=%s name=%s role=%s",
               f->info.id.s, f->info.name != NULL ? f->info.name : "",
               master_framework_role(&f->info));
    connect_link(m, f, link, msg);
    master_tell_framework(m, MASTER_FRAMEWORK_ADDED, f);
}

static void subscribe_again(struct master *m,
                            struct master_framework *f,
                            uint64_t link,
                            const struct mu_msg *msg)
{
    f->reregistered_ms = m->now.wall_ms;
    /* The new scheduler process does not know the old offers. */
    master_framework_end_offers(m, f);
    update_info(m, f, msg->framework);
    master_log(m, MU_INFO, "framework subscribed again: framework=%s name=%s was=%s",
               f->info.id.s, f->info.name != NULL ? f->info.name : "",
               mu_sm_name(&master_framework_sm, f->state));
    connect_link(m, f, link, msg);
    master_tell_framework(m, MASTER_FRAMEWORK_UPDATED, f);
}

void master_on_subscribe(struct master *m, uint64_t link, const struct mu_msg *msg)
{
    if (msg->framework == NULL) {
        send_error(m, link, "SUBSCRIBE without a FrameworkInfo");
        return;
    }
    const struct master_peer *peer = master_link_peer(m, link);
    struct master_framework *own = master_link_framework(m, link);
    const struct mu_framework_info *info = msg->framework;
    if (!MU_ID_EMPTY(info->id)) {
        master_count(m, COUNT_SUBSCRIPTIONS_WITH_ID);
    }
    if (peer != NULL) {
        /* A scheduler that has not got its id yet repeats SUBSCRIBE without one. */
        bool same = own != NULL &&
                    (MU_ID_EMPTY(info->id) || strcmp(info->id.s, own->info.id.s) == 0);
        if (same) {
            greet(m, own); /* SUBSCRIBE came twice on one link */
        } else {
            master_count(m, COUNT_DROPPED_MESSAGES);
        }
        return;
    }
    struct master_framework *f = master_framework_find(m, &info->id);
    struct mu_error err;
    if (check_info(msg, &err) < 0 ||
        check_permission(m, m->is_own_event, info, &err) < 0 ||
        (msg->task_user != NULL && master_limited_check_subscribe(f, msg, &err) < 0) ||
        check_return(m, f, info, &err) < 0) {
        master_log(m, MU_WARN, "framework refused: framework=%s name=%s cause=%s",
                   info->id.s, info->name != NULL ? info->name : "", err.text);
        send_error(m, link, err.text);
        return;
    }
    if (f == NULL) {
        subscribe_new(m, link, msg);
    } else {
        subscribe_again(m, f, link, msg);
    }
}

int master_framework_check(const struct master *m,
                           const struct mu_msg *msg,
                           struct mu_error *err)
{
    const struct mu_framework_info *info = msg->framework;
    const struct master_framework *f = info != NULL && m->leadership != NULL
                                           ? master_framework_find(m, &info->id)
                                           : NULL;
    if (f == NULL) {
        return mu_fail(err, MU_E_INVALID, "Framework cannot be found");
    }
    /* UPDATE_FRAMEWORK refuses a change of the user or of the checkpoint flag. SUBSCRIBE
     * silently ignores such a change. */
    if (!is_same(info->user, f->info.user)) {
        return mu_fail(err, MU_E_INVALID, "Updating 'FrameworkInfo.user' is unsupported");
    }
    if (info->checkpoint != f->info.checkpoint) {
        return mu_fail(err, MU_E_INVALID,
                       "Updating 'FrameworkInfo.checkpoint' is unsupported");
    }
    int status = check_info(msg, err);
    status = status < 0 ? status : check_permission(m, f->is_own, info, err);
    return status < 0 ? status : check_return(m, f, info, err);
}

void master_on_update_framework(struct master *m,
                                struct master_framework *f,
                                const struct mu_msg *msg)
{
    struct mu_error err;
    if (msg->framework == NULL || strcmp(msg->framework->id.s, f->info.id.s) != 0) {
        master_count(m, COUNT_DROPPED_MESSAGES);
    } else if (master_framework_check(m, msg, &err) < 0) {
        master_log(m, MU_WARN, "update of a framework refused: framework=%s cause=%s",
                   f->info.id.s, err.text);
        master_count(m, COUNT_DROPPED_MESSAGES);
    } else {
        update_info(m, f, msg->framework);
        master_roles_suppress(m, f, &msg->roles);
        master_constraints_changed(m, f, msg);
        master_tell_framework(m, MASTER_FRAMEWORK_UPDATED, f);
    }
}
