/* See ahead.h. A preparation handles one task after the other: first the downloads, then
 * the image, because the downloads may contain the credentials for the registry. */
#include "ahead.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "apps/moves.h"
#include "base/alloc.h"
#include "base/host_calls.h"
#include "containers/abilities.h"
#include "domain/task.h"
#include "domain/texts.h"
#include "system/file.h"

#define AHEAD_KEEP_MAX_MS (24u * 3600 * 1000)
#define AHEAD_TEXT_MAX 4096u

struct preparation {
    struct fetch_ahead *of;
    struct mu_msg order; /* the first PREPARE */
    uint64_t link;       /* of the last PREPARE */
    struct mu_timer *expiry;
    char **dirs; /* one for each task; NULL: not created, taken or removed */
    size_t at;   /* the task that is being fetched */
    struct mu_container_id container;
    /* One of these two is set while the work goes on. */
    struct sandbox_job *job;
    const struct agent_containerizer *puller;
    struct mu_task_status status;
    char *digest;    /* NULL: none */
    uint64_t mark;   /* of the progress in the last answer */
    bool is_dropped; /* it waits only for the end of its work */
};

/* ---- the directories ---- */

struct ahead_removal {
    struct fetch_ahead *of;
    char *dir;
};

static void remove_on_worker(void *arg)
{
    const struct ahead_removal *r = arg;
    /* After a failure, the next start of the agent tries again. */
    (void)r->of->agent->remove_tree(r->dir, &r->of->is_stopping, NULL);
}

static void on_dir_removed(void *arg)
{
    struct ahead_removal *r = arg;
    free(r->dir);
    free(r);
}

static void remove_dir(struct preparation *p, size_t i)
{
    const struct mu_host *host = p->of->agent->host;
    struct ahead_removal *r = MU_NEW(struct ahead_removal);
    *r = (struct ahead_removal){p->of, mu_steal(&p->dirs[i])};
    if (r->dir == NULL || p->of->is_stopping ||
        host->work(host, remove_on_worker, on_dir_removed, r) < 0) {
        on_dir_removed(r);
    }
}

static void remove_dirs(struct preparation *p)
{
    for (size_t i = 0; i < p->order.task_count; i++) {
        remove_dir(p, i);
    }
}

static bool is_for(const struct mu_task_info *prepared, const struct mu_task_info *task)
{
    const struct mu_command *a = &prepared->command, *b = &task->command;
    bool is_same = strcmp(prepared->framework_id.s, task->framework_id.s) == 0 &&
                   texts_equal(prepared->container.image, task->container.image) &&
                   texts_equal(a->user, b->user) && mu_uris_equal(&a->uris, &b->uris);
    for (size_t i = 0; is_same && i < a->env.count; i++) {
        is_same = texts_equal(a->env.v[i].value, mu_pairs_get(&b->env, a->env.v[i].key));
    }
    return is_same;
}

char *fetch_ahead_take(void *ahead, const struct mu_task_info *task)
{
    struct fetch_ahead *f = ahead;
    mu_map_foreach (e, &f->preparations) {
        struct preparation *p = e->value;
        for (size_t i = 0; p->status.state == MU_TASK_FINISHED && i < p->at; i++) {
            if (p->dirs[i] != NULL && is_for(p->order.tasks[i], task)) {
                return mu_steal(&p->dirs[i]);
            }
        }
    }
    return NULL;
}

/* ---- the work ---- */

static void report_preparation(struct preparation *p)
{
    const struct mu_agent_services *a = p->of->agent;
    struct mu_msg msg = {.type = MU_MSG_PREPARED,
                         .task_id = p->order.task_id,
                         .text = p->digest,
                         .statuses = &p->status,
                         .status_count = 1};
    if (p->status.state == MU_TASK_STAGING) {
        MU_AUTO_BUF(text, AHEAD_TEXT_MAX);
        uint64_t mark = p->job != NULL ? a->sandbox_progress(p->job, &text) : 0;
        if (p->job == NULL && !a->look(a->launches, &p->container, &mark, &text)) {
            (void)agent_containerizer_look(p->puller, &p->container, &mark, &text);
        }
        task_status_set_message(&p->status,
                                text.len > 0 ? mu_buf_str(&text) : "starting to fetch");
        msg.heartbeat_ms = mark != p->mark ? 1 : 0;
        msg.latest_state = p->job == NULL ? p->order.latest_state : 0;
        p->mark = mark;
    }
    a->send(a->impl, p->link, &msg);
}

static void forget_preparation(struct preparation *p)
{
    host_timer_stop(p->of->agent->host, &p->expiry);
    (void)mu_map_remove(&p->of->preparations, p->order.task_id.s);
    p->is_dropped = true;
}

static void end_preparation(struct preparation *p, int status, const char *text)
{
    const struct mu_host *host = p->of->agent->host;
    /* The agent is stopping, which must not fail a release. The scheduler asks again. */
    if (status == -ECANCELED && !p->is_dropped) {
        forget_preparation(p);
    }
    if (status < 0 || p->is_dropped) {
        remove_dirs(p);
    }
    if (p->is_dropped) {
        mu_msg_release(&p->order);
        free(p->dirs);
        free(p->digest);
        free(p);
        return;
    }
    const char *id = p->order.task_id.s;
    if (status < 0) {
        host->log(host, MU_WARN, "fetching ahead failed", "id=%s reason=%s", id, text);
    } else {
        host->log(host, MU_INFO, "fetched ahead", "id=%s", id);
    }
    p->status.state = status == MU_E_UNAVAILABLE ? MU_TASK_LOST
                      : status < 0               ? MU_TASK_FAILED
                                                 : MU_TASK_FINISHED;
    task_status_set_message(&p->status, text);
    report_preparation(p);
}

static void fetch_next(struct preparation *p);

static void on_task_fetched(void *arg, int status, const char *text, const char *digest)
{
    struct preparation *p = arg;
    mu_text_set(&p->digest, digest);
    p->puller = NULL;
    if (p->order.tasks[p->at]->command.uris.count == 0) {
        remove_dir(p, p->at); /* it is of no use to the launch */
    }
    if (status < 0 || p->is_dropped || ++p->at == p->order.task_count) {
        end_preparation(p, status, text);
    } else {
        fetch_next(p);
    }
}

static bool has_method(const struct mu_containerizer_ops *ops, bool asks_for_digest)
{
    return asks_for_digest ? ops->resolve != NULL : ops->prepare != NULL;
}

/* Without the method, the containerizer only judges the task. */
static bool can_rehearse(const struct agent_containerizer *by)
{
    return (plug_abilities_of(by->ops, by->instance) & MU_CONTAINERIZER_REHEARSE) != 0;
}

static struct mu_container_spec spec_of_task(const struct preparation *p)
{
    static const struct mu_pairs none;
    return (struct mu_container_spec){.id = p->container,
                                      .task = p->order.tasks[p->at],
                                      .sandbox = p->dirs[p->at],
                                      .env = &none};
}

static void on_downloaded(void *arg, int status, const char *text)
{
    struct preparation *p = arg;
    const struct mu_agent_services *a = p->of->agent;
    const struct mu_container_spec spec = spec_of_task(p);
    bool asks_for_digest = p->order.latest_state == MU_PREPARE_RESOLVES;
    struct mu_error err;
    p->job = NULL;
    bool rehearses = plug_is_rehearsal(spec.task);
    if (status < 0 || p->is_dropped ||
        (spec.task->container.image == NULL && !rehearses)) {
        on_task_fetched(p, status, text, NULL);
        return;
    }
    const struct agent_containerizer *by =
        a->choose(a->launches, a->containerizers, a->containerizer_count, &spec, &err);
    if (by == NULL) {
        on_task_fetched(p, MU_E_UNSUPPORTED, err.text, NULL);
    } else if (rehearses ? !can_rehearse(by) : !has_method(by->ops, asks_for_digest)) {
        on_task_fetched(p, 0, "", NULL); /* the launch gets the image */
    } else {
        p->puller = by;
        a->prepare(a->launches, by, &spec, asks_for_digest, on_task_fetched, p);
    }
}

static void fetch_next(struct preparation *p)
{
    struct fetch_ahead *f = p->of;
    (void)snprintf(p->container.s, sizeof(p->container.s), "ahead-%" PRIu64,
                   ++f->last_number);
    p->dirs[p->at] = mu_xasprintf("%s/%s", f->root, p->container.s);
    const struct mu_container_spec spec = spec_of_task(p);
    p->job = f->agent->sandbox_prepare(f->agent->impl, &spec, on_downloaded, p);
}

static void on_pull_destroyed(void *arg, int status, const char *text)
{
    (void)arg; /* on_task_fetched() reports the end */
    (void)status;
    (void)text;
}

static void drop_preparation(struct preparation *p)
{
    forget_preparation(p);
    if (p->job != NULL) {
        p->of->agent->sandbox_cancel(p->job);
    } else if (p->puller != NULL) {
        p->of->agent->cancel(p->of->agent->launches, &p->container);
        p->puller->ops->destroy(p->puller->instance, &p->container, on_pull_destroyed,
                                NULL);
    } else {
        end_preparation(p, 0, "");
    }
}

static void on_expired(void *arg)
{
    struct preparation *p = arg;
    p->expiry = NULL;
    drop_preparation(p);
}

static struct preparation *begin_preparation(struct fetch_ahead *f,
                                             const struct mu_msg *msg)
{
    struct preparation *p = MU_NEW(struct preparation);
    p->of = f;
    mu_msg_copy(&p->order, msg);
    p->dirs = mu_xcalloc(msg->task_count, sizeof(*p->dirs));
    p->status =
        (struct mu_task_status){.task_id = msg->task_id, .state = MU_TASK_STAGING};
    (void)mu_map_put(&f->preparations, msg->task_id.s, p);
    /* The mode keeps the running tasks of the same user out. If this call fails,
     * sandbox_prepare() fails too, and reports the reason. */
    (void)!file_make_dirs(f->root, 0700, NULL);
    fetch_next(p);
    return p;
}

void fetch_ahead_on_message(void *ahead, uint64_t link, const struct mu_msg *msg)
{
    struct fetch_ahead *f = ahead;
    const struct mu_host *host = f->agent->host;
    struct preparation *p = mu_map_get(&f->preparations, msg->task_id.s);
    if (f->is_stopping || (p == NULL && msg->task_count == 0)) {
        return;
    }
    p = p != NULL ? p : begin_preparation(f, msg);
    p->link = link;
    /* Drop it at once, because the next message may begin another attempt. */
    if (msg->heartbeat_ms == 0) {
        drop_preparation(p);
        return;
    }
    uint64_t keep_ms =
        msg->heartbeat_ms < AHEAD_KEEP_MAX_MS ? msg->heartbeat_ms : AHEAD_KEEP_MAX_MS;
    host_timer_at(host, &p->expiry, host->now_ms(host) + keep_ms, on_expired, p);
    if (msg->task_count > 0) {
        report_preparation(p);
    }
}

/* ---- life ---- */

void fetch_ahead_start(struct fetch_ahead *f, const struct mu_agent_services *agent)
{
    const struct mu_host *host = agent->host;
    struct mu_error err;
    f->agent = agent;
    f->root = mu_xasprintf("%s/fetched_ahead", host->work_dir(host));
    if (agent->remove_tree(f->root, &f->is_stopping, &err) < 0) {
        host->log(host, MU_WARN, "files that were fetched ahead stay", "reason=%s",
                  err.text);
    }
    /* New names must differ from those of the directories that stay. */
    f->last_number = (uint64_t)host->wall_ms(host);
}

void fetch_ahead_stop(void *ahead)
{
    struct fetch_ahead *f = ahead;
    f->is_stopping = true;
    mu_map_foreach_safe (e, &f->preparations) {
        drop_preparation(e->value);
    }
}

void fetch_ahead_release(struct fetch_ahead *f)
{
    mu_map_release(&f->preparations);
    free(f->root);
}
