/* See records.h. */
#include "targets/records.h"

#include <dlfcn.h>

#include "kit/alloc.h"

enum { SEALED_MAX = 256 * 1024, SHA256_BYTES = 32 };

json_t *bk_record_get(const struct bk_env *env, const char *prefix, const char *name)
{
    mu_auto_free char *key = mu_xasprintf("%s%s", prefix, name);
    return plug_records_read(&env->records, key);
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
    struct commit *c = mu_xmemdup(&(struct commit){env->targets, cb, arg}, sizeof(*c));
    env->targets->commits++;
    plug_records_put(&env->records, key, record, on_committed, c);
}

/* The URL is a part of the name, so a changed entry sends no login to another server. */
static char *sealed_name(const char *name, const json_t *record)
{
    return mu_xasprintf("target %s %s", name, plug_get_text(record, TARGET.url));
}

json_t *bk_record_seal(struct bk_env *env,
                       const char *name,
                       const json_t *open,
                       struct mu_error *err)
{
    mu_auto_free char *as = sealed_name(name, open);
    mu_auto_free char *value =
        mu_xasprintf("%s\n%s", plug_get_text(open, OPEN_TARGET.password),
                     plug_get_text(open, OPEN_TARGET.login));
    mu_auto_free char *sealed = plug_records_seal(&env->records, as, value, err);
    if (sealed == NULL) {
        return NULL;
    }
    return json_pack("{s:s, s:I, s:s, s:s}", TARGET.url.key,
                     plug_get_text(open, OPEN_TARGET.url), TARGET.origin.key,
                     (json_int_t)plug_get_number(open, OPEN_TARGET.origin),
                     TARGET.hostKey.key, plug_get_text(open, OPEN_TARGET.hostKey),
                     TARGET.sealed.key, sealed);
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
    mu_auto_free char *again = NULL;
    int rc = plug_records_unseal(&env->records, as, plug_get_text(record, TARGET.sealed),
                                 &value, &again, err);
    if (rc < 0) {
        (void)mu_wrap(err, rc, "the password of the target '%s' cannot be read", name);
        return NULL;
    }
    /* A commit that is under way may change or remove this entry. The next use of the
     * target then seals it again. */
    if (again != NULL && t->commits == 0) {
        plug_set(record, TARGET.sealed, bk_string(again));
        bk_record_put(env, BK_TARGET_KEY, name, record, NULL, NULL);
        /* The target needs the new key. */
        json_t *state = json_object_get(t->states, name);
        if (plug_get_number(state, TARGET_STATE.due) > 0) {
            plug_set(state, TARGET_STATE.due, json_integer(1));
        }
    }
    const char *text = mu_buf_str(&value);
    size_t len = strcspn(text, "\n");
    (void)json_object_del(record, TARGET.sealed.key);
    (void)json_object_update_new(
        record, json_pack("{s:s%, s:s}", OPEN_TARGET.password.key, text, len,
                          OPEN_TARGET.login.key, text + len + (len < value.len)));
    return json_incref(record);
}

/* docs/how-to/disaster-recovery.md derives the password with sha256sum, so it cannot
 * change.
 */
json_t *bk_record_repository(const json_t *open, const char *name, struct mu_error *err)
{
    /* A master without targets does not load the library. */
    void *library = dlopen("libcrypto.so.3", RTLD_NOW | RTLD_LOCAL);
    void *symbol = library != NULL ? dlsym(library, "SHA256") : NULL;
    unsigned char *(*sha256)(const unsigned char *, size_t, unsigned char *);
    memcpy(&sha256, &symbol, sizeof(symbol));
    mu_auto_free char *text =
        mu_xasprintf("%s:%s", name, plug_get_text(open, OPEN_TARGET.password));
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
    return json_pack("{s:s, s:s, s:s, s:I, s:s, s:s}", REPOSITORY.url.key,
                     plug_get_text(open, OPEN_TARGET.url), REPOSITORY.name.key, name,
                     REPOSITORY.password.key, password, REPOSITORY.origin.key,
                     (json_int_t)plug_get_number(open, OPEN_TARGET.origin),
                     REPOSITORY.login.key, plug_get_text(open, OPEN_TARGET.login),
                     REPOSITORY.hostKey.key, plug_get_text(open, OPEN_TARGET.hostKey));
}
