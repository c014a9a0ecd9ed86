/* See codec_env.h.
 *
 * If a variable's value is a secret, the variable refers to a key in `secrets`. The entry
 * for that key names a file on the agents, so the definition never contains the secret
 * itself. */
#include "definitions/codec_env.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <muster/json_writer.h>

#include "definitions/json/codec_value.h"
#include "definitions/json/problems.h"
#include "kit/json_members.h"

/* Marathon's form for a secret in `env` is {"NAME": {"secret": "key in secrets"}}. */
static bool is_reference(const json_t *v)
{
    const json_t *secret = json_object_get(v, "secret");
    return secret != NULL && !json_is_null(secret);
}

/* Return a copy of env without the variables that refer to a secret. */
static json_t *plain_variables(json_t *env)
{
    json_t *plain = json_copy(env);
    const char *key;
    json_t *v;
    json_object_foreach (env, key, v) {
        if (is_reference(v)) {
            (void)json_object_del(plain, key);
        }
    }
    return plain;
}

void mrt_variables_decode(const struct mrt_at *at,
                          const json_t *o,
                          const char *member,
                          struct mu_pairs *plain,
                          struct mu_pairs *secret)
{
    json_t *env = mrt_read_object(at, o, member);
    const char *key;
    json_t *v;
    if (env == NULL) {
        return;
    }
    /* The member replaces all stored variables. Clear the secret variables here.
     * mrt_read_pairs() below clears the plain variables. */
    mu_pairs_release(secret);
    json_object_foreach (env, key, v) {
        char path[MRT_PATH_MAX];
        char *name = NULL;
        (void)snprintf(path, sizeof(path), "%s/%s/%s", at->path, member, key);
        const struct mrt_at in = {at->problems, path};
        if (is_reference(v) && mrt_read_word(&in, v, "secret", &name)) {
            mu_pairs_add(secret, key, name);
        }
        free(name);
    }
    /* mrt_read_pairs() does not accept objects as values, so it must not see the
     * references to secrets. */
    json_t *texts = json_pack("{s:o}", member, plain_variables(env));
    (void)mrt_read_pairs(at, texts, member, plain);
    json_decref(texts);
}

const char *mrt_secret_source_fault(const char *source)
{
    source += strspn(source, "/");
    if (source[0] == '\0') {
        return "must not be empty";
    }
    for (const char *p = source; *p != '\0'; p += strspn(p, "/")) {
        size_t len = strcspn(p, "/");
        if (len == 2 && memcmp(p, "..", 2) == 0) {
            return "must be a path below the agents' --secrets_dir, without '..'";
        }
        p += len;
    }
    return NULL;
}

void mrt_secrets_decode(const struct mrt_at *at, const json_t *body, struct mu_app *app)
{
    json_t *secrets = mrt_read_object(at, body, "secrets");
    const char *key;
    json_t *v;
    if (secrets == NULL) {
        return;
    }
    mu_pairs_release(&app->secrets);
    json_object_foreach (secrets, key, v) {
        char path[MRT_PATH_MAX];
        char *source = NULL;
        (void)snprintf(path, sizeof(path), "%s/secrets/%s", at->path, key);
        const struct mrt_at in = {at->problems, path};
        if (!json_is_object(v)) {
            mrt_problem_add(at->problems, MRT_SHAPE, path, "error.expected.jsobject");
        } else if (mrt_read_word(&in, v, "source", &source)) {
            const char *fault = mrt_secret_source_fault(source);
            if (fault != NULL) {
                mrt_refuse(&in, "source", fault);
            }
            /* Keep the secret even if its source is wrong. Otherwise mrt_env_settle()
             * would also report each variable that uses it. */
            mu_pairs_add(&app->secrets, key, source);
        } else if (mrt_get(at, v, "source") == NULL) {
            char missing[MRT_PATH_MAX];
            mrt_path(&in, "source", missing);
            mrt_problem_add(at->problems, MRT_SHAPE, missing, "error.path.missing");
        }
        free(source);
    }
}

void mrt_pull_config_decode(const struct mrt_at *at,
                            const json_t *image,
                            const char *container,
                            struct mu_app *app)
{
    char path[MRT_PATH_MAX];
    mrt_path(at, "pullConfig", path);
    const struct mrt_at in = {at->problems, path};
    const json_t *o = mrt_read_object(at, image, "pullConfig");
    char *name = NULL;
    if (o != NULL && !mrt_read_word(&in, o, "secret", &name)) {
        mrt_refuse(&in, "secret", "must be the name of one of the 'secrets'");
    } else if (o != NULL && container != NULL) {
        mu_pairs_add(&app->pull_secrets, container, name);
    }
    free(name);
}

void mrt_pull_config_settle(const struct mrt_at *at,
                            const char *member,
                            const char *container,
                            const struct mu_app *app)
{
    const char *name = mu_pairs_get(&app->pull_secrets, container);
    if (name != NULL && mu_pairs_get(&app->secrets, name) == NULL) {
        mrt_refuse(at, member, "pullConfig.secret must refer to an existing secret");
    }
}

void mrt_pull_config_write(struct mu_jw *w,
                           const char *container,
                           const struct mu_app *app)
{
    const char *name = mu_pairs_get(&app->pull_secrets, container);
    if (name != NULL) {
        plug_kv_object(w, "pullConfig");
        mu_jw_kv_string(w, "secret", name);
        mu_jw_object_end(w);
    }
}

void mrt_secret_volumes_settle(const struct mrt_at *at,
                               const char *member,
                               const struct mu_app *app)
{
    for (size_t i = 0; i < app->secret_volumes.count; i++) {
        const char *name = app->secret_volumes.v[i].value;
        if (mu_pairs_get(&app->secrets, name) == NULL) {
            char path[MRT_PATH_MAX];
            mrt_path(at, member, path);
            mrt_problem_add(at->problems, MRT_MODEL, path,
                            "volume.secret must refer to an existing secret, but "
                            "'secrets' has no '%.100s'",
                            name);
        }
    }
}

void mrt_secret_path_check(const struct mrt_at *at, const char *member, const char *path)
{
    const char *slash = strrchr(path, '/');
    const char *name = slash != NULL ? slash + 1 : path;
    if (name[0] == '\0' || strcmp(name, ".") == 0 ||
        mrt_secret_source_fault(path) != NULL) {
        mrt_refuse(at, member,
                   "a secret is a file, so its path must end with a file's name and must "
                   "not contain '..'");
    }
}

void mrt_env_decode(const struct mrt_at *at, const json_t *body, struct mu_app *app)
{
    mrt_variables_decode(at, body, "env", &app->env, &app->secret_env);
    mrt_secrets_decode(at, body, app);
}

static void
check_names(const struct mrt_at *at, const char *member, const struct mu_pairs *variables)
{
    for (size_t i = 0; i < variables->count; i++) {
        const char *name = variables->v[i].key;
        /* A process gets its environment as strings of the form NAME=VALUE. */
        if (name[0] == '\0' || strchr(name, '=') != NULL) {
            mrt_refuse(at, member, "a variable's name must not be empty nor contain '='");
        }
    }
}

void mrt_variables_settle(const struct mrt_at *at,
                          const char *member,
                          const struct mu_pairs *plain,
                          const struct mu_pairs *secret,
                          const struct mu_pairs *secrets)
{
    check_names(at, member, plain);
    check_names(at, member, secret);
    /* There may be thousands of both, so search the names in a hash table. */
    json_t *names = json_object();
    for (size_t i = 0; i < secrets->count && secret->count > 0; i++) {
        (void)json_object_set_new_nocheck(names, secrets->v[i].key, json_null());
    }
    for (size_t i = 0; i < secret->count; i++) {
        const struct mu_pair *e = &secret->v[i];
        if (json_object_get(names, e->value) == NULL) {
            char path[MRT_PATH_MAX];
            (void)snprintf(path, sizeof(path), "%s/%s/%s/secret", at->path, member,
                           e->key);
            mrt_problem_add(at->problems, MRT_MODEL, path,
                            "references an undefined secret");
        }
    }
    json_decref(names);
}

void mrt_env_settle(const struct mrt_at *at, const struct mu_app *app)
{
    /* Look in the merged app. A partial update may contain `env` and leave out the stored
     * `secrets`. */
    mrt_variables_settle(at, "env", &app->env, &app->secret_env, &app->secrets);
    mrt_secret_volumes_settle(at, "container/volumes", app);
    mrt_pull_config_settle(at, "container/docker/pullConfig", "", app);
}

void mrt_variables_write(struct mu_jw *w,
                         const char *member,
                         const struct mu_pairs *plain,
                         const struct mu_pairs *secret)
{
    plug_kv_object(w, member);
    for (size_t i = 0; i < plain->count; i++) {
        mu_jw_kv_string(w, plain->v[i].key, plain->v[i].value);
    }
    for (size_t i = 0; i < secret->count; i++) {
        plug_kv_object(w, secret->v[i].key);
        /* Answers contain only the name of the secret. The agent reads its value when it
         * starts the task. */
        mu_jw_kv_string(w, "secret", secret->v[i].value);
        mu_jw_object_end(w);
    }
    mu_jw_object_end(w);
}

void mrt_env_write(struct mu_jw *w, const struct mu_app *app)
{
    mrt_variables_write(w, "env", &app->env, &app->secret_env);
}
