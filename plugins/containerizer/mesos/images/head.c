/* The steps are those of "Token Authentication Specification" in the documents of CNCF's
 * Distribution: a refusal names the server that gives out tokens. */
#include "head.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <strings.h>
#include <unistd.h>

#include <muster/http.h>

#include "codec_image.h"
#include "containers/sandbox_file.h"
#include "kit/alloc.h"
#include "kit/files.h"

#define MANIFEST_TYPES                                                                   \
    "application/vnd.oci.image.index.v1+json, "                                          \
    "application/vnd.oci.image.manifest.v1+json, "                                       \
    "application/vnd.docker.distribution.manifest.list.v2+json, "                        \
    "application/vnd.docker.distribution.manifest.v2+json"

enum { HEAD_TIMEOUT_MS = 5000, CONFIG_BYTES_MAX = 256 * 1024, CONFIG_FILES_MAX = 1000 };

enum head_step { HEAD_ANONYMOUS, HEAD_TOKEN, HEAD_SIGNED_IN };

struct nat_head {
    const struct mu_host *host;
    char *url, *path; /* path: of the repository */
    char *basic;      /* the header with the credentials. NULL: none */
    bool is_plain, is_aborted;
    enum head_step step;
    struct mu_http_call *call;
    nat_head_cb cb;
    void *arg;
};

static bool has_registry_rules(int dir, const char *name)
{
    mu_auto_free char *text = plug_alloc(CONFIG_BYTES_MAX);
    ssize_t len = plug_read_file(dir, name, text, CONFIG_BYTES_MAX);
    if (len < 0) {
        return len != -ENOENT;
    }
    for (char *rest = text, *line; (line = strsep(&rest, "\n")) != NULL;) {
        line += strspn(line, " \t[");
        if (strncmp(line, "registr", strlen("registr")) == 0) {
            return true;
        }
    }
    return false;
}

bool nat_head_is_allowed(void)
{
    struct mu_strings names = {0};
    bool has_rules = has_registry_rules(AT_FDCWD, "/etc/containers/registries.conf");
    int dir =
        open("/etc/containers/registries.conf.d", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    has_rules |= dir >= 0 && plug_read_names(dir, CONFIG_FILES_MAX, &names) < 0;
    /* Debian ships this list of aliases, which apply only to names without a registry. */
    for (size_t i = 0; i < names.count && !has_rules; i++) {
        has_rules = strcmp(names.v[i], "shortnames.conf") != 0 &&
                    has_registry_rules(dir, names.v[i]);
    }
    plug_close(dir);
    mu_strings_release(&names);
    return !has_rules;
}

static void head_free(struct nat_head *h)
{
    free(h->url);
    free(h->path);
    free(h->basic);
    free(h);
}

static void on_head_answer(void *arg, const struct mu_http_answer *answer);

static bool
send_step(struct nat_head *h, enum head_step step, const char *url, const char *login)
{
    const struct mu_http_header headers[] = {
        {"Accept", step == HEAD_TOKEN ? "application/json" : MANIFEST_TYPES},
        {"Authorization", login}};
    const struct mu_http_ask ask = {.struct_size = sizeof(ask),
                                    .method = step == HEAD_TOKEN ? "GET" : "HEAD",
                                    .url = url,
                                    .headers = headers,
                                    .header_count = login != NULL ? 2 : 1,
                                    .timeout_ms = HEAD_TIMEOUT_MS,
                                    .on_done = on_head_answer,
                                    .arg = h,
                                    .bits = h->is_plain ? 0 : MU_HTTP_PROXY};
    struct mu_error err;
    h->step = step;
    return h->host->http_request(h->host, &ask, &h->call, &err) == 0;
}

/* `key` ends with the opening quote. The caller frees the value. NULL: it is missing. */
static char *challenge_value(const char *challenge, const char *key)
{
    const char *at = strstr(challenge, key);
    at = at != NULL ? at + strlen(key) : NULL;
    return at != NULL ? plug_format("%.*s", (int)strcspn(at, "\""), at) : NULL;
}

static bool answer_challenge(struct nat_head *h, const char *challenge)
{
    if (strncasecmp(challenge, "Basic ", strlen("Basic ")) == 0) {
        return h->basic != NULL && send_step(h, HEAD_SIGNED_IN, h->url, h->basic);
    }
    mu_auto_free char *realm = challenge_value(challenge, "realm=\"");
    mu_auto_free char *service = challenge_value(challenge, "service=\"");
    /* The credentials leave without TLS only if the registry itself has none. */
    if (realm == NULL ||
        (strncmp(realm, "https://", strlen("https://")) != 0 &&
         !(h->is_plain && strncmp(realm, "http://", strlen("http://")) == 0))) {
        return false;
    }
    MU_AUTO_BUF(url, SIZE_MAX);
    (void)mu_buf_printf(&url, "%s%cscope=repository:%s:pull%s", realm,
                        strchr(realm, '?') != NULL ? '&' : '?', h->path,
                        service != NULL ? "&service=" : "");
    for (const char *c = service; c != NULL && *c != '\0'; c++) {
        (void)mu_buf_printf(&url, isalnum((unsigned char)*c) ? "%c" : "%%%02X",
                            (unsigned char)*c);
    }
    return send_step(h, HEAD_TOKEN, mu_buf_str(&url), h->basic);
}

/* Returns whether a further request is under way. */
static bool sign_in(struct nat_head *h, const struct mu_http_answer *answer)
{
    if (h->step == HEAD_ANONYMOUS && answer->status == 401) {
        const char *challenge =
            mu_http_header_get(answer->headers, answer->header_count, "WWW-Authenticate");
        return challenge != NULL && answer_challenge(h, challenge);
    }
    mu_auto_free char *bearer = h->step == HEAD_TOKEN && answer->status == 200
                                    ? nat_decode_token(answer->body, answer->body_len)
                                    : NULL;
    return bearer != NULL && send_step(h, HEAD_SIGNED_IN, h->url, bearer);
}

static void on_head_answer(void *arg, const struct mu_http_answer *answer)
{
    struct nat_head *h = arg;
    if (!h->is_aborted && sign_in(h, answer)) {
        return;
    }
    char digest[NAT_DIGEST_SIZE];
    const char *named = h->step != HEAD_TOKEN && answer->status == 200
                            ? mu_http_header_get(answer->headers, answer->header_count,
                                                 "Docker-Content-Digest")
                            : NULL;
    /* Nothing proves this header, so it must not replace a digest in the image's name. */
    char wanted[NAT_DIGEST_SIZE];
    bool is_good =
        named != NULL && nat_digest_find(named, digest) &&
        (!nat_digest_find(strrchr(h->url, '/'), wanted) || strcmp(wanted, digest) == 0);
    h->cb(h->arg, is_good ? digest : NULL);
    head_free(h);
}

struct nat_head *nat_head_start(const struct mu_host *host,
                                const struct nat_image_name *name,
                                const char *login,
                                nat_head_cb cb,
                                void *arg)
{
    size_t len = strcspn(name->repository, "/");
    mu_auto_free char *registry = plug_format("%.*s", (int)len, name->repository);
    struct nat_head *h = PLUG_NEW(struct nat_head);
    *h = (struct nat_head){.host = host,
                           .path = plug_strdup(name->repository + len + 1),
                           .basic = login != NULL ? nat_decode_login(login) : NULL,
                           .is_plain = name->is_plain,
                           .cb = cb,
                           .arg = arg};
    h->url = plug_format("%s://%s/v2/%s/manifests/%s", h->is_plain ? "http" : "https",
                         strcmp(registry, "docker.io") == 0 ? "registry-1.docker.io"
                                                            : registry,
                         h->path, name->full + strlen(name->repository) + 1);
    if (!send_step(h, HEAD_ANONYMOUS, h->url, NULL)) {
        head_free(h);
        return NULL;
    }
    return h;
}

void nat_head_abort(struct nat_head *h)
{
    if (!h->is_aborted) {
        h->is_aborted = true;
        h->host->http_cancel(h->call);
    }
}
