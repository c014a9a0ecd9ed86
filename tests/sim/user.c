/* The user creates, scales, changes, restarts and deletes apps, and kills tasks. The user
 * remembers which commands were acknowledged, and sends one command per app at a time.
 *
 * Some commands go to a standby, which passes them on to the leader that it knows. If a
 * command has not reached a leader, the standby tries again for a while. If the command
 * has reached a leader, the standby does not repeat it, because the leader may have
 * executed it. */
#include "sim.h"

#include <string.h>

static const char *const commands[] = {"forever 1", "forever 2", "forever 3", "flaky 1",
                                       "flaky 2"};

static void copy(char *out, const char *text)
{
    (void)snprintf(out, 32, "%s", text);
}

#define TRIES_MAX 40
#define TRY_AGAIN_MS 500

static void end_wish(struct app_truth *t)
{
    t->token = 0;
    mu_app_unref(t->wish.app);
    mu_strings_release(&t->wish.ids);
    t->wish = (struct user_command){0};
}

/* No answer will come. The registry may have stored the command or not. */
static void be_unsure(struct app_truth *t)
{
    end_wish(t);
    t->unsure = true;
    t->maybe_exists = t->want_exists;
    t->maybe_instances = t->want_instances;
    memcpy(t->maybe_cmd, t->want_cmd, sizeof(t->maybe_cmd));
}

/* Return true if the standby still runs and can pass the leader's answer to the user. */
static bool passes(const struct sim *s, const struct app_truth *t)
{
    return s->masters[t->via].up && !sim_is_cut(s, t->via) && !sim_is_cut(s, t->asked) &&
           !sim_apart(s, t->asked, t->via);
}

void sim_user_reply(struct sim *s, uint64_t token, const struct scheduler_reply *reply)
{
    for (size_t i = 0; i < s->app_count; i++) {
        struct app_truth *t = &s->apps[i];
        if (t->token == 0 || t->token != token) {
            continue;
        }
        if (reply->status == 0) {
            sim_check_acknowledged(s, t);
            t->stopped = t->stopped && t->wish.type != MU_CMD_APPS_PUT;
        }
        if (t->via != MASTERS_MAX && !passes(s, t)) {
            be_unsure(t); /* the answer is lost */
            return;
        }
        end_wish(t);
        sim_note(s, "the user is answered %d for %s", reply->status, t->id);
        if (reply->status == 0 && !sim_chance(s, s->faults.lost_reply)) {
            s->acknowledged++;
            t->exists = t->want_exists;
            t->instances = t->want_instances;
            copy(t->cmd, t->want_cmd);
            t->unsure = false;
        } else if (reply->status == MU_E_NOT_FOUND || reply->status == MU_E_EXISTS ||
                   reply->status == MU_E_CONFLICT || reply->status == MU_E_INVALID ||
                   reply->status == MU_E_LIMIT) {
            return; /* the leader refused the command, so nothing has changed */
        } else {
            be_unsure(t); /* the outcome is unknown, or the answer is lost */
        }
    }
}

/* Master k has died or stopped leading. Commands that it was executing or passing on get
 * no answer. */
void sim_user_master_died(struct sim *s, size_t k)
{
    for (size_t i = 0; i < s->app_count; i++) {
        struct app_truth *t = &s->apps[i];
        if (t->token != 0 && (t->asked == k || (t->via == k && !s->masters[k].up))) {
            be_unsure(t);
        }
    }
}

struct seen {
    struct mu_app *app; /* a copy */
};

static void take_app(void *arg, const void *row)
{
    struct seen *seen = arg;
    seen->app = mu_app_clone(((const struct mu_app_row *)row)->app);
}

static struct mu_app *look_up(struct sim *s, size_t k, const char *id)
{
    struct seen seen = {0};
    (void)scheduler_query(s->masters[k].scheduler, &s->now, sim_view(id, MU_Q_APPS), id,
                          take_app, &seen);
    return seen.app;
}

static void execute(struct sim *s, struct app_truth *t)
{
    /* Use a copy, because the answer may arrive inside sim_command(), and the answer
     * clears t->wish. */
    const struct user_command wish = t->wish;
    const struct mu_app *apps[] = {wish.app};
    const char *ids[] = {wish.id[0] != '\0' ? wish.id : t->id};
    bool is_put = wish.type == MU_CMD_APPS_PUT;
    struct mu_command_request cmd = {
        .struct_size = sizeof(cmd),
        .type = wish.type,
        .apps = is_put ? apps : NULL,
        .app_count = is_put,
        .ids = is_put ? NULL : ids,
        .id_count = !is_put,
        .again = ids,
        .again_count = is_put && wish.app->reruns,
        .force = wish.force,
        .wipe = wish.wipe,
        .client_ip = "10.0.0.2",
        .uri = "/v2/apps",
    };
    struct mu_strings many = {0};
    mu_strings_copy(&many, &wish.ids);
    if (many.count > 0) {
        cmd.ids = (const char *const *)many.v;
        cmd.id_count = many.count;
    }
    if (wish.app != NULL) {
        (void)mu_app_ref(wish.app);
    }
    sim_command(s, t->asked, &cmd, t->token);
    mu_app_unref(wish.app);
    mu_strings_release(&many);
}

/* A standby passes the command on to the leader that it knows. */
static void on_pass(struct sim *s, struct event *e)
{
    struct app_truth *t = &s->apps[e->agent];
    if (!sim_master_runs(s, e) || t->token != e->token) {
        return;
    }
    size_t k = s->masters[e->master].told_leader;
    bool reached = k != MASTERS_MAX && s->masters[k].up && !sim_is_cut(s, k) &&
                   !sim_is_cut(s, e->master) && !sim_apart(s, k, e->master);
    bool frozen = reached && s->masters[k].frozen_until > s->now.mono_ms;
    if (frozen || !reached ||
        !sim_takes(s, k, NULL)) { /* no leader has got the command yet */
        if (++t->wish.tries > TRIES_MAX) {
            end_wish(t); /* the standby answers 503, and nothing has changed */
            return;
        }
        struct event *again =
            sim_master_later(s, e->master, TRY_AGAIN_MS, "pass", on_pass);
        again->agent = e->agent;
        again->token = e->token;
        return;
    }
    s->passed_on++;
    t->asked = k;
    execute(s, t);
}

/* Choose a random master. Return MASTERS_MAX if it leads or cannot be reached. */
static size_t a_standby(struct sim *s, size_t leader)
{
    size_t k = sim_rand(s, 0, s->master_count - 1);
    const struct master_node *n = &s->masters[k];
    bool fits =
        k != leader && n->up && n->frozen_until <= s->now.mono_ms && !sim_is_cut(s, k);
    return fits ? k : MASTERS_MAX;
}

static void submit(struct sim *s, struct app_truth *t)
{
    t->wish.force = sim_rand(s, 0, 1) == 0 || t->wish.type == MU_CMD_DEPLOYMENT_STOP;
    t->token = ++s->command_token;
    t->asked_ms = s->now.mono_ms;
    bool kills =
        t->wish.type == MU_CMD_TASKS_KILL || t->wish.type == MU_CMD_VOLUME_RESTORE;
    t->killed_ms = kills ? s->now.mono_ms : t->killed_ms;
    s->commands++;
    sim_note(s, "the user wants %s: %s, %u instances of '%s'", t->id,
             t->want_exists ? "there" : "gone", t->want_instances, t->want_cmd);
    t->via = sim_chance(s, s->faults.by_standby) ? a_standby(s, t->asked) : MASTERS_MAX;
    if (t->via == MASTERS_MAX) {
        execute(s, t);
        return;
    }
    struct event *e = sim_master_later(s, t->via, sim_rand(s, 0, 20), "pass", on_pass);
    e->agent = (size_t)(t - s->apps);
    e->token = t->token;
    t->asked = MASTERS_MAX; /* no leader has got the command yet */
}

static void put(struct sim *s, struct app_truth *t, struct mu_app *app)
{
    t->wish.type = MU_CMD_APPS_PUT;
    t->wish.app = app;
    (void)mu_app_ref(app);
    t->want_exists = true;
    t->want_instances = app->instances;
    copy(t->want_cmd, sim_app_cmd(app));
    submit(s, t);
}

/* Give the app requirements that some agents cannot meet. */
static void make_demanding(struct sim *s, struct mu_app *app)
{
    static const struct {
        const char *field, *value;
        uint32_t op;
    } constraints[] = {
        {"hostname", NULL, MU_OP_UNIQUE},      {"hostname", "2", MU_OP_MAX_PER},
        {"hostname", "agent[01]", MU_OP_LIKE}, {"rack", NULL, MU_OP_GROUP_BY},
        {"rack", "2", MU_OP_GROUP_BY},         {"rack", NULL, MU_OP_CLUSTER},
        {"rack", "r0", MU_OP_UNLIKE},          {"rack", NULL, MU_OP_UNIQUE},
    };
    app->cpus_milli = (int64_t)sim_rand(s, 1, 3) * 100;
    size_t i = s->seed % (2 * MU_COUNT_OF(constraints)); /* one kind per seed, or none */
    if (i < MU_COUNT_OF(constraints)) {
        struct mu_constraint *c = mu_app_add_constraint(app);
        c->field = mu_xstrdup(constraints[i].field);
        c->op = constraints[i].op;
        c->value = mu_xstrdup(constraints[i].value);
    }
}

/* mood_of() in probes.c decides whether the tasks pass these checks. */
static void add_checks(struct mu_app *app)
{
    static const uint32_t protocols[] = {MU_CHECK_HTTP, MU_CHECK_COMMAND};
    for (size_t i = 0; i < MU_COUNT_OF(protocols); i++) {
        struct mu_check *m = mu_checks_add(&app->checks);
        m->purpose = MU_CHECK_HEALTH;
        m->protocol = protocols[i];
        m->has_port = protocols[i] != MU_CHECK_COMMAND;
        m->port = m->has_port ? 8080 : 0;
        m->path = m->has_port ? mu_xstrdup("/health") : NULL;
        m->command = m->has_port ? NULL : mu_xstrdup("true");
        m->interval_ms = 10000;
        m->timeout_ms = 5000;
        m->grace_ms = 20000;
        m->max_failures = 3;
    }
    struct mu_check *ready = mu_checks_add(&app->checks);
    ready->purpose = MU_CHECK_READINESS;
    ready->protocol = MU_CHECK_HTTP;
    /* The registry stores only the name of a readiness check's port. */
    ready->port_name = mu_xstrdup("http");
    ready->path = mu_xstrdup("/ready");
    ready->interval_ms = 5000;
    ready->timeout_ms = 2000;
}

static void create(struct sim *s, struct app_truth *t)
{
    struct mu_app *app = mu_app_create();
    mu_text_set(&app->id, t->id);
    mu_text_set(&app->cmd, commands[sim_rand(s, 0, MU_COUNT_OF(commands) - 1)]);
    app->instances = (uint32_t)sim_rand(s, 0, s->crowded ? 6 : 3);
    app->cpus_milli = 100;
    app->mem_milli = 64000;
    static const uint32_t shares[] = {0, 500000, 1000000};
    app->upgrade.min_health_ppm = shares[sim_rand(s, 0, 2)];
    app->upgrade.max_over_ppm = shares[sim_rand(s, 0, 2)];
    if (sim_rand(s, 0, 2) == 0) {
        mu_app_add_port(app)->protocol = mu_xstrdup("tcp");
    }
    if (s->crowded) {
        make_demanding(s, app);
    }
    if (strncmp(t->id, "/group/", 7) == 0) {
        add_checks(app);
        /* The seed decides, so that the random numbers of a run stay the same. */
        mu_text_set(&app->role, s->seed % 3 == 1 ? "group" : NULL);
    }
    if (sim_is_pod(t->id)) {
        sim_make_pod(app);
    }
    sim_add_download(s, app);
    if (sim_is_resident(t->id)) {
        sim_make_resident(s, app);
    }
    app->quick_failover =
        sim_notices_silence(s) && !sim_is_resident(t->id) && sim_rand(s, 0, 3) > 0;
    sim_add_release(s, app);
    put(s, t, app);
    mu_app_unref(app);
}

struct victim {
    char id[MU_ID_MAX];
    char home[40];
};

static void take_task(void *arg, const void *row)
{
    struct victim *v = arg;
    (void)snprintf(v->id, sizeof(v->id), "%s", ((const struct mu_app_task_row *)row)->id);
}

/* Choose any home, even if no task runs in it. */
static void take_home(void *arg, const void *data)
{
    struct victim *v = arg;
    const struct mu_home_row *row = data;
    (void)snprintf(v->id, sizeof(v->id), "%s",
                   row->task_id != NULL ? row->task_id : row->id);
    (void)snprintf(v->home, sizeof(v->home), "%s", row->uuid);
}

/* Kill a task without scaling the app. The scheduler must replace the task. An instance
 * with volumes may also be wiped, or be replaced by one with kept data. */
static void kill_one(struct sim *s, struct app_truth *t, const struct mu_app *app)
{
    struct victim v = {{0}, {0}};
    const struct scheduler *scheduler = s->masters[t->asked].scheduler;
    bool wipe = sim_is_resident(t->id) && sim_rand(s, 0, 1) == 0;
    bool restores = false;
    if (sim_is_resident(t->id) && sim_choose_dropped(s, t->asked, app, v.id)) {
        wipe = true;
    } else if (wipe) {
        (void)scheduler_query(scheduler, &s->now, MU_Q_HOMES, t->id, take_home, &v);
        /* On a crowded host, a restore could wait for room for ever. */
        mu_auto_free char *home = mu_xasprintf(".%s", v.home);
        restores = v.id[0] != '\0' && !s->crowded &&
                   sim_disk_claim(s, t->id, home, &t->wish.ids);
        mu_omap_put(restores ? &s->may_go : &s->wiped, v.home, s);
    } else {
        (void)scheduler_query(scheduler, &s->now, sim_view(t->id, MU_Q_APP_TASKS), t->id,
                              take_task, &v);
    }
    if (v.id[0] != '\0') {
        /* A kill leaves the app as it was last acknowledged. The master that was just
         * asked may show an older version, if ZooKeeper has ended its session early. */
        t->want_exists = t->exists;
        t->want_instances = t->instances;
        copy(t->want_cmd, t->cmd);
        t->wish.type = restores ? MU_CMD_VOLUME_RESTORE : MU_CMD_TASKS_KILL;
        t->wish.wipe = wipe && !restores;
        memcpy(t->wish.id, v.id, sizeof(v.id));
        submit(s, t);
    }
}

static void take_deployment(void *arg, const void *row)
{
    const struct mu_app_row *app = row;
    struct victim *v = arg;
    if (app->deployment_count > 0) {
        (void)snprintf(v->id, sizeof(v->id), "%s", app->deployments[0]);
    }
}

/* Stop the deployment of t. If there is none, change a setting that needs no restart of
 * tasks. If the user has stopped a deployment before, deploy the app again. */
static void stop_or_tune(struct sim *s, struct app_truth *t, struct mu_app *app)
{
    if (t->stopped) {
        put(s, t, app);
        return;
    }
    struct victim v = {{0}, {0}};
    (void)scheduler_query(s->masters[t->asked].scheduler, &s->now,
                          sim_view(t->id, MU_Q_APPS), t->id, take_deployment, &v);
    if (v.id[0] == '\0') {
        app->backoff_ms += 100;
        put(s, t, app);
        return;
    }
    t->stopped = true;
    t->wish.type = MU_CMD_DEPLOYMENT_STOP;
    memcpy(t->wish.id, v.id, sizeof(v.id));
    submit(s, t);
}

static void change(struct sim *s, struct app_truth *t, struct mu_app *app)
{
    uint64_t roll = t->stopped ? 8 : sim_rand(s, 0, 13);
    /* Kept volumes are rare, so the user makes use of them. */
    for (size_t i = 0; i < s->agent_count && sim_is_resident(t->id); i++) {
        roll = roll % 3 == 0 && s->agents[i].kept.count > 0 && !s->crowded ? 13 : roll;
    }
    /* A leader that still loads tasks takes only changes of definitions. */
    roll = t->stopped || sim_takes(s, t->asked, NULL) ? roll : roll % 8;
    t->want_exists = true;
    t->want_instances = app->instances;
    copy(t->want_cmd, sim_app_cmd(app));
    if (roll < 4) {
        app->instances = (uint32_t)sim_rand(s, 0, s->crowded ? 7 : 4);
        put(s, t, app);
    } else if (roll < 6 && sim_is_resident(t->id) && sim_rand(s, 0, 3) > 0) {
        sim_resize_resident(s, app);
        put(s, t, app);
    } else if (roll < 6) {
        sim_app_set_cmd(app, commands[sim_rand(s, 0, MU_COUNT_OF(commands) - 1)]);
        put(s, t, app);
    } else if (roll == 6) {
        t->wish.type = MU_CMD_APP_RESTART;
        submit(s, t);
    } else if (roll == 7) {
        t->want_exists = false;
        t->wish.type = MU_CMD_APP_DELETE;
        submit(s, t);
    } else if (roll < 12) {
        stop_or_tune(s, t, app);
    } else {
        kill_one(s, t, app);
    }
}

static void on_user(struct sim *s, struct event *e)
{
    (void)e;
    if (s->user_off) {
        return;
    }
    sim_later(s, sim_rand(s, 200, s->user_pause_ms), "user", on_user);
    struct app_truth *t = &s->apps[sim_rand(s, 0, s->app_count - 1)];
    size_t k = sim_ready(s);
    if (k != MASTERS_MAX) {
        sim_user_act(s, k, t);
    }
}

void sim_user_act(struct sim *s, size_t k, struct app_truth *t)
{
    if (t->token != 0) {
        return;
    }
    t->asked = k;
    struct mu_app *app = look_up(s, k, t->id);
    if (t->unsure) { /* ask the leader which of the two states the app has */
        t->exists = app != NULL;
        t->instances = app == NULL ? 0 : app->instances;
        copy(t->cmd, app == NULL ? "" : sim_app_cmd(app));
        t->unsure = false;
    }
    if (app == NULL) {
        create(s, t);
    } else {
        change(s, t, app);
    }
    mu_app_unref(app);
}

void sim_user_start(struct sim *s)
{
    bool has_resident_pod =
        sim_has_residents(s) && s->seed % 100000 >= SIM_RESIDENT_POD_SEEDS;
    for (size_t i = 0; i < s->app_count; i++) {
        (void)snprintf(s->apps[i].id, sizeof(s->apps[i].id),
                       i == 0 && has_resident_pod       ? "/dbpod%zu"
                       : i == 0 && sim_has_residents(s) ? "/db%zu"
                       : i % 2 == 0                     ? "/app%zu"
                       : (i + s->seed / 2) % 4 == 1     ? "/pod%zu"
                                                        : "/group/app%zu",
                       i);
    }
    sim_later(s, 1000, "user", on_user);
}

void sim_user_release(struct sim *s)
{
    for (size_t i = 0; i < APPS_MAX; i++) {
        mu_app_unref(s->apps[i].wish.app);
        s->apps[i].wish.app = NULL;
        mu_strings_release(&s->apps[i].wish.ids);
    }
}
