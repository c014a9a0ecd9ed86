/* See launches.h. */
#include "agent/driver/launches.h"

#include <dirent.h>
#include <errno.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <unistd.h>

#include "agent/driver/attach/mount_points.h"
#include "agent/driver/disk/volumes.h"
#include "agent/driver/mounts/paths.h"
#include "agent/driver/mounts/plan.h"
#include "agent/driver/secrets.h"
#include "agent/driver/variables.h"
#include "apps/app_borrows.h"
#include "apps/applying/sent_record.h"
#include "apps/moves.h"
#include "apps/project_secrets.h"
#include "base/alloc.h"
#include "base/map.h"
#include "containers/abilities.h"
#include "containers/subpaths.h"
#include "domain/resource_forms.h"
#include "domain/task.h"
#include "interfaces/folders.h"
#include "interfaces/pushed_images.h"
#include "system/turns.h"

#define SEARCH_DOMAINS_MAX 4096u

struct launches {
    const struct mu_host *host;
    const char *work_dir, *secrets_dir;
    const struct mu_traffic_host *traffic; /* NULL: there is no resolver */
    const struct mu_secret_source *source; /* NULL: there is none */
    bool has_lost_plugins, has_warned_of_disk;
    launches_cb cb;
    void *arg;
    struct mu_map asking, resolving; /* container id -> struct launch */
};

struct launch {
    struct launches *of;
    const struct agent_containerizer *by;
    struct mu_container_id id;
    const struct mu_task_info *task;
    struct mu_task_info *copy; /* the same as `task`, if the launch changes it */
    const struct mu_task_info *original;
    char *sandbox;
    struct mu_pairs env;
    void *request;          /* to the source of secrets */
    struct mu_pairs values; /* its answer */
    void *unpacking;        /* the request to `images`, which follows */
    bool has_values_on_disk, is_accepted, has_project_files, needs_pins;
    mu_resolved_cb prepared; /* NULL: the container is launched */
    bool asks_for_digest;
    const char *digest; /* borrowed from the containerizer's callback */
    void *prepared_arg;
    const struct plug_pushed_calls *images; /* serves the task's image; NULL: nobody */
    void *images_instance;
    int status;
    struct mu_error err;
};

static struct mu_container_spec spec_of(const struct launches *l,
                                        const struct mu_container_id *id,
                                        const struct mu_task_info *task,
                                        const char *sandbox,
                                        const struct mu_pairs *env)
{
    /* Several agents can share a Docker engine. Each agent recognises its own containers
     * by agent_label. */
    return (struct mu_container_spec){
        .struct_size = sizeof(struct mu_container_spec),
        .id = *id,
        .task = task,
        .sandbox = sandbox,
        .env = env,
        .agent_label = l->work_dir,
    };
}

const struct agent_containerizer *launches_choose(const struct launches *l,
                                                  const struct agent_containerizer *all,
                                                  size_t count,
                                                  const struct mu_container_spec *what,
                                                  struct mu_error *err)
{
    /* The containerizers judge the volumes in the form in which they will get them. */
    struct mu_task_info *copy = NULL;
    struct mount_plan plan = {0};
    int rc = 0;
    if (what->task->container.volumes.count > 0) {
        copy = task_info_copy(what->task);
        rc = mount_plan_make(what->task, what->sandbox, &plan, err);
        mount_plan_list(&plan, &copy->container.volumes);
    }
    const struct mu_container_spec spec =
        spec_of(l, &what->id, copy != NULL ? copy : what->task, what->sandbox, what->env);
    const struct agent_containerizer *c =
        rc == 0 ? agent_containerizer_choose(all, count, &spec, err) : NULL;
    mount_plan_release(&plan);
    mu_task_info_unref(copy);
    return c;
}

static struct secret_places places_of(const struct launch *one)
{
    return (struct secret_places){one->of->secrets_dir, one->of->work_dir, one->id.s,
                                  &one->task->secret_versions};
}

void launches_clean_up(const char *work_dir, const char *container)
{
    mount_paths_unpin(work_dir, container); /* first: a pin can lead into the files */
    secrets_remove(work_dir, container);
}

void launches_sweep(const char *work_dir, const struct mu_map *kept)
{
    mu_auto_free char *pins = plug_pins_directory(work_dir, "");
    mu_auto_free char *files = mu_xasprintf(TASK_FILES, work_dir);
    const char *const places[] = {pins, files};
    for (size_t i = 0; i < MU_COUNT_OF(places); i++) {
        DIR *d = opendir(places[i]);
        /* NOLINTNEXTLINE(concurrency-mt-unsafe): this thread alone reads d */
        for (const struct dirent *e; d != NULL && (e = readdir(d)) != NULL;) {
            if (e->d_name[0] != '.' && mu_map_get(kept, e->d_name) == NULL) {
                launches_clean_up(work_dir, e->d_name);
            }
        }
        if (d != NULL) {
            (void)closedir(d);
        }
    }
}

static void launch_free(struct launch *one)
{
    if (one->images != NULL && !one->of->has_lost_plugins) {
        one->images->release(one->images_instance, one->task->container.image);
    }
    mu_task_info_unref(one->task);
    mu_task_info_unref(one->original);
    mu_pairs_release(&one->env);
    mu_pairs_release(&one->values);
    free(one->sandbox);
    free(one);
}

static void on_launched(void *arg,
                        int status,
                        const char *text,
                        const struct mu_container_status *container)
{
    struct launch *one = arg;
    if (status < 0 && one->is_accepted &&
        (one->prepared == NULL || plug_is_rehearsal(one->task))) {
        text = plug_hide_variables(&one->original->command.args, text);
    }
    /* The engine knows only that its pull has failed. */
    const char *cause =
        status < 0 && one->images != NULL && !one->of->has_lost_plugins
            ? one->images->trouble(one->images_instance, one->task->container.image)
            : NULL;
    mu_auto_free char *both = cause != NULL ? mu_xasprintf("%s: %s", cause, text) : NULL;
    text = both != NULL ? both : text;
    struct agent_event ev = {.type = AGENT_EV_LAUNCHED,
                             .container_id = &one->id,
                             .status = status,
                             .text = text,
                             .container = container};
    /* A containerizer that stops reports an error, although the container may still
     * start. The next agent finds out, and removes the files if it has not. */
    bool may_run = one->of->has_lost_plugins && one->is_accepted;
    if (((status < 0 && !may_run) || one->prepared != NULL) && one->copy != NULL) {
        launches_clean_up(one->of->work_dir, one->id.s);
    }
    if (one->prepared != NULL) {
        one->prepared(one->prepared_arg, status, text, one->digest);
    } else {
        one->of->cb(one->of->arg, &ev);
    }
    launch_free(one);
}

static void on_image_prepared(void *arg, int status, const char *text)
{
    on_launched(arg, status, text, NULL);
}

static void on_digest(void *arg, int status, const char *text, const char *digest)
{
    ((struct launch *)arg)->digest = digest;
    on_launched(arg, status, text, NULL);
}

static void on_failed(void *arg)
{
    struct launch *one = arg;
    on_launched(one, one->status, one->err.text, NULL);
}

static void hand_over(struct launch *one)
{
    const struct launches *l = one->of;
    const struct mu_container_spec spec =
        spec_of(l, &one->id, one->task, one->sandbox, &one->env);
    if (one->status == 0) {
        /* The journal must not contain secrets, so read them at each launch. */
        const struct secret_places at = places_of(one);
        one->status = secrets_add(&at, &one->task->secret_env, &one->env, &one->err);
    }
    if (one->status == 0 && one->copy != NULL) {
        one->status = variables_fill(one->copy, &one->env, &one->err);
    }
    if (one->status == 0 && one->asks_for_digest) {
        one->status =
            one->by->ops->resolve(one->by->instance, &spec, on_digest, one, &one->err);
    } else if (one->status == 0 && one->prepared != NULL) {
        const struct mu_containerizer_ops *ops = one->by->ops;
        one->status = (plug_is_rehearsal(one->task) ? ops->rehearse : ops->prepare)(
            one->by->instance, &spec, on_image_prepared, one, &one->err);
    } else if (one->status == 0) {
        const struct mu_containerizer_ops *ops = one->by->ops;
        TURN_CALL(ops->launch, one->status = ops->launch(one->by->instance, &spec,
                                                         on_launched, one, &one->err));
    }
    one->is_accepted = one->status == 0;
    /* The plugin calls on_launched() only if it has accepted the call. */
    if (one->status < 0) {
        (void)l->host->timer_start(l->host, 0, on_failed, one);
    }
}

static void list_volumes(const struct launches *l,
                         const struct mu_resources *r,
                         struct mu_task_info *t)
{
    struct mu_resources shared = {0};
    resources_shared(&shared, r);
    volumes_directories(l->work_dir, r, &t->own_volumes);
    volumes_directories(l->work_dir, &shared, &t->shared_volumes);
    mu_resources_release(&shared);
}

static void work_resolve(void *arg)
{
    struct launch *one = arg;
    const struct launches *l = one->of;
    struct mu_task_info *t = one->copy;
    const struct secret_places at = places_of(one);
    int rc = secrets_provide(&at, &one->values, one->sandbox, t, &one->err);
    one->has_values_on_disk = rc == SECRETS_ON_DISK;
    one->status = rc < 0 ? rc : mount_paths_resolve(t, one->sandbox, &one->err);
    if (one->status == 0 && one->needs_pins) {
        one->status = mount_paths_pin(t, l->work_dir, one->id.s, &one->err);
    }
    list_volumes(l, &t->resources, t);
    if (t->group.s[0] != '\0' && t->executor != NULL) {
        list_volumes(l, &t->executor->resources, t);
    }
    for (size_t i = 0; i < t->own_volumes.count; i++) {
        plug_sent_put_aside(t->own_volumes.v[i]);
    }
}

static void on_resolved(void *arg)
{
    struct launch *one = arg;
    struct launches *l = one->of;
    if (one->has_values_on_disk && !l->has_warned_of_disk) {
        l->has_warned_of_disk = true;
        l->host->log(l->host, MU_WARN,
                     "stored secrets lie on the disk while their tasks run, because the "
                     "host would not see a tmpfs of this agent. To keep them in memory, "
                     "mount --work_dir with the propagation rshared",
                     "work_dir=%s", l->work_dir);
    }
    if (mu_map_remove(&l->resolving, one->id.s) == NULL) {
        on_launched(one, -ECANCELED, "the launch was cancelled", NULL);
    } else {
        hand_over(one);
    }
}

static void add_name_server(const struct mu_traffic_host *t, struct launch *one)
{
    MU_AUTO_BUF(server, INET_ADDRSTRLEN);
    MU_AUTO_BUF(search, SEARCH_DOMAINS_MAX);
    t->resolver(t->arg, one->task, &server, &search);
    if (server.len == 0) {
        return;
    }
    if (one->copy == NULL) {
        one->copy = task_info_copy(one->task);
        mu_task_info_unref(one->task);
        one->task = one->copy;
    }
    one->copy->name_server = mu_buf_take(&server);
    one->copy->search_domains = search.len > 0 ? mu_buf_take(&search) : NULL;
}

static void
on_answer(void *arg, int status, const char *text, const struct mu_pairs *values);

static void begin_resolving(struct launch *one);

static void on_project_files(void *arg, const char *failure)
{
    struct launch *one = arg;
    one->has_project_files = true;
    bool is_cancelled = mu_map_remove(&one->of->resolving, one->id.s) == NULL;
    if (one->of->has_lost_plugins) {
        launch_free(one); /* the next start of the agent continues the launch */
    } else if (is_cancelled) {
        on_launched(one, -ECANCELED, "the launch was cancelled", NULL);
    } else if (failure != NULL) {
        on_launched(one, MU_E_UNAVAILABLE, failure, NULL);
    } else {
        begin_resolving(one);
    }
}

static bool awaits_project_files(struct launch *one)
{
    const struct launches *l = one->of;
    void *instance;
    const struct plug_folder_calls *calls =
        l->host->find_interface(l->host, PLUG_FOLDERS_INTERFACE, &instance);
    struct mu_strings all = {0};
    mu_strings_copy(&all, &one->task->own_volumes);
    volumes_directories(l->work_dir, &one->task->resources, &all);
    bool awaits =
        calls != NULL && calls->prepare(instance, one->task, &all, on_project_files, one);
    mu_strings_release(&all);
    return awaits;
}

static void begin_resolving(struct launch *one)
{
    struct launches *l = one->of;
    /* The files come first, because resolving creates the missing sources of mounts. */
    if (one->prepared == NULL && !one->has_project_files && !l->has_lost_plugins &&
        awaits_project_files(one)) {
        (void)mu_map_put(&l->resolving, one->id.s, one);
        return;
    }
    if (one->unpacking == NULL && plug_files_have_blob(&one->task->files, NULL)) {
        mu_auto_free char *own = mu_xasprintf(TASK_FILES "/%s", l->work_dir, one->id.s);
        (void)mu_map_put(&l->asking, one->id.s, one);
        one->unpacking =
            one->images->unpack(one->images_instance, one->copy, own, on_answer, one);
        return;
    }
    int rc = l->host->work(l->host, work_resolve, on_resolved, one);
    if (rc == 0) {
        (void)mu_map_put(&l->resolving, one->id.s, one);
    } else {
        one->status = mu_fail(&one->err, rc, "volumes: no worker: %s", mu_strerror(rc));
        hand_over(one);
    }
}

static void
on_answer(void *arg, int status, const char *text, const struct mu_pairs *values)
{
    struct launch *one = arg;
    (void)mu_map_remove(&one->of->asking, one->id.s);
    if (status < 0) {
        on_launched(one, status, text, NULL);
        return;
    }
    if (values != NULL) {
        mu_pairs_copy(&one->values, values);
    }
    begin_resolving(one);
}

static void stop_asking(const struct launch *one)
{
    if (one->unpacking != NULL) {
        one->images->cancel(one->unpacking);
    } else {
        one->of->source->cancel(one->of->source->arg, one->request);
    }
}

void launches_lose_resolver(struct launches *l)
{
    l->has_lost_plugins = true;
    mu_map_foreach (e, &l->asking) {
        struct launch *one = e->value;
        stop_asking(one);
        if (one->prepared != NULL) {
            one->prepared(one->prepared_arg, -ECANCELED, "the agent is stopping", NULL);
        }
        launch_free(one);
    }
    mu_map_release(&l->asking);
}

static void begin_launch(struct launches *l,
                         const struct agent_containerizer *by,
                         const struct mu_container_spec *what,
                         bool asks_for_digest,
                         mu_resolved_cb prepared,
                         void *arg)
{
    bool must_ask = what->task->secret_versions.count > 0;
    struct launch *one = MU_NEW(struct launch);
    *one = (struct launch){
        .of = l, .by = by, .id = what->id, .sandbox = mu_xstrdup(what->sandbox)};
    one->asks_for_digest = asks_for_digest;
    one->prepared = prepared;
    one->prepared_arg = arg;
    mu_pairs_copy(&one->env, what->env);
    bool has_mounts = what->task->container.volumes.count + what->task->files.count > 0;
    bool has_variables = what->task->container.type == MU_CONTAINER_DOCKER;
    one->copy =
        has_mounts || must_ask || has_variables ? task_info_copy(what->task) : NULL;
    one->original = mu_task_info_ref(what->task);
    /* Only root can mount. mu_container_describe() refuses a subpath without a pin. */
    one->needs_pins =
        by != NULL && geteuid() == 0 &&
        (prepared == NULL || plug_is_rehearsal(what->task)) &&
        (plug_abilities_of(by->ops, by->instance) & MU_CONTAINERIZER_OPENS_SUBPATHS) == 0;
    one->task = one->copy != NULL ? one->copy : mu_task_info_ref(what->task);
    if (l->traffic != NULL && prepared == NULL) {
        add_name_server(l->traffic, one);
    }
    if (plug_needs_image_store(one->task) && !l->has_lost_plugins &&
        (one->images = plug_pushed_find(l->host, &one->images_instance)) != NULL) {
        one->images->hold(one->images_instance, one->task->container.image);
    }
    if (by == NULL) {
        one->status = mu_fail(&one->err, MU_E_UNSUPPORTED,
                              "its containerizer is not among --containerizers");
    } else if (must_ask && l->source == NULL) {
        one->status = mu_fail(&one->err, MU_E_UNSUPPORTED,
                              "the task needs stored secrets, but this agent has no "
                              "plugin 'secrets' in --api");
    } else if (one->images == NULL && plug_files_have_blob(&one->task->files, NULL)) {
        one->status = mu_fail(&one->err, MU_E_UNSUPPORTED,
                              "its files need the agent's extension 'images'");
    } else if (must_ask) {
        (void)mu_map_put(&l->asking, one->id.s, one);
        one->request = l->source->ask(l->source->arg, one->task, on_answer, one);
        return;
    } else if (has_mounts) {
        begin_resolving(one);
        return;
    }
    hand_over(one);
}

void launches_begin(struct launches *l,
                    const struct agent_containerizer *by,
                    const struct agent_effect *fx)
{
    bool needs_plugin = l->traffic != NULL || fx->task->secret_versions.count > 0;
    needs_plugin = needs_plugin || plug_needs_image_store(fx->task) ||
                   fx->task->container.volumes.count > 0;
    if (!l->has_lost_plugins || !needs_plugin) {
        const struct mu_container_spec what = launches_spec(fx);
        begin_launch(l, by, &what, false, NULL, NULL);
    }
}

void launches_prepare(struct launches *l,
                      const struct agent_containerizer *by,
                      const struct mu_container_spec *what,
                      bool asks_for_digest,
                      mu_resolved_cb cb,
                      void *arg)
{
    if (l->has_lost_plugins) {
        cb(arg, -ECANCELED, "the agent is stopping", NULL);
    } else {
        begin_launch(l, by, what, asks_for_digest, cb, arg);
    }
}

void launches_cancel(struct launches *l, const struct mu_container_id *id)
{
    if (id == NULL) {
        launches_lose_resolver(l);
        mu_map_release(&l->resolving);
        return;
    }
    (void)mu_map_remove(&l->resolving, id->s);
    struct launch *one = mu_map_remove(&l->asking, id->s);
    if (one != NULL) {
        stop_asking(one);
        one->status = mu_fail(&one->err, -ECANCELED, "the launch was cancelled");
        hand_over(one);
    }
}

bool launches_look(const struct launches *l,
                   const struct mu_container_id *id,
                   uint64_t *out_mark,
                   struct mu_buf *text)
{
    const struct launch *one = mu_map_get(&l->asking, id->s);
    if (one != NULL && one->unpacking != NULL) {
        *out_mark = one->images->progress(one->unpacking, text);
        return true;
    }
    const char *doing = one != NULL ? "asking the leading master for its secrets"
                        : mu_map_get(&l->resolving, id->s) != NULL
                            ? "opening the directories of its volumes"
                            : "";
    (void)mu_buf_puts(text, doing);
    return doing[0] != '\0';
}

struct launches *launches_create(const struct mu_host *host,
                                 const char *work_dir,
                                 const char *secrets_dir,
                                 const struct mu_traffic_host *traffic,
                                 const struct mu_secret_source *source,
                                 launches_cb cb,
                                 void *arg)
{
    struct launches *l = MU_NEW(struct launches);
    *l = (struct launches){.host = host,
                           .work_dir = work_dir,
                           .secrets_dir = secrets_dir,
                           .source = source,
                           .cb = cb,
                           .arg = arg};
    l->traffic = traffic != NULL && traffic->resolver != NULL ? traffic : NULL;
    return l;
}

void launches_destroy(struct launches *l)
{
    if (l != NULL) {
        mu_map_release(&l->asking);
        mu_map_release(&l->resolving);
        free(l);
    }
}

/* ---- defaults of tasks ---- */

/* As in Mesos, choose the user that the task names, or else the user of its framework. If
 * neither names a user, or if --switch_user is off, the task runs as the user of the
 * agent. */
static void choose_user(const struct agent_driver_config *cfg,
                        const struct mu_msg *msg,
                        struct mu_command *command)
{
    const char *own = msg->framework_count > 0 ? msg->frameworks[0].user : NULL;
    const char *user = command->user != NULL ? command->user : own;
    bool is_used = !cfg->keep_user && user != NULL && user[0] != '\0';
    mu_text_set(&command->user, is_used ? user : NULL);
}

static void complete_task(const struct agent_driver_config *cfg,
                          const char *work_dir,
                          const struct mu_resources *reserved,
                          const struct mu_msg *msg,
                          struct mu_task_info *t)
{
    choose_user(cfg, msg, &t->command);
    volumes_add_to_container(work_dir, &t->resources, &t->container.volumes);
    /* Without the label, these do not become own_volumes, so their owners and modes stay.
     * The machine fails a task that borrows a missing volume. */
    struct mu_resources borrowed = {0};
    if (resources_borrowed(t, reserved, &borrowed, NULL) == 0) {
        volumes_add_to_container(work_dir, &borrowed, &t->container.volumes);
        if (mu_pairs_get(&t->labels, PLUG_LABEL_SHARES) != NULL) {
            volumes_directories(work_dir, &borrowed, &t->own_volumes);
            volumes_directories(work_dir, &borrowed, &t->shared_volumes);
        }
    }
    mu_resources_release(&borrowed);
    mount_points_add(work_dir, &t->externals, &t->container.volumes);
    if (t->container.type == MU_CONTAINER_DOCKER && !t->has_kill_grace) {
        t->has_kill_grace = true;
        t->kill_grace_ms = cfg->docker_grace_ms;
    }
}

void task_defaults_apply(const struct agent_driver_config *cfg,
                         const char *work_dir,
                         const struct mu_resources *reserved,
                         const struct mu_msg *msg)
{
    for (size_t i = 0; i < msg->task_count; i++) {
        /* Drop the const of the task and its executor. This is safe, because no other
         * code refers to them yet. */
        union {
            const struct mu_task_info *in;
            struct mu_task_info *out;
        } task = {.in = msg->tasks[i]};
        union {
            const struct mu_executor_info *in;
            struct mu_executor_info *out;
        } executor = {.in = task.in->executor};
        complete_task(cfg, work_dir, reserved, msg, task.out);
        if (executor.in != NULL) {
            choose_user(cfg, msg, &executor.out->command);
            volumes_add_to_container(work_dir, &executor.out->resources,
                                     &executor.out->container.volumes);
        }
    }
}
