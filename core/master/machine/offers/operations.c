/* See operations.h. */
#include "master/machine/offers/operations.h"

#include <stdlib.h>

#include <muster/log.h>

#include "base/alloc.h"
#include "domain/resource_forms.h"
#include "domain/resource_words.h"
#include "domain/uuid.h"
#include "master/machine/agents/reports.h"
#include "master/machine/effects.h"
#include "master/machine/offers/agent_resources.h"
#include "master/machine/offers/allocator/allocator.h"
#include "master/machine/offers/feedback.h"
#include "master/machine/offers/offers.h"
#include "master/machine/offers/operation_check.h"
#include "master/machine/registry_writes.h"
#include "master/machine/structs.h"

#define WORDS_MAX 16384u

static const char *type_name(uint32_t type)
{
    switch ((enum mu_operation_type)type) {
    case MU_OPERATION_LAUNCH:
        return "LAUNCH";
    case MU_OPERATION_RESERVE:
        return "RESERVE";
    case MU_OPERATION_UNRESERVE:
        return "UNRESERVE";
    case MU_OPERATION_CREATE:
        return "CREATE";
    case MU_OPERATION_DESTROY:
        return "DESTROY";
    case MU_OPERATION_GROW:
        return "GROW_VOLUME";
    case MU_OPERATION_SHRINK:
        return "SHRINK_VOLUME";
    case MU_OPERATION_LAUNCH_GROUP:
        return "LAUNCH_GROUP";
    }
    return "UNKNOWN";
}

static void refuse_at_level(struct master *m,
                            const struct master_framework *f,
                            const struct mu_operation *op,
                            int level,
                            const char *why)
{
    master_log(m, level, "operation dropped: type=%s framework=%s operation=%s cause=%s",
               type_name(op->type), f->info.id.s, op->id != NULL ? op->id : "", why);
    master_count(m, COUNT_DROPPED_OPERATIONS);
    if (op->id == NULL) {
        return; /* as in Mesos, an operation without an id gets no status */
    }
    struct mu_operation_status s = {.id = op->id, .state = MU_OPERATION_ERROR};
    struct mu_msg msg;
    mu_msg_init(&msg, MU_MSG_OPERATION_STATUS);
    s.message = mu_xstrdup(why);
    mu_msg_add_operation_status(&msg, &s);
    free(s.message);
    master_send(m, f->peer.link, &msg);
}

void master_operation_refuse(struct master *m,
                             const struct master_framework *f,
                             const struct mu_operation *op,
                             const char *why)
{
    refuse_at_level(m, f, op, MU_WARN, why);
}

/* The app scheduler repeats DESTROY and UNRESERVE until the task that borrows one of the
 * volumes has ended. Only the first refusal is a warning. */
static int level_of_refusal(struct master_agent *a, const struct mu_resources *volumes)
{
    mu_list_each (struct master_task, t, &a->tasks, on_agent) {
        for (size_t i = 0; t->is_booked && i < volumes->count; i++) {
            if (resources_check_not_lent(t->model->info, t->id, &volumes->v[i], NULL) <
                0) {
                int level = t->has_kept_volume ? MU_DEBUG : MU_WARN;
                t->has_kept_volume = true;
                return level;
            }
        }
    }
    return MU_WARN;
}

/* Refuse an operation whose resources are not in the offers. As in Mesos, the text lists
 * what is left of the offers and what the operation needs. */
static void refuse_lacking(struct master *m,
                           const struct master_framework *f,
                           struct master_agent *a,
                           const char *role,
                           const struct mu_resources *pool,
                           const struct mu_resources *needs,
                           const struct mu_operation *op)
{
    MU_AUTO_BUF(text, WORDS_MAX);
    resource_words(pool, role, &text);
    (void)mu_buf_puts(&text, " does not contain ");
    resource_words(needs, role, &text);
    int level = op->type == MU_OPERATION_UNRESERVE ? level_of_refusal(a, pool) : MU_WARN;
    refuse_at_level(m, f, op, level, mu_buf_str(&text));
}

/* Send the operation to the agent. f is NULL if an operator has requested the
 * operation. */
static void send_apply(struct master *m,
                       const struct master_framework *f,
                       const struct master_agent *a,
                       const struct mu_operation *op)
{
    struct mu_msg msg;
    mu_msg_init(&msg, MU_MSG_APPLY);
    msg.agent_id = a->info.id;
    if (f != NULL) {
        msg.framework_id = f->info.id;
    }
    mu_msg_add_operation(&msg, op);
    master_send(m, a->peer.link, &msg);
}

/* Change the agent's total and the pool. Returns false if the pool lacks `from`. */
static bool convert(struct master *m,
                    struct master_agent *a,
                    struct mu_resources *pool,
                    const struct mu_resources *from,
                    const struct mu_resources *to)
{
    struct mu_resources total = {0};
    mu_resources_copy(&total, &a->info.resources);
    bool fits = resources_convert(&total, from, to, NULL) == 0 &&
                resources_convert(pool, from, to, NULL) == 0;
    if (fits) {
        bool is_first_volume =
            resources_have_volumes(to) && !resources_have_volumes(&a->info.resources);
        master_agent_set_resources(m, a, &total);
        /* The next leader must know that the agent has volumes (agents/clones.h). */
        if (is_first_volume) {
            master_commit_drain(m, a, 0);
        }
        /* Other offers may have a shared volume that is gone or has another size. */
        mu_list_each_safe (struct master_offer, o, &a->offers, on_agent) {
            if (!mu_resources_contains(&total, &o->resources)) {
                master_offer_rescind(m, o);
            }
        }
    }
    mu_resources_release(&total);
    return fits;
}

/* Check the operation, and copy it for the agent. A volume that exists keeps the path and
 * the mode that CREATE has named. The caller releases all results, also after a failure.
 */
static int prepare(const struct operation_site *site,
                   const struct mu_operation *op,
                   struct mu_operation *out_sent,
                   struct mu_resources *out_from,
                   struct mu_resources *out_to,
                   struct mu_error *err)
{
    mu_operation_copy(out_sent, op);
    resources_as_created(&out_sent->resources, &site->a->info.resources);
    int status = operation_check(site, op, err);
    return status < 0 ? status : operation_conversion(out_sent, out_from, out_to, err);
}

bool master_operation_apply(struct master *m,
                            struct master_framework *f,
                            struct master_agent *a,
                            const char *role,
                            struct mu_resources *pool,
                            const struct mu_operation *op)
{
    const struct operation_site site = {.m = m, .f = f, .a = a, .role = role};
    struct mu_resources from = {0}, to = {0};
    struct mu_error err;
    struct mu_operation sent;
    if (prepare(&site, op, &sent, &from, &to, &err) < 0) {
        int level = op->type == MU_OPERATION_DESTROY ? level_of_refusal(a, &op->resources)
                                                     : MU_WARN;
        refuse_at_level(m, f, op, level, err.text);
        mu_operation_release(&sent);
        return false;
    }
    bool is_done = convert(m, a, pool, &from, &to);
    if (is_done &&
        (op->type == MU_OPERATION_DESTROY || op->type == MU_OPERATION_UNRESERVE)) {
        master_report_release(m, a);
    }
    if (is_done) {
        mu_uuid_draw(&m->prng, &sent.uuid);
        master_feedback_expect(m, f, a, role, &sent);
        send_apply(m, f, a, &sent);
    } else {
        refuse_lacking(m, f, a, role, pool, &from, op);
    }
    mu_operation_release(&sent);
    mu_resources_release(&from);
    mu_resources_release(&to);
    return is_done;
}

/* Replace `from` by `to` in the total of agent a. */
static int order_conversion(struct master *m,
                            struct master_agent *a,
                            const struct mu_resources *from,
                            const struct mu_resources *to,
                            struct mu_error *err)
{
    if (!mu_resources_contains(master_agent_free_resources(a), from)) {
        master_agent_rescind_offers(m, a);
    }
    struct mu_resources free_now = {0};
    mu_resources_copy(&free_now, master_agent_free_resources(a));
    bool is_done = convert(m, a, &free_now, from, to);
    if (!is_done) {
        MU_AUTO_BUF(text, WORDS_MAX);
        resource_words(&free_now, NULL, &text);
        (void)mu_buf_puts(&text, " does not contain ");
        resource_words(from, NULL, &text);
        (void)mu_fail(err, MU_E_CONFLICT, "%s", mu_buf_str(&text));
    }
    mu_resources_release(&free_now);
    return is_done ? 0 : MU_E_CONFLICT;
}

int master_operation_order(struct master *m,
                           struct master_agent *a,
                           const char *principal,
                           const struct mu_operation *op,
                           struct mu_error *err)
{
    const struct operation_site site = {.m = m, .a = a, .principal = principal};
    struct mu_resources from = {0}, to = {0};
    struct mu_operation sent;
    int status = prepare(&site, op, &sent, &from, &to, err);
    status = status == 0 ? order_conversion(m, a, &from, &to, err) : status;
    if (status == 0) {
        mu_uuid_draw(&m->prng, &sent.uuid);
        send_apply(m, NULL, a, &sent);
        if (a->in_allocator) {
            allocator_touch(&m->leadership->allocator, &a->alloc);
        }
    }
    mu_operation_release(&sent);
    mu_resources_release(&from);
    mu_resources_release(&to);
    return status;
}
