/* See records.h. */
#include "targets/records.h"

#include <dlfcn.h>

#include "kit/alloc.h"

enum { SEALED_MAX = 256 * 1024, SHA256_BYTES = 32 };

json_t *bk_record_get(const struct bk_env *env, const char *prefix, const char *name)
{
    mu_auto_free char *key = mu_xasprintf("%s%s", prefix, name);
    struct mu_slice value;
    return env->store != NULL && env->calls->get(env->store, key, &value, NULL) > 0
               ? json_loadb(value.data, value.len, 0, NULL)
               : NULL;
}

struct commit {
    struct bk_targets *targets;
    mu_registry_done_cb cb;
    void *arg;
};

static void on_committed(void *arg, int status, const char *text)
{
    mu_auto_free struct commit *c = arg;
    c->targets->commits--;
    if (c->cb != NULL) {
        c->cb(c->arg, status, text);
    }
}

void bk_record_put(struct bk_env *env,
                   const char *prefix,
                   const char *name,
                   const json_t *record,
                   mu_registry_done_cb cb,
                   void *arg)
{
    mu_auto_free char *key = mu_xasprintf("%s%s", prefix, name);
    mu_auto_free char *text = json_dumps(record, JSON_COMPACT);
    const struct mu_registry_op op = {key, text, text != NULL ? strlen(text) : 0};
    struct commit *c = mu_xmemdup(&(struct commit){env->targets, cb, arg}, sizeof(*c));
    struct mu_error err = {MU_E_NOT_LEADER, "this master is stopping"};
    env->targets->commits++;
    if (env->store == NULL ||
        env->calls->commit(env->store, &op, 1, on_committed, c, &err) < 0) {
        on_committed(c, err.code, err.text);
    }
}

/* The URL is a part of the name, so a changed entry sends no login to another server. */
static char *sealed_name(const char *name, const json_t *record)
{
    return mu_xasprintf("target %s %s", name, bk_text(record, "url"));
}

json_t *bk_record_seal(struct bk_env *env,
                       const char *name,
                       const json_t *open,
                       struct mu_error *err)
{
    MU_AUTO_BUF(sealed, SEALED_MAX);
    mu_auto_free char *as = sealed_name(name, open);
    mu_auto_free char *value =
        mu_xasprintf("%s\n%s", bk_text(open, "password"), bk_text(open, "login"));
    if (env->targets->sealing->seal(env->targets->sealer, as, value, &sealed, err) < 0) {
        return NULL;
    }
    return json_pack("{s:s, s:I, s:s, s:s}", "url", bk_text(open, "url"), "origin",
                     (json_int_t)bk_number(open, "origin"), "hostKey",
                     bk_text(open, "hostKey"), "sealed", mu_buf_str(&sealed));
}

json_t *bk_record_open(struct bk_env *env, const char *name, struct mu_error *err)
{
    const struct bk_targets *t = env->targets;
    MU_AUTO_BUF(value, SEALED_MAX);
    json_auto_t *record = bk_record_get(env, BK_TARGET_KEY, name);
    if (record == NULL) {
        (void)mu_fail(err, MU_E_NOT_FOUND,
                      "there is no target '%s': 'muster backup target add' makes it",
                      name);
        return NULL;
    }
    mu_auto_free char *as = sealed_name(name, record);
    int rc =
        t->sealing == NULL
            ? mu_fail(err, MU_E_UNSUPPORTED, "the leader lacks the plugin 'secrets'")
            : t->sealing->open(t->sealer, as, bk_text(record, "sealed"), &value, err);
    if (rc < 0) {
        (void)mu_wrap(err, rc, "the password of the target '%s' cannot be read", name);
        return NULL;
    }
    const char *text = mu_buf_str(&value);
    size_t len = strcspn(text, "\n");
    (void)json_object_del(record, "sealed");
    (void)json_object_update_new(record,
                                 json_pack("{s:s%, s:s}", "password", text, len, "login",
                                           text + len + (len < value.len)));
    /* A commit that is under way may change or remove this entry. The next use of the
     * target then seals it again. */
    json_auto_t *again =
        rc > 0 && t->commits == 0 ? bk_record_seal(env, name, record, err) : NULL;
    if (again != NULL) {
        bk_record_put(env, BK_TARGET_KEY, name, again, NULL, NULL);
        /* The target needs the new key. */
        json_t *state = json_object_get(t->states, name);
        if (bk_number(state, "due") > 0) {
            (void)json_object_set_new(state, "due", json_integer(1));
        }
    }
    return json_incref(record);
}

/* docs/how-to/lost-cluster.md derives the password with sha256sum, so it cannot change.
 */
json_t *bk_record_repository(const json_t *open, const char *name, struct mu_error *err)
{
    /* A master without targets does not load the library. */
    void *library = dlopen("libcrypto.so.3", RTLD_NOW | RTLD_LOCAL);
    void *symbol = library != NULL ? dlsym(library, "SHA256") : NULL;
    unsigned char *(*sha256)(const unsigned char *, size_t, unsigned char *);
    memcpy(&sha256, &symbol, sizeof(symbol));
    mu_auto_free char *text = mu_xasprintf("%s:%s", name, bk_text(open, "password"));
    unsigned char digest[SHA256_BYTES];
    if (symbol == NULL || sha256((unsigned char *)text, strlen(text), digest) == NULL) {
        (void)mu_fail(err, MU_E_UNAVAILABLE,
                      "the leader cannot load libcrypto.so.3: install OpenSSL 3");
        return NULL;
    }
    char password[2 * SHA256_BYTES + 1];
    for (size_t i = 0; i < SHA256_BYTES; i++) {
        (void)snprintf(password + 2 * i, 3, "%02x", digest[i]);
    }
    return json_pack("{s:s, s:s, s:s, s:I, s:s, s:s}", "url", bk_text(open, "url"),
                     "name", name, "password", password, "origin",
                     (json_int_t)bk_number(open, "origin"), "login",
                     bk_text(open, "login"), "hostKey", bk_text(open, "hostKey"));
}
