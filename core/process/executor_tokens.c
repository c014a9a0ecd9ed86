/* See executor_tokens.h. */
#include "process/executor_tokens.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "access/gate.h"
#include "access/token.h"
#include "base/alloc.h"
#include "credentials/digest.h"
#include "http/http_router.h"
#include "system/file.h"

#define KEY_BYTES 32

struct token_maker {
    const struct mu_host *host;
    bool is_required;
    struct access_gate *gate; /* NULL: no gate has been given the key */
    uint8_t key[KEY_BYTES];
};

static int read_key(const char *path, uint8_t *key)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    if (fd < 0) {
        return -errno;
    }
    ssize_t n = read(fd, key, KEY_BYTES);
    close(fd);
    return n == KEY_BYTES ? 0 : -ENOENT; /* a short file is an incomplete write */
}

static int write_key(const struct mu_host *host, const char *path, uint8_t *key)
{
    for (size_t i = 0; i < KEY_BYTES; i += sizeof(uint64_t)) {
        uint64_t random = host->random(host);
        memcpy(key + i, &random, sizeof(random));
    }
    int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd < 0) {
        return -errno;
    }
    ssize_t n = write(fd, key, KEY_BYTES);
    int rc = n == KEY_BYTES && fsync(fd) == 0 ? 0 : -EIO;
    close(fd);
    return rc;
}

int executor_tokens_open(const struct mu_host *host,
                         const char *work_dir,
                         bool is_required,
                         struct access_gate *gate,
                         struct token_maker **out,
                         struct mu_error *err)
{
    mu_auto_free char *dir = mu_xasprintf("%s/meta", work_dir);
    mu_auto_free char *path = mu_xasprintf("%s/executor_key", dir);
    int rc = file_make_dirs(dir, 0755, err);
    if (rc < 0) {
        return rc;
    }
    struct token_maker *m = MU_NEW(struct token_maker);
    *m = (struct token_maker){.host = host, .is_required = is_required};
    rc = read_key(path, m->key);
    rc = rc == -ENOENT ? write_key(host, path, m->key) : rc;
    if (rc < 0) {
        free(m);
        return mu_fail(err, rc, "key of the executors '%s'", path);
    }
    if (gate != NULL) {
        m->gate = gate;
        access_gate_accept_executors(gate, m->key, sizeof(m->key));
    }
    *out = m;
    return 0;
}

/* Most agents have no custom executors. So OpenSSL, which needs 5 MB, is loaded only when
 * the first token is signed or checked. */
static bool can_sign(const struct token_maker *m)
{
    struct mu_error err;
    if (digest_start(&err) == 0) {
        return true;
    }
    m->host->log(m->host, MU_ERROR, "custom executors cannot sign in", "error=%s",
                 err.text);
    return false;
}

static void append(void *arg,
                   const struct mu_framework_id *framework,
                   const struct mu_executor_id *executor,
                   const struct mu_container_id *container,
                   struct mu_buf *out)
{
    const struct token_maker *m = arg;
    if (!can_sign(m)) {
        return;
    }
    struct token_claims claims = {
        .framework_id = mu_xstrdup(framework->s),
        .executor_id = mu_xstrdup(executor->s),
        .container_id = mu_xstrdup(container->s),
    };
    token_append(out, &claims, m->key, sizeof(m->key));
    free(claims.framework_id);
    free(claims.executor_id);
    free(claims.container_id);
}

static bool is_same(const char *claim, const char *id)
{
    return claim != NULL && strcmp(claim, id) == 0;
}

/* NULL: the header has no token. */
static const char *bearer_token(const char *authorization)
{
    static const char scheme[] = "Bearer ";
    bool has_token = authorization != NULL &&
                     strncasecmp(authorization, scheme, sizeof(scheme) - 1) == 0;
    return has_token ? authorization + sizeof(scheme) - 1 : NULL;
}

static int check(void *arg,
                 const char *authorization,
                 const struct agent_executor_view *e,
                 struct mu_error *err)
{
    const struct token_maker *m = arg;
    const char *text = bearer_token(authorization);
    if (text == NULL && !m->is_required) {
        return 0;
    }
    if (!can_sign(m)) {
        (void)mu_fail(err, MU_E_UNAVAILABLE,
                      "This agent cannot load OpenSSL, which checks the tokens");
        return 503;
    }
    struct token t;
    bool is_forged;
    if (text == NULL || token_read(text, &t, err) < 0) {
        (void)mu_fail(err, MU_E_INVALID,
                      "Send the header 'Authorization: Bearer TOKEN', where TOKEN is the "
                      "value of MESOS_EXECUTOR_AUTHENTICATION_TOKEN");
        return 401;
    }
    int rc = token_check(&t, m->key, sizeof(m->key), m->host->wall_ms(m->host) / 1000,
                         &is_forged, err);
    int status = rc < 0 ? 401 : 0;
    if (rc == 0 && e != NULL &&
        !(is_same(t.claims.framework_id, e->framework->id.s) &&
          is_same(t.claims.executor_id, e->info->id.s) &&
          is_same(t.claims.container_id, e->container_id.s))) {
        (void)mu_fail(err, MU_E_INVALID, "The token belongs to another executor");
        status = 403;
    }
    token_release(&t);
    return status;
}

bool executor_tokens_identify(struct token_maker *m,
                              const char *authorization,
                              struct mu_buf *out_principal)
{
    struct token t;
    if (m == NULL || bearer_token(authorization) == NULL ||
        check(m, authorization, NULL, NULL) != 0 ||
        token_read(bearer_token(authorization), &t, NULL) < 0) {
        return false;
    }
    (void)mu_buf_printf(out_principal, MU_PRINCIPAL_EXECUTOR "%s", t.claims.container_id);
    token_release(&t);
    return true;
}

_Static_assert((int)EXECUTOR_KEY_LEN == (int)HTTP_PATH_KEY_LEN,
               "the key travels in the path of a request");

static void make_key(void *arg,
                     const struct mu_container_id *container,
                     char out[EXECUTOR_KEY_LEN + 1])
{
    const struct token_maker *m = arg;
    out[0] = '\0';
    if (!m->is_required || !can_sign(m)) {
        return;
    }
    /* An executor of the v0 protocol gets a key instead of a token. This key and the
     * signature of a token are both computed with m->key. The signed text of a token
     * never contains a space, but the text below does. So an executor's key is never
     * valid as the signature of a token. */
    mu_auto_free char *text = mu_xasprintf("key %s", container->s);
    struct digest d;
    digest_sign(m->key, sizeof(m->key), text, strlen(text), &d);
    for (size_t i = 0; i < EXECUTOR_KEY_LEN / 2; i++) {
        (void)snprintf(out + 2 * i, 3, "%02x", d.bytes[i]);
    }
}

static bool check_key(void *arg, const struct mu_container_id *container, const char *key)
{
    const struct token_maker *m = arg;
    char wanted[EXECUTOR_KEY_LEN + 1];
    if (!m->is_required) {
        return true;
    }
    make_key(arg, container, wanted);
    if (wanted[0] == '\0') {
        return false; /* OpenSSL is missing */
    }
    /* Compare digests in constant time, so that the timing does not reveal the key. */
    struct digest x, y;
    digest_of(wanted, strlen(wanted), &x);
    digest_of(key, strlen(key), &y);
    return digest_equal(&x, &y);
}

struct executor_tokens executor_tokens_functions(struct token_maker *m)
{
    return (struct executor_tokens){.append = append,
                                    .check = check,
                                    .key = make_key,
                                    .check_key = check_key,
                                    .arg = m};
}

void executor_tokens_close(struct token_maker *m)
{
    if (m != NULL) {
        if (m->gate != NULL) {
            access_gate_accept_executors(m->gate, NULL, 0);
        }
        explicit_bzero(m->key, sizeof(m->key));
        free(m);
    }
}
