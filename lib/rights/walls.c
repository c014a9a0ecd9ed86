/* See walls.h. */
#include "rights/walls.h"

#include "apps/app_borrows.h"
#include "apps/app_network.h"
#include "apps/app_of_task.h"
#include "apps/app_secrets.h"
#include "apps/secret_names.h"
#include "apps/task_key.h"
#include "containers/docker_options.h"
#include "containers/images/pins.h"
#include "kit/alloc.h"
#include "kit/no_work.h"
#include "kit/texts.h"
#include "rights/harmless.h"
#include "rights/job_rights.h"
#include "services/traffic/isolation.h"

#define HIDDEN_VALUE "(hidden)"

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

/* An administrator may have given a definition the secrets or volumes of other groups. */
static bool
has_only_own(const struct plug_viewer *v, const struct mu_app *app, struct mu_buf *why)
{
    struct mu_strings sources = {0};
    plug_app_secrets(app, PLUG_SECRETS_NAMED, &sources);
    for (size_t i = 0; why->len == 0 && i < sources.count; i++) {
        if (!plug_may(v, MU_ACTION_USE_SECRETS, sources.v[i])) {
            (void)mu_buf_printf(why, "has the secret '%.200s', which your --apps lack.",
                                sources.v[i]);
        }
    }
    mu_strings_release(&sources);
    for (size_t i = 0; why->len == 0 && i < app->borrows.count; i++) {
        const struct plug_borrow b = plug_borrow_at(app, i);
        if (!plug_may(v, MU_ACTION_CHANGE_APPS, b.lender)) {
            (void)mu_buf_printf(why, "borrows from '%s', which you may not change.",
                                b.lender);
        }
    }
    return why->len == 0;
}

static void judge_steered(struct steering *s,
                          const struct mu_app *app,
                          const struct mu_app *like,
                          const char *job_id)
{
    MU_AUTO_BUF(why, 1024);
    /* Another group may use this group's data or secrets without locking it out. */
    bool sets_program = plug_same_text((like != NULL ? like : app)->id, s->app_id);
    if (s->status != 0 || ((like != NULL ? plug_is_harmless_like(app, like, &why)
                                         : plug_is_harmless(app, &why)) &&
                           (!sets_program || has_only_own(s->v, app, &why)))) {
        return;
    }
    s->status = 403;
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
        }
    }
    for (size_t i = 0; why->len == 0 && i < app->mapping_count; i++) {
        uint16_t port = app->mappings[i].host_port;
        mu_auto_free char *text = plug_format("%u", (unsigned)port);
        if (port != 0 && !plug_may(v, MU_ACTION_CLAIM_PORTS, text) &&
            !has_host_port(had, port)) {
            (void)mu_buf_printf(
                why, "has the 'hostPort' %s, which your --ports lack. Write 0.", text);
        }
    }
    return has_only_own(v, app, why);
}

static int
refuse_for_role(const char *kind, const char *id, struct mu_buf *why, struct mu_buf *out)
{
    (void)mu_buf_printf(out,
                        "Your role may not reach hosts or other groups. The %s '%s' %s",
                        kind, id, mu_buf_str(why));
    return 403;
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
    MU_AUTO_BUF(why, 1024);
    PLUG_AUTO_APP *had = present_app(v->core, app->id);
    /* Advice is of no use if the app belongs to the administrators. */
    if ((had == NULL || plug_is_harmless(had, NULL)) &&
        (!plug_is_harmless(app, &why) || !stays_in_group(v, app, had, &why))) {
        return refuse_for_role(app->pod != NULL ? "pod" : "app", app->id, &why, out);
    }
    int status = steering_refusal(
        &(struct steering){.v = v, .app_id = app->id, .next = app, .out = out});
    return status != 0 ? status : lenders_refusal(v, app, out);
}

int plug_wall_job_refusal(const struct plug_viewer *v,
                          const struct plug_job_row *job,
                          const struct plug_job_row *had,
                          struct mu_buf *out)
{
    if (!plug_is_walled(v)) {
        return 0;
    }
    MU_AUTO_BUF(why, 1024);
    /* Active runs keep the stored definition, which no later check would see. */
    if (had != NULL && (!(had->like != NULL ? plug_is_harmless_like(had->task, NULL, &why)
                                            : plug_is_harmless(had->task, &why)) ||
                        !has_only_own(v, had->task, &why))) {
        (void)mu_buf_printf(out,
                            "Only an administrator may change the job '%s', but you may "
                            "delete it. Its stored definition %s",
                            job->id, mu_buf_str(&why));
        return 403;
    }
    PLUG_AUTO_APP *like = job->like != NULL ? present_app(v->core, job->like) : NULL;
    /* The app may change later, so the job scheduler judges each run again. */
    bool ok = job->like != NULL ? plug_is_harmless_like(job->task, like, &why)
                                : plug_is_harmless(job->task, &why);
    if (!ok || !stays_in_group(v, job->task, had != NULL ? had->task : NULL, &why)) {
        return refuse_for_role("job", job->id, &why, out);
    }
    int status = like != NULL ? plug_wall_data_refusal(v, like->id, out) : 0;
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
        return plug_run_is_harmless(t) && may_write_borrowed(v, t, &why) &&
               (like == NULL || plug_wall_data_refusal(v, like, &why) == 0);
    }
    /* The task's own version counts, because the app may have lost a member since. */
    PLUG_AUTO_APP *app = NULL;
    struct plug_task_key key;
    (void)v->core->query(v->core,
                         plug_container_of_task(t->id.s) != NULL ? MU_Q_POD_INSTANCES
                                                                 : MU_Q_APP_TASKS,
                         plug_task_key(t->id.s, &key), on_entered_task, &app);
    return app != NULL && plug_is_harmless(app, NULL) &&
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
                     keys == NULL || plug_option_is_in(keys, p->key) ? HIDDEN_VALUE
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
    hide_pair_values(&shown->env, NULL);
    hide_pair_values(&shown->parameters, " env e hook-env ");
    for (size_t i = 0; shown->pod != NULL && i < shown->pod->container_count; i++) {
        hide_pair_values(&shown->pod->containers[i].command.env, NULL);
    }
    mu_files_release(&shown->files);
    for (size_t i = 0; i < app->files.count; i++) {
        const struct mu_task_file *f = &app->files.v[i];
        bool is_name = f->kind == MU_FILE_SECRET || f->kind >= MU_FILE_FOLDER;
        mu_files_add(&shown->files, is_name ? f->kind : MU_FILE_TEXT, f->path,
                     is_name ? f->source : HIDDEN_VALUE)
            ->mode = f->mode;
    }
    return shown;
}
