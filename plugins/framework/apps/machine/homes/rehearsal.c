/* See rehearsal.h. */
#include "machine/homes/rehearsal.h"

#include <errno.h>
#include <string.h>

#include "apps/app_borrows.h"
#include "apps/app_executor.h"
#include "apps/app_ports.h"
#include "apps/moves.h"
#include "base/alloc.h"
#include "base/check.h"
#include "containers/images/pins.h"
#include "domain/task.h"
#include "launch/task_info.h"
#include "machine/apps/apps.h"
#include "machine/emit.h"
#include "machine/machine.h"
#include "machine/tasks/ahead_info.h"
#include "machine/tasks/pod_info.h"

/* Both sides forget a rehearsal that nobody has asked about for this long. */
#define REHEARSAL_KEEP_MS 10000u

/* ---- the tasks ---- */

/* An agent gets stored secrets only for the tasks that it has. */
static void keep_secrets_of_host(const struct mu_task_info *real, struct mu_task_info *t)
{
    mu_pairs_release(&t->secret_versions);
    mu_pairs_release(&t->secret_env);
    mu_files_release(&t->files);
    for (size_t i = 0; i < real->secret_env.count; i++) {
        const struct mu_pair *e = &real->secret_env.v[i];
        if (mu_pairs_get(&real->secret_versions, e->value) == NULL) {
            mu_pairs_add(&t->secret_env, e->key, e->value);
        }
    }
    for (size_t i = 0; i < real->files.count; i++) {
        const struct mu_task_file *f = &real->files.v[i];
        if (f->kind == MU_FILE_SECRET &&
            mu_pairs_get(&real->secret_versions, f->source) == NULL) {
            mu_files_add(&t->files, f->kind, f->path, f->source)->mode = f->mode;
        }
    }
}

static void add_rehearsed(const struct mu_task_info *real, struct mu_msg *m)
{
    struct mu_task_info *t = task_info_copy(real);
    keep_secrets_of_host(real, t);
    mu_volumes_release(&t->container.volumes);
    for (size_t i = 0; i < real->container.volumes.count; i++) {
        const struct mu_volume *v = &real->container.volumes.v[i];
        if (v->host_path != NULL && v->host_path[0] == '/') {
            (void)mu_volumes_add(&t->container.volumes, v->container_path, v->host_path,
                                 v->read_only);
        }
    }
    mu_external_volumes_release(&t->externals);
    mu_port_mappings_release(&t->container.ports);
    mu_checks_release(&t->checks);
    mu_uris_release(&t->command.uris);
    t->container.force_pull = false;
    if (t->executor != NULL) {
        /* A container of a pod stands alone here. Its labels name the pod's network. */
        mu_executor_info_unref(t->executor);
        t->executor = NULL;
        mu_pairs_release(&t->labels);
    }
    mu_pairs_add(&t->labels, PLUG_LABEL_REHEARSAL, "true");
    mu_msg_add_task(m, t);
    mu_task_info_unref(t);
}

static void add_instance(const struct task_place *place, struct mu_msg *m)
{
    const struct mu_app *def = place->app;
    struct mu_resources amounts = {0};
    int rc = mu_resources_add_scalar(&amounts, "cpus", "*", def->cpus_milli, NULL);
    rc =
        rc < 0 ? rc : mu_resources_add_scalar(&amounts, "mem", "*", def->mem_milli, NULL);
    /* An amount that no list can hold fits on no host, so no launch follows. */
    if (rc == 0 && def->pod != NULL) {
        struct mu_operation group = {0};
        pod_info_build(place, &amounts, &group);
        for (size_t i = 0; i < group.task_count; i++) {
            add_rehearsed(group.tasks[i], m);
        }
        mu_operation_release(&group);
    } else if (rc == 0) {
        struct mu_task_info *real = task_info_build(place, &amounts);
        add_rehearsed(real, m);
        mu_task_info_unref(real);
    }
    mu_resources_release(&amounts);
}

static void add_user_of_home(const struct scheduler *s,
                             const struct mu_app *def,
                             const struct known_host *host,
                             bool must_fetch,
                             struct mu_msg *m)
{
    if (def->instances == 0 || def->holds_only || plug_app_has_executor(def) ||
        plug_images_are_pending(def)) {
        return;
    }
    mu_auto_free uint16_t *no_ports =
        mu_xcalloc(plug_port_count(def) + 1, sizeof(*no_ports));
    const struct task_place place = {.app = def,
                                     .task_id = m->task_id,
                                     .framework_id = s->framework_id,
                                     .agent_id = m->agent_id,
                                     .host = host->all.hostname,
                                     .default_user = s->cfg.user,
                                     .bridge_name = s->cfg.bridge_name,
                                     .host_ports = no_ports,
                                     .port_count = plug_port_count(def)};
    if (must_fetch && !ahead_info_needs_stored_secret(def)) {
        ahead_info_add(&place, NULL, m);
    }
    add_instance(&place, m);
}

/* Returns true if a user is outside the top-level group of the home's app. */
static bool add_users_of_home(const struct scheduler *s,
                              const struct sched_home *h,
                              const struct known_host *host,
                              struct mu_msg *m)
{
    bool has_stranger = false;
    if (h->is_wanted) {
        /* For a home with a task, deployments/ahead.h has done the fetching. */
        add_user_of_home(s, app_definition(s, h->app_id), host, h->task == NULL, m);
    }
    mu_omap_foreach (e, &s->borrowers) {
        const struct mu_app *def = app_definition(s, e->key);
        if (plug_borrows_from(def, h->app_id, NULL)) {
            add_user_of_home(s, def, host, true, m);
            has_stranger = has_stranger || plug_is_stranger(def->id, h->app_id);
        }
    }
    return has_stranger;
}

/* ---- the question ---- */

bool rehearsal_is_open(const struct scheduler *s,
                       const struct sched_home *h,
                       const struct known_host *host)
{
    const struct home_rehearsal *r = h->rehearsal;
    return r != NULL && strcmp(r->agent_id.s, host->all.agent_id.s) == 0 &&
           s->now.mono_ms - r->asked_ms < REHEARSAL_KEEP_MS;
}

static void
open_rehearsal(struct scheduler *s, struct sched_home *h, const struct known_host *host)
{
    const struct mu_app *def = app_definition(s, h->app_id);
    MU_PRE(def != NULL);
    /* With an earlier id, the agent would repeat its earlier answer. */
    struct mu_uuid fresh;
    ids_draw(s, HOME_NO_NUMBER, &fresh);
    free(h->rehearsal);
    h->rehearsal = MU_NEW(struct home_rehearsal);
    h->rehearsal->agent_id = host->all.agent_id;
    h->rehearsal->answer.state = MU_TASK_STAGING;
    ahead_info_id(def, fresh.s, &h->rehearsal->id);
}

int rehearsal_ask(struct scheduler *s,
                  struct sched_home *h,
                  const struct known_host *host,
                  struct mu_buf *why)
{
    /* The version is unknown behind a remote master, which cannot pass the question on.
     */
    if (host->all.version == NULL) {
        return 0;
    }
    if (!rehearsal_is_open(s, h, host)) {
        open_rehearsal(s, h, host);
    }
    struct home_rehearsal *r = h->rehearsal;
    r->asked_ms = s->homes.rehearsed_ms = s->now.mono_ms;
    struct mu_msg m;
    mu_msg_init(&m, MU_MSG_PREPARE);
    m.agent_id = r->agent_id;
    m.task_id = r->id;
    m.heartbeat_ms = REHEARSAL_KEEP_MS;
    /* The person who moves the volumes may not be allowed to see each borrower. */
    const char *said =
        add_users_of_home(s, h, host, &m) ? "see its agent's log" : r->answer.message;
    int rc = 0;
    if (r->answer.state == MU_TASK_STAGING && m.task_count > 0) {
        (void)mu_buf_printf(why, "%s finds out whether it can launch the instance%s%s",
                            host->all.hostname, said[0] != '\0' ? ": " : "", said);
        rc = -EINPROGRESS;
    } else if (r->answer.state == MU_TASK_FAILED || r->answer.state == MU_TASK_LOST) {
        (void)mu_buf_printf(why,
                            "nothing was stopped, because %s cannot launch a task that "
                            "uses the volumes: %s",
                            host->all.hostname, said);
        rc = MU_E_CONFLICT;
    }
    if (rc == -EINPROGRESS && s->link == LINK_SUBSCRIBED) {
        emit_send(s, &m);
    } else {
        mu_msg_release(&m);
    }
    if (rc != -EINPROGRESS) {
        free(mu_steal(&h->rehearsal));
    }
    return rc;
}

void rehearsal_on_message(struct scheduler *s, const struct mu_msg *m)
{
    if (m->status_count == 0 ||
        s->now.mono_ms - s->homes.rehearsed_ms >= REHEARSAL_KEEP_MS) {
        return;
    }
    mu_omap_foreach (e, &s->homes.all) {
        struct home_rehearsal *r = ((struct sched_home *)e->value)->rehearsal;
        if (r != NULL && strcmp(r->id.s, m->task_id.s) == 0 &&
            strcmp(r->agent_id.s, m->agent_id.s) == 0) {
            r->answer.state = m->statuses[0].state;
            task_status_set_message(&r->answer, m->statuses[0].message);
        }
    }
}
