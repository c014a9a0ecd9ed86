/* Copies, moves and releases the messages of message.h. A message owns all its
 * members. */
#include "domain/message.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"

static const char *const type_names[MU_MSG_TYPE_COUNT] = {[MU_MSG_NONE] = "NONE",
#define MU_MSG_NAME(name) [MU_MSG_##name] = #name,
                                                          MU_MSG_TYPES(MU_MSG_NAME)
#undef MU_MSG_NAME
};

void mu_framework_info_release(struct mu_framework_info *f)
{
    free(f->name);
    free(f->user);
    free(f->role);
    free(f->hostname);
    free(f->principal);
    free(f->webui_url);
    free(f->driver);
    mu_strings_release(&f->roles);
    mu_pairs_release(&f->labels);
    *f = (struct mu_framework_info){0};
}

void mu_framework_info_copy(struct mu_framework_info *dst,
                            const struct mu_framework_info *src)
{
    /* This copies the id and the numbers. The lines below duplicate the strings. */
    *dst = *src;
    dst->name = mu_xstrdup(src->name);
    dst->user = mu_xstrdup(src->user);
    dst->role = mu_xstrdup(src->role);
    dst->hostname = mu_xstrdup(src->hostname);
    dst->principal = mu_xstrdup(src->principal);
    dst->webui_url = mu_xstrdup(src->webui_url);
    dst->driver = mu_xstrdup(src->driver);
    dst->roles = (struct mu_strings){0};
    mu_strings_copy(&dst->roles, &src->roles);
    dst->labels = (struct mu_pairs){0};
    mu_pairs_copy(&dst->labels, &src->labels);
}

void mu_agent_info_release(struct mu_agent_info *a)
{
    free(a->hostname);
    free(a->ip);
    free(a->version);
    free(a->containerizers);
    mu_resources_release(&a->resources);
    mu_pairs_release(&a->attributes);
    *a = (struct mu_agent_info){0};
}

void mu_agent_info_copy(struct mu_agent_info *dst, const struct mu_agent_info *src)
{
    *dst = (struct mu_agent_info){
        .id = src->id,
        .hostname = mu_xstrdup(src->hostname),
        .ip = mu_xstrdup(src->ip),
        .version = mu_xstrdup(src->version),
        .port = src->port,
        .abilities = src->abilities,
        .runtimes = src->runtimes,
        .containerizers = mu_xstrdup(src->containerizers),
    };
    mu_resources_copy(&dst->resources, &src->resources);
    mu_pairs_copy(&dst->attributes, &src->attributes);
}

void mu_offer_release(struct mu_offer *o)
{
    free(o->hostname);
    free(o->ip);
    free(o->version);
    mu_resources_release(&o->resources);
    mu_pairs_release(&o->attributes);
    free(o->role);
    mu_strings_release(&o->executors);
    *o = (struct mu_offer){0};
}

void mu_offer_copy(struct mu_offer *dst, const struct mu_offer *src)
{
    *dst = (struct mu_offer){
        .id = src->id,
        .framework_id = src->framework_id,
        .agent_id = src->agent_id,
        .hostname = mu_xstrdup(src->hostname),
        .ip = mu_xstrdup(src->ip),
        .version = mu_xstrdup(src->version),
        .port = src->port,
        .abilities = src->abilities,
        .runtimes = src->runtimes,
        .role = mu_xstrdup(src->role),
        .unavailable = src->unavailable,
    };
    mu_resources_copy(&dst->resources, &src->resources);
    mu_pairs_copy(&dst->attributes, &src->attributes);
    mu_strings_copy(&dst->executors, &src->executors);
}

const char *mu_msg_type_name(enum mu_msg_type t)
{
    MU_ASSERT(t < MU_MSG_TYPE_COUNT);
    return type_names[t];
}

int mu_msg_type_parse(const char *name)
{
    /* MU_MSG_NONE is not the type of any message. */
    for (int t = MU_MSG_NONE + 1; t < MU_MSG_TYPE_COUNT; t++) {
        if (strcmp(type_names[t], name) == 0) {
            return t;
        }
    }
    return -1;
}

void mu_msg_init(struct mu_msg *m, enum mu_msg_type type)
{
    *m = (struct mu_msg){.type = type};
}

void mu_msg_release(struct mu_msg *m)
{
    free(m->text);
    if (m->framework != NULL) {
        mu_framework_info_release(m->framework);
        free(m->framework);
    }
    if (m->agent != NULL) {
        mu_agent_info_release(m->agent);
        free(m->agent);
    }
    for (size_t i = 0; i < m->offer_count; i++) {
        mu_offer_release(&m->offers[i]);
    }
    free(m->offers);
    free(m->offer_ids);
    for (size_t i = 0; i < m->task_count; i++) {
        /* The description may have other owners, so only drop the reference. */
        mu_task_info_unref(m->tasks[i]);
    }
    free(m->tasks);
    free(m->statuses);
    for (size_t i = 0; i < m->record_count; i++) {
        mu_task_info_unref(m->records[i].info);
        mu_check_results_release(&m->records[i].results);
    }
    free(m->records);
    for (size_t i = 0; i < m->framework_count; i++) {
        mu_framework_info_release(&m->frameworks[i]);
    }
    free(m->frameworks);
    for (size_t i = 0; i < m->usage_count; i++) {
        free(m->usages[i].task_id);
        free(m->usages[i].framework_id);
    }
    free(m->usages);
    mu_checks_release(&m->checks);
    mu_check_results_release(&m->results);
    mu_strings_release(&m->roles);
    mu_strings_release(&m->task_ids);
    offer_constraints_unref(m->constraints);
    free(m->data);
    free(m->operation_id);
    free(m->task_user);
    for (size_t i = 0; i < m->operation_count; i++) {
        mu_operation_release(&m->operations[i]);
    }
    free(m->operations);
    for (size_t i = 0; i < m->operation_status_count; i++) {
        mu_operation_status_release(&m->operation_statuses[i]);
    }
    free(m->operation_statuses);
    for (size_t i = 0; i < m->executor_count; i++) {
        mu_executor_info_unref(m->executors[i]);
    }
    free(m->executors);
    *m = (struct mu_msg){0};
}

void mu_msg_move(struct mu_msg *dst, struct mu_msg *src)
{
    *dst = *src;
    /* dst owns everything now, so a release of src must free nothing. */
    *src = (struct mu_msg){0};
}

void mu_msg_copy(struct mu_msg *dst, const struct mu_msg *src)
{
    /* Copy the numbers, the ids and the text here. The calls below copy the rest. */
    *dst = (struct mu_msg){
        .type = src->type,
        .framework_id = src->framework_id,
        .agent_id = src->agent_id,
        .task_id = src->task_id,
        .uuid = src->uuid,
        .refuse_ms = src->refuse_ms,
        .heartbeat_ms = src->heartbeat_ms,
        .epoch = src->epoch,
        .has_grace = src->has_grace,
        .grace_ms = src->grace_ms,
        .mark_gone = src->mark_gone,
        .is_unlisted = src->is_unlisted,
        .latest_state = src->latest_state,
        .text = mu_xstrdup(src->text),
        .abilities = src->abilities,
        .executor_id = src->executor_id,
        .exit_status = src->exit_status,
        .context = src->context,
        .operation_id = mu_xstrdup(src->operation_id),
        .task_user = mu_xstrdup(src->task_user),
    };
    mu_msg_set_data(dst, src->data, src->data_len);
    mu_strings_copy(&dst->roles, &src->roles);
    mu_strings_copy(&dst->task_ids, &src->task_ids);
    if (src->constraints != NULL) {
        dst->constraints = offer_constraints_ref(src->constraints);
    }
    mu_checks_copy(&dst->checks, &src->checks);
    mu_check_results_copy(&dst->results, &src->results);
    if (src->framework != NULL) {
        mu_msg_set_framework(dst, src->framework);
    }
    if (src->agent != NULL) {
        mu_msg_set_agent(dst, src->agent);
    }
    for (size_t i = 0; i < src->offer_count; i++) {
        mu_msg_add_offer(dst, &src->offers[i]);
    }
    for (size_t i = 0; i < src->offer_id_count; i++) {
        mu_msg_add_offer_id(dst, &src->offer_ids[i]);
    }
    for (size_t i = 0; i < src->task_count; i++) {
        mu_msg_add_task(dst, src->tasks[i]);
    }
    for (size_t i = 0; i < src->status_count; i++) {
        mu_msg_add_status(dst, &src->statuses[i]);
    }
    for (size_t i = 0; i < src->record_count; i++) {
        mu_msg_add_record(dst, &src->records[i]);
    }
    for (size_t i = 0; i < src->framework_count; i++) {
        mu_msg_add_framework(dst, &src->frameworks[i]);
    }
    for (size_t i = 0; i < src->usage_count; i++) {
        const struct mu_task_usage *u = &src->usages[i];
        mu_msg_add_usage(dst, u->task_id, u->framework_id, &u->sample);
    }
    for (size_t i = 0; i < src->operation_count; i++) {
        mu_msg_add_operation(dst, &src->operations[i]);
    }
    for (size_t i = 0; i < src->operation_status_count; i++) {
        mu_msg_add_operation_status(dst, &src->operation_statuses[i]);
    }
    for (size_t i = 0; i < src->executor_count; i++) {
        mu_msg_add_executor(dst, src->executors[i]);
    }
}

void mu_msg_set_text(struct mu_msg *m, const char *text)
{
    free(m->text);
    m->text = mu_xstrdup(text);
}

struct mu_framework_info *mu_msg_set_framework(struct mu_msg *m,
                                               const struct mu_framework_info *f)
{
    /* Setting the framework a second time would leak the first copy. */
    MU_ASSERT(m->framework == NULL);
    m->framework = mu_xcalloc(1, sizeof(*m->framework));
    mu_framework_info_copy(m->framework, f);
    return m->framework;
}

struct mu_agent_info *mu_msg_set_agent(struct mu_msg *m, const struct mu_agent_info *a)
{
    MU_ASSERT(m->agent == NULL);
    m->agent = mu_xcalloc(1, sizeof(*m->agent));
    mu_agent_info_copy(m->agent, a);
    return m->agent;
}

/* Make space for one more item in a list. The capacity is not stored: it is always the
 * count, rounded up to a power of two. */
static void *grow(void *v, size_t count, size_t size)
{
    /* The capacity is used up only if the count is 0 or a power of two. */
    if (count != 0 && (count & (count - 1)) != 0) {
        return v;
    }
    return mu_xrealloc(v, (count == 0 ? 1 : count * 2) * size);
}

void mu_msg_add_offer(struct mu_msg *m, const struct mu_offer *o)
{
    m->offers = grow(m->offers, m->offer_count, sizeof(*m->offers));
    mu_offer_copy(&m->offers[m->offer_count++], o);
}

void mu_msg_add_offer_id(struct mu_msg *m, const struct mu_offer_id *id)
{
    m->offer_ids = grow(m->offer_ids, m->offer_id_count, sizeof(*m->offer_ids));
    m->offer_ids[m->offer_id_count++] = *id;
}

void mu_msg_add_task(struct mu_msg *m, const struct mu_task_info *t)
{
    m->tasks = grow(m->tasks, m->task_count, sizeof(*m->tasks));
    m->tasks[m->task_count++] = mu_task_info_ref(t);
}

void mu_msg_add_status(struct mu_msg *m, const struct mu_task_status *s)
{
    m->statuses = grow(m->statuses, m->status_count, sizeof(*m->statuses));
    m->statuses[m->status_count++] = *s;
}

void mu_msg_add_record(struct mu_msg *m, const struct mu_task_record *r)
{
    m->records = grow(m->records, m->record_count, sizeof(*m->records));
    struct mu_task_record *added = &m->records[m->record_count++];
    *added = *r;
    added->info = mu_task_info_ref(r->info);
    /* The pointers still belong to r, and mu_check_results_copy() would free them. */
    added->results = (struct mu_check_results){0};
    mu_check_results_copy(&added->results, &r->results);
}

void mu_msg_add_framework(struct mu_msg *m, const struct mu_framework_info *f)
{
    m->frameworks = grow(m->frameworks, m->framework_count, sizeof(*m->frameworks));
    mu_framework_info_copy(&m->frameworks[m->framework_count++], f);
}

void mu_msg_add_usage(struct mu_msg *m,
                      const char *task_id,
                      const char *framework_id,
                      const struct mu_usage_sample *sample)
{
    m->usages = grow(m->usages, m->usage_count, sizeof(*m->usages));
    m->usages[m->usage_count++] =
        (struct mu_task_usage){mu_xstrdup(task_id), mu_xstrdup(framework_id), *sample};
}

void mu_msg_set_data(struct mu_msg *m, const void *data, size_t len)
{
    free(m->data);
    m->data = len == 0 ? NULL : mu_xmemdup(data, len);
    m->data_len = len;
}

void mu_msg_add_operation(struct mu_msg *m, const struct mu_operation *o)
{
    m->operations = grow(m->operations, m->operation_count, sizeof(*m->operations));
    mu_operation_copy(&m->operations[m->operation_count++], o);
}

void mu_msg_add_operation_status(struct mu_msg *m, const struct mu_operation_status *s)
{
    m->operation_statuses = grow(m->operation_statuses, m->operation_status_count,
                                 sizeof(*m->operation_statuses));
    mu_operation_status_copy(&m->operation_statuses[m->operation_status_count++], s);
}

void mu_msg_add_executor(struct mu_msg *m, const struct mu_executor_info *e)
{
    m->executors = grow(m->executors, m->executor_count, sizeof(*m->executors));
    m->executors[m->executor_count++] = mu_executor_info_ref(e);
}
