/* See keeper.h. */
#include "keeper.h"

#include <muster/jobs.h>

#include "apps/secret_values.h"
#include "containers/images/kept.h"
#include "download.h"
#include "kit/alloc.h"
#include "kit/texts.h"
#include "platforms.h"

enum {
    SURVEY_MS = 1000,
    TESTS_MAX = 8,
    DOWNLOADS_MAX = 4,
    PROBLEMS_MAX = 5,
    GAVE_WAY_MS = 60 * 1000,
};

/* An image that a project runs. */
struct kept {
    struct img_keeper *k;
    char *claim, *image, *secret;
    char *user; /* the path of an app or job */
    bool is_used;
    int64_t login_ms, tried_login_ms; /* when the credentials were stored */
    enum img_access access;
    struct mu_strings lacking; /* the platforms for which it has no manifest */
    struct img_download *attempt;
    bool is_download;
    unsigned failures;
    char *failure; /* of the last attempt; NULL: none */
    uint64_t due_ms;
};

static uint64_t now_at(const struct img_keeper *k)
{
    return k->records->env->host->now_ms(k->records->env->host);
}

static void free_kept(struct kept *one)
{
    img_download_cancel(one->attempt);
    mu_strings_release(&one->lacking);
    free(one->claim);
    free(one->image);
    free(one->secret);
    free(one->user);
    free(one->failure);
    free(one);
}

void img_keeper_clear(struct img_keeper *k)
{
    mu_map_foreach (e, &k->by_claim) {
        free_kept(e->value);
    }
    mu_map_release(&k->by_claim);
    mu_strings_release(&k->platforms);
}

/* ---- which images are in use ---- */

struct survey {
    struct img_keeper *k;
    struct mu_map logins;   /* name of a secret -> when it was set, as an int64_t */
    struct mu_strings apps; /* those with such a secret */
};

static void note_login(void *arg, const void *data)
{
    struct survey *s = arg;
    const struct mu_secret_row *row = data;
    if (plug_is_registry_secret(row->name) && mu_map_get(&s->logins, row->name) == NULL) {
        (void)mu_map_put(&s->logins, row->name, plug_copy(&row->set_ms, sizeof(int64_t)));
    }
}

static void note_definition(void *arg, const char *path, const struct mu_app *app)
{
    struct survey *s = arg;
    const char *secret = app != NULL ? plug_registry_secret_of_app(app) : NULL;
    const int64_t *login_ms = secret != NULL ? mu_map_get(&s->logins, secret) : NULL;
    mu_auto_free char *claim = login_ms != NULL ? plug_claim_of_app(path, app) : NULL;
    struct kept *one = claim != NULL ? mu_map_get(&s->k->by_claim, claim) : NULL;
    if (claim == NULL || (one != NULL && one->is_used)) {
        return;
    }
    if (one == NULL) {
        one = PLUG_NEW(struct kept);
        *one = (struct kept){.k = s->k, .claim = plug_strdup(claim)};
        (void)mu_map_put(&s->k->by_claim, claim, one);
    }
    const struct plug_image image = plug_image_at(app, 0);
    free(one->image);
    one->image = plug_image_task_name(&image);
    mu_text_set(&one->secret, secret);
    mu_text_set(&one->user, path);
    one->login_ms = *login_ms;
    one->is_used = true;
}

static void survey_app(void *arg, const void *data)
{
    const struct mu_app_row *row = data;
    note_definition(arg, row->app->id, row->app);
    if (row->deployment_count > 0 && plug_registry_secret_of_app(row->app) != NULL) {
        mu_strings_add(&((struct survey *)arg)->apps, row->app->id);
    }
}

/* During a release, the instances of the old version may need a replacement too. */
static void survey_task(void *arg, const void *data)
{
    const struct mu_app_task_row *row = data;
    note_definition(arg, row->app_id,
                    mu_task_state_is_terminal(row->state) ? NULL : row->app);
}

static void survey_job(void *arg, const struct mu_job_row *row)
{
    note_definition(arg, row->path, row->is_once ? NULL : row->task);
}

static int survey_definitions(struct survey *s)
{
    const struct img_env *env = s->k->records->env;
    void *instance;
    const struct mu_jobs_interface *jobs =
        env->host->find_interface(env->host, "jobs", &instance);
    int rc = env->core->query(env->core, MU_Q_APPS, NULL, survey_app, s);
    for (size_t i = 0; rc >= 0 && i < s->apps.count; i++) {
        rc = env->core->query(env->core, MU_Q_APP_TASKS, s->apps.v[i], survey_task, s);
    }
    return rc < 0 || jobs == NULL ? rc : jobs->each(instance, survey_job, s);
}

static void survey(struct img_keeper *k)
{
    const struct img_env *env = k->records->env;
    struct survey s = {.k = k};
    mu_map_foreach (e, &k->by_claim) {
        ((struct kept *)e->value)->is_used = false;
    }
    /* A cluster without registry credentials is spared the walk over its apps. */
    int rc = env->core->query(env->core, MU_Q_SECRETS, NULL, note_login, &s);
    if (s.logins.count > 0) {
        rc = survey_definitions(&s);
        mu_strings_release(&k->platforms);
        img_list_platforms(env, &k->platforms);
    }
    mu_map_foreach_safe (e, &k->by_claim) {
        if (rc >= 0 && !((struct kept *)e->value)->is_used) {
            free_kept(mu_map_remove(&k->by_claim, e->key));
        }
    }
    mu_map_foreach (e, &s.logins) {
        free(e->value);
    }
    mu_map_release(&s.logins);
    mu_strings_release(&s.apps);
}

/* ---- facts ---- */

struct copy_search {
    const struct img_copies *copies;
    const char *platform;
    const struct img_image *any;
    const char *name; /* of the copy for that platform */
};

/* Hosts of two platforms share a copy if they prefer the same entry of the index. */
static bool is_copy_for(const struct img_image *image, const char *platform)
{
    const char *best = img_best_platform(&image->platforms, platform);
    return image->platform[0] == '\0' || strcmp(image->platform, platform) == 0 ||
           (best != NULL &&
            best == img_best_platform(&image->platforms, image->platform));
}

static void search_copy(void *arg, const char *name, struct img_record *record)
{
    struct copy_search *s = arg;
    const struct img_image *image = &record->image;
    bool is_lost =
        img_copies_are_known(s->copies) && !img_copies_suffice(s->copies, image);
    s->any = image;
    if (!record->is_leaving && !is_lost && is_copy_for(image, s->platform)) {
        s->name = name;
    }
}

static struct copy_search
find_copy(const struct img_keeper *k, const char *claim, const char *platform)
{
    struct copy_search s = {.copies = k->records->copies, .platform = platform};
    img_records_each_copy(k->records, claim, search_copy, &s);
    return s;
}

/* Returns a platform that needs a copy, or NULL. */
static const char *find_lacking_platform(const struct kept *one, bool *out_has_any)
{
    for (size_t i = 0; i < one->k->platforms.count; i++) {
        const char *platform = one->k->platforms.v[i];
        const struct copy_search s = find_copy(one->k, one->claim, platform);
        bool is_offered = s.any == NULL || s.any->platform[0] == '\0' ||
                          img_best_platform(&s.any->platforms, platform) != NULL;
        *out_has_any = s.any != NULL;
        if (s.name == NULL && is_offered && !plug_is_listed(&one->lacking, platform)) {
            return platform;
        }
    }
    return NULL;
}

static struct img_keep_facts facts_of(const struct kept *one, const char **out_platform)
{
    struct img_keep_facts f = {.access = one->access,
                               .is_under_way = one->attempt != NULL,
                               .has_failed = one->failure != NULL,
                               .is_due = now_at(one->k) >= one->due_ms,
                               .has_new_login = one->login_ms != one->tried_login_ms};
    *out_platform = find_lacking_platform(one, &f.has_any_copy);
    f.lacks_platform = *out_platform != NULL;
    return f;
}

/* ---- attempts ---- */

static void note_failure(struct kept *one, const char *why)
{
    const struct mu_host *host = one->k->records->env->host;
    if (!plug_same_text(one->failure, why)) {
        host->log(host, MU_WARN, "the masters have no copy of a private image",
                  "image=%s user=%s reason=%s", one->image, one->user, why);
    }
    mu_text_set(&one->failure, why);
    one->due_ms = now_at(one->k) + img_keep_pause_ms(++one->failures);
}

static void on_attempt_ended(void *arg, const struct img_download_end *end)
{
    struct kept *one = arg;
    one->attempt = NULL;
    one->k->survey_due_ms = 0;
    if (end->lacking_platform != NULL) {
        mu_strings_add(&one->lacking, end->lacking_platform);
    }
    if (end->failure != NULL) {
        note_failure(one, end->failure);
        return;
    }
    free(mu_steal(&one->failure));
    one->failures = 0;
    one->access = one->is_download ? IMG_PRIVATE : end->access;
    one->due_ms =
        one->access == IMG_PUBLIC ? now_at(one->k) + one->k->records->env->keep_ms : 0;
}

/* A `platform` of NULL begins a test. */
static void begin_attempt(struct kept *one, const char *platform)
{
    const struct img_env *env = one->k->records->env;
    struct mu_error err;
    MU_AUTO_BUF(config, IMG_TEXT_MAX);
    one->tried_login_ms = one->login_ms;
    one->is_download = platform != NULL;
    if (one->is_download &&
        plug_secret_open(env->host, env->core, one->secret, &config, &err) < 0) {
        note_failure(one, "the leader cannot open the stored credentials");
        return;
    }
    const struct img_download_ask ask = {
        one->claim, one->image, one->is_download ? mu_buf_str(&config) : NULL, platform};
    one->attempt = img_download_begin(one->k->records, &ask, on_attempt_ended, one);
}

struct attempts {
    size_t tests, downloads;
    struct mu_map by_secret; /* the struct kept of each download */
};

static void count_attempt(struct attempts *all, struct kept *one)
{
    if (one->attempt != NULL && one->is_download) {
        all->downloads++;
        (void)mu_map_put(&all->by_secret, one->secret, one);
    } else if (one->attempt != NULL) {
        all->tests++;
    }
}

static void begin_attempts(struct img_keeper *k)
{
    struct attempts all = {0};
    mu_map_foreach (e, &k->by_claim) {
        count_attempt(&all, e->value);
    }
    mu_map_foreach (e, &k->by_claim) {
        struct kept *one = e->value;
        const char *platform;
        struct img_keep_facts f = facts_of(one, &platform);
        f.may_test = all.tests < TESTS_MAX;
        /* One slow registry must not hold up the other projects, so a project's
         * credentials serve one download at a time. */
        f.may_download = all.downloads < DOWNLOADS_MAX &&
                         mu_map_get(&all.by_secret, one->secret) == NULL;
        enum img_keep_action action = img_keep_decide(&f).action;
        if (action != IMG_KEEP_WAIT) {
            begin_attempt(one, action == IMG_KEEP_DOWNLOAD ? platform : NULL);
            count_attempt(&all, one);
        }
    }
    mu_map_release(&all.by_secret);
}

bool img_keeper_step(struct img_keeper *k)
{
    if (!k->records->store.is_loaded) {
        img_keeper_clear(k);
        return false;
    }
    if (now_at(k) >= k->survey_due_ms) {
        k->survey_due_ms = now_at(k) + SURVEY_MS;
        survey(k);
        begin_attempts(k);
    }
    mu_map_foreach (e, &k->by_claim) {
        if (((const struct kept *)e->value)->attempt != NULL) {
            return true;
        }
    }
    return false;
}

bool img_keeper_give_way(struct img_keeper *k)
{
    bool has_ended = false;
    mu_map_foreach (e, &k->by_claim) {
        struct kept *one = e->value;
        if (one->attempt != NULL && one->is_download) {
            img_download_cancel(mu_steal(&one->attempt));
            note_failure(one, "a push has needed the room in the image store");
            one->due_ms = now_at(k) + GAVE_WAY_MS;
            has_ended = true;
        }
    }
    return has_ended;
}

/* ---- the status ---- */

/* The caller frees the phrase. NULL: there is no risk. */
static char *explain_risk(const struct kept *one)
{
    const char *platform;
    const struct img_keep_facts f = facts_of(one, &platform);
    switch (img_keep_decide(&f).risk) {
    case IMG_RISK_NONE:
        break;
    case IMG_RISK_PENDING:
        return plug_strdup("the masters are still copying the image");
    case IMG_RISK_FAILED:
        return plug_format("the masters have no copy of the image, because %s",
                           one->failure);
    }
    return NULL;
}

void img_keeper_problems(struct img_keeper *k, const struct mu_problem_reader *reader)
{
    const struct mu_host *host = k->records->env->host;
    size_t left = reader->is_survey ? SIZE_MAX : PROBLEMS_MAX;
    mu_map_foreach (e, &k->by_claim) {
        const struct kept *one = e->value;
        bool may_see = reader->is_survey ||
                       host->may(host, reader->principal, MU_ACTION_VIEW_APPS, one->user);
        mu_auto_free char *why =
            k->records->store.is_loaded && left > 0 && may_see ? explain_risk(one) : NULL;
        if (why == NULL) {
            continue;
        }
        mu_auto_free char *key = plug_format("images/registry%s", one->user);
        mu_auto_free char *text =
            plug_format("a failover of %s depends on the registry of %.*s: %s", one->user,
                        (int)strcspn(one->image, "@"), one->image, why);
        const struct mu_finding f = {.key = key,
                                     .text = text,
                                     .command = "muster image list",
                                     .app_id = one->user};
        reader->tell(reader->arg, &f, NULL);
        left--;
    }
}

/* ---- for agents ---- */

const char *
img_keeper_copy(const struct img_keeper *k, const char *claim, const char *platform)
{
    return find_copy(k, claim, platform).name;
}

/* The name is no secret. readers.c decides who may read the copy. */
static void
on_copy_asked(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    const struct img_keeper *k = arg;
    const struct mu_host *host = k->records->env->host;
    char claim[MU_STORE_KEY_MAX + 1], platform[IMG_PLATFORM_SIZE];
    if (!k->records->store.is_loaded) {
        plug_refuse(host, x, 503, "The leader has not loaded the list of images.");
        return;
    }
    bool is_valid =
        mu_http_query_get(req->query, "claim", 0, claim, sizeof(claim)) > 0 &&
        mu_http_query_get(req->query, "platform", 0, platform, sizeof(platform)) > 0;
    const char *name = is_valid ? img_keeper_copy(k, claim, platform) : NULL;
    if (name != NULL) {
        host->http_reply(x, 200, NULL, 0, name, strlen(name));
    } else {
        plug_refuse(host, x, 404, "The masters have no such copy.");
    }
}

int img_keeper_serve(struct img_keeper *k, struct mu_error *err)
{
    static const struct plug_route rows[] = {
        {"GET", IMG_COPY_PATH, MU_ACTION_REGISTER_AGENTS,
         PLUG_AT_ANY_MASTER | PLUG_MASTER_PORT_ONLY, on_copy_asked},
    };
    const struct plug_route_table table = {PLUG_ROWS(rows), .arg = k};
    return plug_routes_add(&k->records->env->routes, &table, err);
}
