/* See codec_release_request.h. */
#include "releases/codec_release_request.h"

#include "apps/applying/commit_subject.h"
#include "apps/applying/guards.h"
#include "apps/applying/stop_timeout.h"
#include "apps/project_secrets.h"
#include "apps/secret_names.h"
#include "base/base64.h"
#include "definitions/app_id.h"
#include "definitions/codec_body.h"
#include "definitions/codec_request.h"
#include "definitions/jobs/codec_job.h"
#include "definitions/json/codec_value.h"
#include "kit/codec_routes.h"
#include "plan.h"

enum {
    RELEASE_SECRETS_MAX = 1000,
    ORIGIN_NAMES_MAX = 500,
    ORIGIN_NAME_MAX = 1024,
    PARAMETER_MAX = 3 * MU_APP_ID_MAX
};

/* ---- the query ---- */

static bool read_switch(const char *parameter, const char *name, bool *out)
{
    size_t len = strlen(name);
    if (strncmp(parameter, name, len) != 0 || (strcmp(parameter + len, "=true") != 0 &&
                                               strcmp(parameter + len, "=false") != 0)) {
        return false;
    }
    *out |= strcmp(parameter + len, "=true") == 0;
    return true;
}

/* The token goes into a URL. One with other characters than ours is just outdated. */
static void read_expect(const char *token, struct rel_request *out)
{
    size_t len = strcspn(token, ".");
    free(out->app_token);
    out->app_token =
        mu_xstrndup(token, strspn(token, "0123456789abcdef-") == len ? len : 0);
    mu_text_set(&out->job_token, token + len + (token[len] != '\0'));
}

/* A misspelled dryRun must not change the cluster, so each unknown parameter is refused.
 */
static int
read_release_query(const char *query, struct rel_request *out, struct mu_error *err)
{
    MU_AUTO_BUF(options, SIZE_MAX);
    json_auto_t *groups = json_array();
    bool warns_of_all = false;
    for (const char *at = query + strspn(query, "&"); *at != '\0';
         at += strspn(at, "&")) {
        char text[PARAMETER_MAX];
        size_t len = strcspn(at, "&");
        if (mu_http_decode(at, len, true, text, sizeof(text)) < 0) {
            text[0] = '\0';
        }
        if (strncmp(text, "expect=", 7) == 0) {
            read_expect(text + 7, out);
        } else if (strncmp(text, "group=", 6) == 0) {
            json_array_append_new(groups, plug_string(text + 6));
            (void)mu_buf_printf(&options, "&%.*s", (int)len, at);
        } else if (plug_guard_parse_parameter(text) != 0) {
            out->allowed |= plug_guard_parse_parameter(text);
            (void)mu_buf_printf(&options, "&%s", text);
        } else if (plug_stop_timeout_parse(text, &(struct plug_stop_timeout){0})) {
            (void)mu_buf_printf(&options, "&%s", text);
        } else if (!read_switch(text, "dryRun", &out->is_dry) &&
                   !read_switch(text, "prune", &out->prunes) &&
                   !read_switch(text, "force", &out->forces) &&
                   !read_switch(text, "allWarnings", &warns_of_all)) {
            return mu_fail(
                err, MU_E_INVALID,
                "The parameter '%.*s' is not valid. There are dryRun=true, prune=true, "
                "force=true, allow=GUARD, allWarnings=true, stopTimeout=SECONDS, "
                "expect=TOKEN and group=ID.",
                len < 60 ? (int)len : 60, at);
        }
        at += len;
    }
    out->allowed |= out->forces ? PLUG_GUARDS_ALL : 0;
    out->options = mu_xasprintf(
        "%s%s%s%s", mu_buf_str(&options), out->prunes ? "&prune=true" : "",
        out->forces ? "&force=true" : "", warns_of_all ? "&allWarnings=true" : "");
    out->jobs = json_pack("{s:[], s:O, s:b, s:b, s:b}", "jobs", "groups", groups, "prune",
                          out->prunes, "force", (out->allowed & PLUG_GUARD_JOB_RUNS) != 0,
                          "allWarnings", warns_of_all);
    return 0;
}

/* ---- the body ---- */

static int read_secret_value(const json_t *value, struct rel_secret_value *secret)
{
    struct mu_buf *out = &secret->bytes;
    json_t *parts = json_object_get(value, "parts");
    if (json_is_array(parts) && json_object_size(value) == 1) {
        secret->parts = json_incref(parts);
        return 0;
    }
    const json_t *encoded = json_object_get(value, "base64");
    if (json_is_string(value)) {
        return mu_buf_append(out, json_string_value(value), json_string_length(value));
    }
    if (!json_is_string(encoded) || json_object_size(value) != 1) {
        return MU_E_INVALID;
    }
    return base64_decode(json_string_value(encoded), json_string_length(encoded),
                         BASE64_PADDED, out);
}

static int
read_release_secrets(json_t *secrets, struct rel_request *out, struct mu_error *err)
{
    if ((secrets != NULL && !json_is_object(secrets)) ||
        json_object_size(secrets) > RELEASE_SECRETS_MAX) {
        return mu_fail(err, MU_E_INVALID,
                       "'secrets' must map at most 1,000 names to their values.");
    }
    json_auto_t *names = json_array();
    const char *key;
    const json_t *value;
    json_object_foreach (secrets, key, value) {
        struct plug_secret_name name;
        /* With only one spelling, no secret can be given twice. */
        if (!plug_secret_name(key, &name) || strcmp(key, name.s) != 0) {
            return mu_fail(err, MU_E_INVALID, "'secrets' has the name '%.40s'. %s", key,
                           PLUG_SECRET_NAME_RULE);
        }
        struct rel_secret_value secret = {.name = mu_xstrdup(key)};
        mu_buf_init(&secret.bytes, MU_HTTP_BODY_MAX);
        int rc = read_secret_value(value, &secret);
        MU_VEC_PUSH(&out->secrets, secret);
        if (rc < 0) {
            return mu_fail(err, MU_E_INVALID,
                           "The secret '%.100s' must be a string, or {\"base64\": "
                           "STRING}, or {\"parts\": LIST}.",
                           key);
        }
        /* The list of secrets shows such a record, and would show the joined values. */
        if (secret.parts != NULL &&
            plug_project_secret_parse(key).kind == PLUG_SECRET_ENV_FILE) {
            return mu_fail(err, MU_E_INVALID,
                           "The secret '%.100s' is the record of an imported file, so it "
                           "cannot have 'parts'.",
                           key);
        }
        json_array_append_new(names, json_string(key));
    }
    json_object_set(out->apps, "newestSecrets", names);
    return 0;
}

static bool is_origin_name(const json_t *name)
{
    return json_is_string(name) && json_string_length(name) <= ORIGIN_NAME_MAX &&
           strlen(json_string_value(name)) == json_string_length(name);
}

static bool are_origin_names(const json_t *list)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        if (i >= ORIGIN_NAMES_MAX || !is_origin_name(json_array_get(list, i))) {
            return false;
        }
    }
    return list == NULL || json_is_array(list);
}

/* Every viewer of the project sees the repository, so it must not be a URL with a login.
 */
static bool is_repository(const json_t *value)
{
    if (!is_origin_name(value)) {
        return false;
    }
    const char *text = json_string_value(value);
    return strstr(text, "://") == NULL && text[strcspn(text, "@/")] != '@';
}

static int read_origins(json_t *origins, struct mu_pairs *out, struct mu_error *err)
{
    if (origins != NULL && !json_is_object(origins)) {
        return mu_fail(err, MU_E_INVALID,
                       "'origins' must map the ids of apps and jobs to objects.");
    }
    const char *id;
    json_t *origin;
    json_object_foreach (origins, id, origin) {
        json_t *repository = NULL, *files = NULL, *variables = NULL;
        if (json_unpack(origin, "{s?o, s?o, s?o !}", "repository", &repository, "files",
                        &files, "variables", &variables) < 0 ||
            (repository != NULL && !is_repository(repository)) ||
            !are_origin_names(files) || !are_origin_names(variables)) {
            return mu_fail(err, MU_E_INVALID,
                           "The origin of '%.60s' may have a 'repository' as HOST/PATH, "
                           "and up to 500 'files' and 'variables' of up to 1,024 bytes.",
                           id);
        }
        mu_auto_free char *text = json_dumps(origin, JSON_COMPACT | JSON_SORT_KEYS);
        mu_pairs_add(out, id, text);
    }
    return 0;
}

/* Remove a field from the body. NULL: it is missing. */
static json_t *take_body_field(json_t *body, const char *key)
{
    json_t *value = json_incref(json_object_get(body, key));
    json_object_del(body, key);
    return value;
}

static bool is_commit_subject(const json_t *value)
{
    return json_is_string(value) && json_string_length(value) <= PLUG_SUBJECT_BYTES_MAX &&
           strcspn(json_string_value(value), "\r\n") == json_string_length(value);
}

/* The fields that stay in out->apps go to /muster/apply, which refuses unknown ones. */
static int split_release_body(struct rel_request *out, struct mu_error *err)
{
    json_t *body = out->apps;
    json_auto_t *jobs = take_body_field(body, "jobs"),
                *groups = take_body_field(body, "jobGroups");
    json_auto_t *secrets = take_body_field(body, "secrets"),
                *origins = take_body_field(body, "origins");
    json_auto_t *commit = take_body_field(body, "commit"),
                *subject = take_body_field(body, "subject");
    if (json_object_get(body, "newestSecrets") != NULL ||
        json_object_get(body, "changedSecrets") != NULL) {
        return mu_fail(err, MU_E_INVALID,
                       "This route has no 'newestSecrets' or 'changedSecrets'. Put the "
                       "values into 'secrets'.");
    }
    if ((jobs != NULL && !json_is_array(jobs)) ||
        (groups != NULL && !json_is_array(groups))) {
        return mu_fail(err, MU_E_INVALID, "'jobs' and 'jobGroups' must be lists.");
    }
    if (commit != NULL &&
        !(is_origin_name(commit) && prj_is_commit(json_string_value(commit)))) {
        return mu_fail(err, MU_E_INVALID,
                       "'commit' must have up to 80 letters and digits.");
    }
    if (subject != NULL && !is_commit_subject(subject)) {
        return mu_fail(err, MU_E_INVALID, "'subject' must be one line of up to %d bytes.",
                       PLUG_SUBJECT_BYTES_MAX);
    }
    out->commit = mu_xstrdup(json_string_value(commit));
    out->subject = mu_xstrdup(json_string_value(subject));
    json_array_extend(json_object_get(out->jobs, "jobs"), jobs);
    json_array_extend(json_object_get(out->jobs, "groups"), groups);
    json_object_set(out->jobs, "keep", json_object_get(body, "keep"));
    /* The empty root group says nothing about any app. */
    if (json_object_get(body, "definitions") == NULL && json_array_size(jobs) > 0) {
        json_object_set_new(body, "definitions", json_pack("[{s:[]}]", "groups"));
    }
    int rc = read_release_secrets(secrets, out, err);
    return rc < 0 ? rc : read_origins(origins, &out->origins, err);
}

/* A syntax error quotes the wrong word. That may be a secret, and would end up in the log
 * of a pipeline. */
static void hide_quoted_text(char *message)
{
    char *first = strchr(message, '\''), *last = strrchr(message, '\'');
    if (first != NULL && last - first > 3) {
        memset(first + 1, '.', 3);
        memmove(first + 4, last, strlen(last) + 1);
    }
}

int rel_request_decode(const struct mu_http_request *http,
                       struct rel_request *out,
                       struct mu_error *err)
{
    *out = (struct rel_request){0};
    int rc = read_release_query(http->query, out, err);
    if (rc < 0) {
        return rc;
    }
    struct mrt_body *body = mrt_body_parse(http->body, http->body_len, err);
    if (body == NULL) {
        hide_quoted_text(err->text);
        return MU_E_INVALID;
    }
    out->apps = json_incref(body->root);
    mrt_body_free(body);
    if (!json_is_object(out->apps)) {
        return mu_fail(err, MU_E_INVALID,
                       "The body must be an object with 'definitions' or 'jobs'.");
    }
    return split_release_body(out, err);
}

void rel_request_release(struct rel_request *r)
{
    for (size_t i = 0; i < r->secrets.count; i++) {
        struct rel_secret_value *secret = &r->secrets.v[i];
        prj_value_wipe(&secret->bytes);
        prj_spans_release(&secret->spans);
        json_decref(secret->parts);
        free(secret->name);
    }
    MU_VEC_RELEASE(&r->secrets);
    json_decref(r->apps);
    json_decref(r->jobs);
    mu_pairs_release(&r->origins);
    free(r->options);
    free(r->app_token);
    free(r->job_token);
    free(r->commit);
    free(r->subject);
    *r = (struct rel_request){0};
}

struct job *rel_request_job(const struct rel_request *r, size_t index)
{
    char group[MU_APP_ID_MAX] = "/";
    const json_t *element = json_array_get(json_object_get(r->jobs, "jobs"), index);
    const json_t *wrapped = json_object_get(element, "job");
    const char *given = json_string_value(json_object_get(element, "group"));
    if (element == NULL ||
        (given != NULL && mrt_app_id_normalise(given, NULL, group, sizeof(group)) < 0)) {
        return NULL;
    }
    struct mrt_problems problems = {0};
    struct job *job = mrt_job_decode(&(struct mrt_at){&problems, ""},
                                     wrapped != NULL ? wrapped : element,
                                     &(struct mrt_job_source){.group = group});
    if (mrt_problems_any(&problems)) {
        job_unref(mu_steal(&job));
    }
    mrt_problems_release(&problems);
    return job;
}
