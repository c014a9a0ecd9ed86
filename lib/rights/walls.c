/* See walls.h. */
#include "rights/walls.h"

#include "apps/app_borrows.h"
#include "apps/app_network.h"
#include "apps/app_of_task.h"
#include "apps/app_secrets.h"
#include "apps/secret_names.h"
#include "apps/task_files.h"
#include "apps/task_key.h"
#include "containers/compose_labels.h"
#include "containers/docker_options.h"
#include "containers/images/pins.h"
#include "interfaces/isolation.h"
#include "kit/alloc.h"
#include "kit/no_work.h"
#include "kit/texts.h"
#include "rights/commands.h"
#include "rights/job_rights.h"
#include "rights/settings.h"
#include "rights/verdict.h"
#include "services/traffic/basic_auth.h"

#define REACHES_TOO_FAR "Your role may not reach hosts or other groups."
#define IS_NOT_YOURS                                                                     \
    "Only an administrator may change a service that is stored with this."

enum { WHY_MAX = 4096 };

/* ---- looking things up ---- */

static void on_present_app(void *arg, const void *row)
{
    *(struct mu_app **)arg = mu_app_ref(((const struct mu_app_row *)row)->app);
}

static struct mu_app *present_app(const struct mu_core *core, const char *id)
{
    struct mu_app *app = NULL;
    if (core->query(core, MU_Q_APPS, id, on_present_app, &app) <= 0) {
        (void)core->query(core, MU_Q_PODS, id, on_present_app, &app);
    }
    return app;
}

/* ---- stored definitions that a change would steer ---- */

struct steering {
    const struct plug_viewer *v;
    /* What changes. Each may be NULL. */
    const char *app_id, *secret;
    const struct mu_app *next; /* the coming definition of app_id */
    struct mu_buf *out;
    int status;
};

static bool is_steered(const struct steering *s, const struct mu_app *app)
{
    if (s->secret == NULL) {
        return plug_borrows_from(app, s->app_id, NULL);
    }
    struct mu_strings sources = {0};
    struct plug_secret_name name;
    bool is = false;
    plug_app_secrets(app, PLUG_SECRETS_NAMED, &sources);
    for (size_t i = 0; i < sources.count && !is; i++) {
        is = plug_secret_name(sources.v[i], &name) && strcmp(name.s, s->secret) == 0;
    }
    mu_strings_release(&sources);
    return is;
}

static void judge_steered(struct steering *s,
                          const struct mu_app *app,
                          const struct mu_app *like,
                          const char *job_id)
{
    if (s->status != 0) {
        return;
    }
    MU_AUTO_BUF(why, WHY_MAX);
    bool is_itself =
        job_id == NULL && s->next != NULL && plug_same_text(app->id, s->app_id);
    const struct plug_case c = {.v = s->v,
                                .id = app->id,
                                .is_job = job_id != NULL,
                                .like = like != NULL ? like->id : NULL,
                                .why = &why,
                                .lead = is_itself ? IS_NOT_YOURS : NULL,
                                .is_stored = true};
    int status = like != NULL ? plug_verdict_like(&c, app, like) : plug_verdict(&c, app);
    /* Another group may use this group's data or secrets without locking it out. */
    bool sets_program = plug_same_text((like != NULL ? like : app)->id, s->app_id);
    if (status == 0 && (!sets_program || plug_has_only_own(s->v, app, &why))) {
        return;
    }
    s->status = status != 0 ? status : 403;
    (void)mu_buf_printf(s->out,
                        "Only an administrator may change '%s' or use its data, because "
                        "that could reach a host or another group",
                        s->secret != NULL ? s->secret : s->app_id);
    if (plug_may(s->v, MU_ACTION_VIEW_APPS, app->id)) {
        (void)mu_buf_printf(s->out, ": the stored %s '%s' %s",
                            job_id != NULL ? "job" : "definition of",
                            job_id != NULL ? job_id : app->id, mu_buf_str(&why));
    } else {
        (void)mu_buf_puts(s->out, ", through a definition that you may not see.");
    }
}

static void on_steered_app(void *arg, const void *row)
{
    const struct mu_app *app = ((const struct mu_app_row *)row)->app;
    if (is_steered(arg, app)) {
        judge_steered(arg, app, NULL, NULL);
    }
}

static void on_steered_job(void *arg, const void *row)
{
    struct steering *s = arg;
    const struct plug_job_row *job = row;
    if (s->next != NULL && plug_job_is_like(job, s->next)) {
        judge_steered(s, job->task, s->next, job->id);
        return;
    }
    PLUG_AUTO_APP *like = job->like != NULL ? present_app(s->v->core, job->like) : NULL;
    if (is_steered(s, job->task) ||
        (like != NULL && (plug_same_text(like->id, s->app_id) || is_steered(s, like)))) {
        judge_steered(s, job->task, like, job->id);
    }
}

static int steering_refusal(struct steering *s)
{
    const struct mu_core *core = s->v->core;
    PLUG_AUTO_APP *stored = s->app_id != NULL ? present_app(core, s->app_id) : NULL;
    if (stored != NULL) {
        judge_steered(s, stored, NULL, NULL);
    }
    /* Most apps have nothing to lend, which saves the walk. */
    int apps = s->next != NULL && s->next->disk_count == 0
                   ? core->query(core, MU_Q_APPS, s->app_id, plug_ignore_row, NULL)
                   : core->query(core, MU_Q_APPS, NULL, on_steered_app, s);
    if (s->secret != NULL) {
        (void)core->query(core, MU_Q_PODS, NULL, on_steered_app, s);
    }
    int jobs = core->query(core, PLUG_Q_JOB, NULL, on_steered_job, s);
    if (s->status == 0 &&
        (apps == MU_E_UNAVAILABLE || (jobs < 0 && jobs != MU_E_UNSUPPORTED))) {
        (void)mu_buf_puts(s->out,
                          "The leader has not loaded the apps and jobs. Try again.");
        return 503;
    }
    return s->status;
}

int plug_wall_data_refusal(const struct plug_viewer *v,
                           const char *app_id,
                           struct mu_buf *out)
{
    struct steering s = {.v = v, .app_id = app_id, .out = out};
    return plug_is_walled(v) ? steering_refusal(&s) : 0;
}

int plug_wall_secret_refusal(const struct plug_viewer *v,
                             const char *name,
                             struct mu_buf *out)
{
    struct steering s = {.v = v, .secret = name, .out = out};
    return plug_is_walled(v) ? steering_refusal(&s) : 0;
}

/* ---- new definitions ---- */

bool plug_wall_admits_image(const struct plug_viewer *v, const char *name)
{
    if (name == NULL || !plug_is_walled(v)) {
        return true;
    }
    if (!plug_image_is_pushed(name)) {
        return !plug_image_is_disguised(name);
    }
    name += strlen(PLUG_PUSHED_HOST);
    mu_auto_free char *app_id = plug_copy(name, strcspn(name, ":@"));
    return plug_may(v, MU_ACTION_VIEW_APPS, app_id);
}

static bool has_host_port(const struct mu_app *app, uint16_t port)
{
    bool has = false;
    for (size_t i = 0; i < app->mapping_count; i++) {
        has |= app->mappings[i].host_port == port;
    }
    return has;
}

static void check_blob_groups(const struct plug_viewer *v,
                              const struct mu_app *app,
                              const struct mu_app *had,
                              struct mu_buf *why)
{
    for (size_t i = 0; why->len == 0 && i < app->files.count; i++) {
        const struct mu_task_file *f = &app->files.v[i];
        if (f->kind == MU_FILE_BLOB && !plug_wall_admits_image(v, f->source) &&
            !plug_files_have_blob(&had->files, f->source)) {
            (void)mu_buf_puts(why, "has a 'blob' of another group in 'files'.");
        }
    }
}

/* These members reach other groups, and not the host. A definition keeps the
 * dependencies, images and ports that it has. */
static bool stays_in_group(const struct plug_viewer *v,
                           const struct mu_app *app,
                           const struct mu_app *had,
                           struct mu_buf *why)
{
    static const struct mu_app nothing;
    had = had != NULL ? had : &nothing;
    if (app->network_mode == MU_APP_NET_BRIDGE && plug_isolates_groups(v->host)) {
        (void)mu_buf_puts(why,
                          "is on a bridge, which --isolate_groups cannot divide. Set "
                          "'networks' to [{\"mode\": \"container\", \"name\": "
                          "\"muster\"}], or apply with --network=private.");
    } else if (app->network_mode == MU_APP_NET_BRIDGE &&
               had->network_mode != MU_APP_NET_BRIDGE &&
               plug_bridge_gives_access(v->host, app->id)) {
        (void)mu_buf_puts(why, "is on a bridge, and another project is still open to all "
                               "containers there. Set "
                               "'networks' to [{\"mode\": \"container\", \"name\": "
                               "\"muster\"}], or apply with --network=private.");
    }
    /* The name then means an ordinary network, and jobs like the app get the host's. */
    if (plug_names_private_network(app) &&
        mu_core_flag(v->core, "private_network").is_off) {
        (void)mu_buf_puts(why, "is in the network 'muster', but the masters have "
                               "--no-private_network. Use the mode container/bridge.");
    }
    for (size_t i = 0; why->len == 0 && i < app->dependencies.count; i++) {
        const char *id = app->dependencies.v[i];
        if (!plug_may(v, MU_ACTION_VIEW_APPS, id) &&
            !plug_is_listed(&had->dependencies, id)) {
            (void)mu_buf_printf(why, "has '%s' in 'dependencies'. Name only your apps.",
                                id);
        }
    }
    for (size_t i = 0; why->len == 0 && i < plug_image_count(app); i++) {
        const char *name = plug_image_at(app, i).name;
        if (!plug_wall_admits_image(v, name) &&
            (i >= plug_image_count(had) ||
             !plug_same_text(name, plug_image_at(had, i).name))) {
            (void)mu_buf_puts(why, "has an 'image' of another group. Push your own.");
            plug_note_refused(v, "image", "It belongs to another group. Push your own.");
        }
    }
    check_blob_groups(v, app, had, why);
    for (size_t i = 0; why->len == 0 && i < app->mapping_count; i++) {
        uint16_t port = app->mappings[i].host_port;
        mu_auto_free char *text = plug_format("%u", (unsigned)port);
        if (port != 0 && !plug_may(v, MU_ACTION_CLAIM_PORTS, text) &&
            !has_host_port(had, port)) {
            (void)mu_buf_printf(
                why, "has the 'hostPort' %s, which your --ports lack. Write 0.", text);
            mu_auto_free char *setting = plug_setting_format("ports", text);
            plug_note_refused(v, setting,
                              "An administrator can add this port to your --ports.");
        }
    }
    if (why->len == 0 && !plug_has_only_own(v, app, why)) {
        mu_auto_free char *reason = plug_format("The service %s", mu_buf_str(why));
        plug_note_refused(v, "secrets", reason);
    }
    return why->len == 0;
}

/* All groups share the names of a host's containers. A definition keeps its name. */
static int name_verdict(const struct plug_case *c,
                        const struct mu_app *app,
                        const struct mu_app *had)
{
    const char *name = mu_pairs_get(&app->labels, PLUG_LABEL_CONTAINER_NAME);
    if (name == NULL || plug_is_own_container_name(app->id, name) ||
        (had != NULL &&
         plug_same_text(name, mu_pairs_get(&had->labels, PLUG_LABEL_CONTAINER_NAME)))) {
        return 0;
    }
    mu_auto_free char *setting = plug_setting_format("container_name", name);
    return plug_verdict_of_harm(
        c, &(struct plug_harm){PLUG_HARM_SETTING, setting, "the container name", name,
                               "Take the group's name and one more word."});
}

/* `status` is the verdict on the definition's harms. */
static int role_refusal(const struct plug_case *c,
                        int status,
                        const struct mu_app *app,
                        const struct mu_app *had,
                        const char *job_id,
                        struct mu_buf *out)
{
    status = status != 0 ? status : name_verdict(c, app, had);
    if (status == 0 && stays_in_group(c->v, app, had, c->why)) {
        return 0;
    }
    const char *kind = app->pod != NULL ? "pod" : "app";
    (void)mu_buf_printf(out, REACHES_TOO_FAR " The %s '%s' %s",
                        job_id != NULL ? "job" : kind, job_id != NULL ? job_id : app->id,
                        mu_buf_str(c->why));
    return status != 0 ? status : 403;
}

static int
lenders_refusal(const struct plug_viewer *v, const struct mu_app *app, struct mu_buf *out)
{
    /* This comes first, so that the answer tells nothing about hidden lenders. */
    int status = plug_borrow_refusal(v, app, out);
    for (size_t i = 0; status == 0 && i < app->borrows.count; i++) {
        const struct plug_borrow b = plug_borrow_at(app, i);
        status = plug_wall_data_refusal(v, b.lender, out);
    }
    return status;
}

int plug_wall_app_refusal(const struct plug_viewer *v,
                          const struct mu_app *app,
                          struct mu_buf *out)
{
    if (!plug_is_walled(v)) {
        return 0;
    }
    MU_AUTO_BUF(why, WHY_MAX);
    PLUG_AUTO_APP *had = present_app(v->core, app->id);
    const struct plug_case c = {
        .v = v, .id = app->id, .why = &why, .lead = REACHES_TOO_FAR};
    /* Advice is of no use if the app belongs to the administrators. */
    bool is_own =
        had == NULL || plug_verdict(&(struct plug_case){.v = v, .id = app->id}, had) == 0;
    int status =
        is_own ? role_refusal(&c, plug_verdict(&c, app), app, had, NULL, out) : 0;
    if (status != 0) {
        return status;
    }
    status = steering_refusal(
        &(struct steering){.v = v, .app_id = app->id, .next = app, .out = out});
    return status != 0 ? status : lenders_refusal(v, app, out);
}

static int
job_verdict(struct plug_case c, const struct plug_job_row *job, const struct mu_app *like)
{
    c.like = job->like;
    return job->like != NULL ? plug_verdict_like(&c, job->task, like)
                             : plug_verdict(&c, job->task);
}

int plug_wall_job_refusal(const struct plug_viewer *v,
                          const struct plug_job_row *job,
                          const struct plug_job_row *had,
                          struct mu_buf *out)
{
    if (!plug_is_walled(v)) {
        return 0;
    }
    MU_AUTO_BUF(why, WHY_MAX);
    struct plug_case c = {.v = v, .id = job->task->id, .is_job = true, .why = &why};
    /* Active runs keep the stored definition, which no later check would see. */
    int status = had != NULL ? job_verdict(c, had, NULL) : 0;
    if (status != 0 || (had != NULL && !plug_has_only_own(v, had->task, &why))) {
        (void)mu_buf_printf(out,
                            "Only an administrator may change the job '%s', but you may "
                            "delete it. Its stored definition %s",
                            job->id, mu_buf_str(&why));
        return status != 0 ? status : 403;
    }
    c.lead = REACHES_TOO_FAR;
    PLUG_AUTO_APP *like = job->like != NULL ? present_app(v->core, job->like) : NULL;
    /* The app may change later, so the job scheduler judges each run again. */
    status = role_refusal(&c, job_verdict(c, job, like), job->task,
                          had != NULL ? had->task : NULL, job->id, out);
    status =
        status != 0 || like == NULL ? status : plug_wall_data_refusal(v, like->id, out);
    status = status != 0 || like == NULL ? status : lenders_refusal(v, like, out);
    return status != 0 ? status : lenders_refusal(v, job->task, out);
}

/* ---- tasks and frameworks ---- */

static void on_entered_task(void *arg, const void *row)
{
    const struct mu_app *app = ((const struct mu_app_task_row *)row)->app;
    if (app != NULL && *(struct mu_app **)arg == NULL) {
        *(struct mu_app **)arg = mu_app_ref(app);
    }
}

struct lender_search {
    const char *volume_id;
    char *app_id;
};

static void on_lending_home(void *arg, const void *row)
{
    struct lender_search *s = arg;
    const struct mu_home_row *h = row;
    for (size_t i = 0; i < h->volume_count; i++) {
        if (plug_same_text(h->volumes[i].persistence_id, s->volume_id)) {
            mu_text_set(&s->app_id, h->app_id);
        }
    }
}

static bool may_write_borrowed(const struct plug_viewer *v,
                               const struct mu_task_info *t,
                               struct mu_buf *why)
{
    bool may = true;
    for (size_t i = 0; may && i < t->borrowed_volumes.count; i++) {
        struct lender_search s = {.volume_id = t->borrowed_volumes.v[i].value};
        (void)v->core->query(v->core, MU_Q_HOMES, NULL, on_lending_home, &s);
        may = s.app_id != NULL && plug_may(v, MU_ACTION_CHANGE_APPS, s.app_id) &&
              plug_wall_data_refusal(v, s.app_id, why) == 0;
        free(s.app_id);
    }
    return may;
}

bool plug_wall_admits_shell(const struct plug_viewer *v, const struct mu_task_info *t)
{
    if (!plug_is_walled(v)) {
        return true;
    }
    MU_AUTO_BUF(why, 4096);
    if (plug_is_task_of_run(t->id.s)) {
        const char *like = plug_like_of_task(t);
        struct plug_app_id path;
        const struct plug_case c = {.v = v, .id = path.s, .is_job = true, .like = like};
        return plug_app_of_task(t->id.s, &path) && plug_verdict_of_run(&c, t) == 0 &&
               may_write_borrowed(v, t, &why) &&
               (like == NULL || plug_wall_data_refusal(v, like, &why) == 0);
    }
    /* The task's own version counts, because the app may have lost a member since. */
    PLUG_AUTO_APP *app = NULL;
    struct plug_task_key key;
    (void)v->core->query(v->core,
                         plug_container_of_task(t->id.s) != NULL ? MU_Q_POD_INSTANCES
                                                                 : MU_Q_APP_TASKS,
                         plug_task_key(t->id.s, &key), on_entered_task, &app);
    return app != NULL &&
           plug_verdict(&(struct plug_case){.v = v, .id = app->id}, app) == 0 &&
           plug_wall_data_refusal(v, app->id, &why) == 0 &&
           lenders_refusal(v, app, &why) == 0;
}

struct own_framework {
    const struct mu_core *core;
    const char *id;
    bool is_own;
};

static void on_own_scheduler(void *arg, const void *row)
{
    struct own_framework *s = arg;
    s->is_own =
        plug_same_text(((const struct mu_scheduler_row *)row)->framework_id, s->id);
}

/* Another framework with that name gives away only its own tasks. */
static void on_own_framework(void *arg, const void *row)
{
    struct own_framework *s = arg;
    const struct mu_framework_row *f = row;
    s->is_own |=
        strcmp(f->id, s->id) == 0 &&
        (f->is_former ||
         plug_same_text(mu_core_flag(s->core, "jobs_framework_name").text, f->name));
}

bool plug_wall_admits_framework(const struct plug_viewer *v, const char *id)
{
    struct own_framework s = {v->core, id, !plug_is_walled(v)};
    if (!s.is_own) {
        (void)v->core->query(v->core, MU_Q_SCHEDULER, NULL, on_own_scheduler, &s);
    }
    if (!s.is_own) {
        (void)v->core->query(v->core, MU_Q_FRAMEWORKS, id, on_own_framework, &s);
    }
    return s.is_own;
}

/* ---- variables ---- */

/* `keys` is a list as in docker_options.h. NULL: all. */
static void hide_pair_values(struct mu_pairs *pairs, const char *keys)
{
    struct mu_pairs shown = {0};
    for (size_t i = 0; i < pairs->count; i++) {
        const struct mu_pair *p = &pairs->v[i];
        mu_pairs_add(&shown, p->key,
                     keys == NULL || plug_option_is_in(keys, p->key) ? PLUG_HIDDEN
                                                                     : p->value);
    }
    mu_pairs_release(pairs);
    *pairs = shown;
}

struct mu_app *plug_app_shown(const struct plug_viewer *v, const struct mu_app *app)
{
    if (plug_sees_variables(v, app->id)) {
        return mu_app_ref(app);
    }
    struct mu_app *shown = mu_app_clone(app);
    if (!plug_sees_app_commands(v, app)) {
        plug_hide_commands(shown);
    }
    hide_pair_values(&shown->env, NULL);
    hide_pair_values(&shown->parameters, " env e hook-env ");
    for (size_t i = 0; shown->pod != NULL && i < shown->pod->container_count; i++) {
        hide_pair_values(&shown->pod->containers[i].command.env, NULL);
    }
    plug_auth_hide(shown, PLUG_HIDDEN);
    mu_files_release(&shown->files);
    for (size_t i = 0; i < app->files.count; i++) {
        const struct mu_task_file *f = &app->files.v[i];
        bool is_name = f->kind == MU_FILE_SECRET || f->kind >= MU_FILE_FOLDER;
        mu_files_add(&shown->files, is_name ? f->kind : MU_FILE_TEXT, f->path,
                     is_name ? f->source : PLUG_HIDDEN)
            ->mode = f->mode;
    }
    return shown;
}
